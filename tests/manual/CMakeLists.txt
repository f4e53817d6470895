# One test for each runnable page of the manual. See README.md.
set(docs "${PROJECT_SOURCE_DIR}/docs")
file(GLOB pages CONFIGURE_DEPENDS RELATIVE "${docs}" "${docs}/start.md" "${docs}/build/*.md" "${docs}/recipes/*.md"
    "${docs}/operate/first-cluster.md")
foreach(page IN LISTS pages)
    file(STRINGS "${docs}/${page}" runs_relay REGEX "^\\$ quorder-relay ")
    if(runs_relay) # tests/relay runs these pages.
        continue()
    endif()
    string(REGEX REPLACE "\\.md$" "" name "manual/${page}")
    set(command "${QO_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/manual_test.py" "${docs}/${page}")
    file(STRINGS "${docs}/${page}" runs_node REGEX "^ *\\$ node ")
    if(runs_node)
        add_test(NAME ${name} COMMAND "${PROJECT_SOURCE_DIR}/tests/support/with-node" ${command}
            WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}/src/client/node")
        set_tests_properties(${name} PROPERTIES FIXTURES_REQUIRED node SKIP_RETURN_CODE 77)
    else()
        add_test(NAME ${name} COMMAND ${command})
    endif()
    set_tests_properties(${name} PROPERTIES LABELS integration
        ENVIRONMENT "QUORDER_BUILD=${PROJECT_BINARY_DIR}")
endforeach()
add_test(NAME manual/readme
    COMMAND "${QO_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/manual_test.py" "${PROJECT_SOURCE_DIR}/README.md")
set_tests_properties(manual/readme PROPERTIES LABELS integration
    ENVIRONMENT "QUORDER_BUILD=${PROJECT_BINARY_DIR}")
