# Tests of whole clusters with faults. To run one file:
# QUORDER_BUILD=build/dev tests/integration/orders/once_test.py [Class.test_name]
foreach(library lost_writes failing_writes wrong_clock simulated_clock hanging_lookup)
    add_library(qo_${library} MODULE ../support/${library}.c)
    target_compile_definitions(qo_${library} PRIVATE _GNU_SOURCE)
    target_link_libraries(qo_${library} PRIVATE qo_flags ${CMAKE_DL_LIBS})
    set_target_properties(qo_${library} PROPERTIES OUTPUT_NAME ${library} PREFIX "")
endforeach()
target_sources(qo_lost_writes PRIVATE ../support/lost_writes_back.c)

add_executable(qo_other_digest ../support/other_digest.c)
target_link_libraries(qo_other_digest PRIVATE qo_flags qo_store qo_consensus)
set_target_properties(qo_other_digest PROPERTIES OUTPUT_NAME other_digest)

add_executable(qo_old_certificate ../support/old_certificate.c)
target_link_libraries(qo_old_certificate PRIVATE qo_flags qo_tls)
set_target_properties(qo_old_certificate PROPERTIES OUTPUT_NAME old_certificate)

add_executable(qo_flow_steps ../support/flow_steps.c)
target_link_libraries(qo_flow_steps PRIVATE qo_flags qo_ctl)
set_target_properties(qo_flow_steps PROPERTIES OUTPUT_NAME flow_steps)

# Debian's interpreter, which has python3-msgpack.
set(QO_PYTHON "/usr/bin/python3" CACHE FILEPATH "The Python that has the msgpack module")
set(sanitized FALSE)
if(CMAKE_C_FLAGS MATCHES "-fsanitize")
    set(sanitized TRUE)
endif()

# A node exits with _exit(), which would not write the coverage data.
if(CMAKE_C_FLAGS MATCHES "--coverage")
    target_sources(quorderd PRIVATE "${CMAKE_CURRENT_SOURCE_DIR}/../support/coverage.c")
    target_link_options(quorderd PRIVATE -Wl,--wrap=_exit)
endif()

# Adds the tests of one folder. The interpreter finds quorder.py through a link in the folder. A name
# such as backup/Follows selects one class.
function(qo_integration_tests folder)
    foreach(name IN LISTS ARGN)
        string(REPLACE "/" ";" class "${name}")
        list(POP_FRONT class stem)
        set(file "${CMAKE_CURRENT_SOURCE_DIR}/${folder}/${stem}_test.py")
        # Tests with the programs of a release need members/updates.py to build them first. They have the
        # label `updates` if they use only the last release, and otherwise `older_releases`.
        file(STRINGS "${file}" releases REGEX "updates\\.main\\(")
        set(labels integration)
        if(releases MATCHES "\\(updates\\.LAST\\)")
            list(APPEND labels updates)
        elseif(releases)
            list(APPEND labels older_releases)
        endif()
        add_test(NAME integration/${name} COMMAND "${QO_PYTHON}" "${file}" ${class})
        set_tests_properties(integration/${name} PROPERTIES LABELS "${labels}" SKIP_RETURN_CODE 77
            ENVIRONMENT "QUORDER_BUILD=${PROJECT_BINARY_DIR}")
    endforeach()
endfunction()

# Adds one test for each class with tests, for a file that would come near the time limit as a whole.
function(qo_integration_classes folder stem)
    set(file "${CMAKE_CURRENT_SOURCE_DIR}/${folder}/${stem}_test.py")
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${file}")
    file(STRINGS "${file}" lines REGEX "^class |^    def test_")
    foreach(line IN LISTS lines)
        if(line MATCHES "^class ([A-Za-z]+)")
            set(name ${stem}/${CMAKE_MATCH_1})
        elseif(NOT TEST integration/${name})
            qo_integration_tests(${folder} ${name})
            set_tests_properties(integration/${name} PROPERTIES COST 100)
        endif()
    endforeach()
endfunction()

qo_integration_tests(orders
    access amend bytes consumers errors feed find forget keep once pipeline race reads replay reserve
    notifications resources takes timers)
qo_integration_tests(orders language stock_history temporary)
qo_integration_tests(tools owners_language)
qo_integration_tests(members
    addresses authorities changes copies deposed dropped halt join levels members moved peers pending port
    rebuild recover repair restart rolling secret tls tls_update update)
qo_integration_tests(members first_entry guarded_update late_transfer leftovers stock_update)
qo_integration_tests(storage birth crash disk flips lost_writes memory)
qo_integration_classes(storage backup)
qo_integration_tests(tools
    consuming examples explore exports files flows forms http local log metrics monitoring pages people rights runbooks service shop
    abbreviations bench clusters stock tools unknown usage worker
    secured)
# These tests preload a library, which must be loaded first. A sanitizer's library must be first too.
if(NOT sanitized)
    qo_integration_tests(members clocks)
    qo_integration_tests(storage crash_lost_writes)
    qo_integration_classes(storage storage)
    qo_integration_tests(tools played root)
endif()

# Other load changes the results of these tests: the measured offset of a clock, and the memory of a
# node at full speed.
foreach(name clocks memory)
    if(TEST integration/${name})
        set_tests_properties(integration/${name} PROPERTIES RUN_SERIAL TRUE)
    endif()
endforeach()

# The longest tests start first, so that none of them runs alone at the end. For comparison, the tests in
# tests/clients have a COST of 50.
foreach(name bytes flips crash played tools timers files exports stock)
    if(TEST integration/${name})
        set_tests_properties(integration/${name} PROPERTIES COST 100)
    endif()
endforeach()
foreach(name access consumers crash_lost_writes errors feed keep local members once reads rebuild rolling
        tls_update update)
    if(TEST integration/${name})
        set_tests_properties(integration/${name} PROPERTIES COST 60)
    endif()
endforeach()
