add_library(qo_client_peer STATIC unit/client/peer.c)
target_include_directories(qo_client_peer PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}/unit/client")
target_link_libraries(qo_client_peer PUBLIC qo_test_support qo_client PRIVATE qo_flags)

foreach(test attributes batch call consume feed judge late named node resolve result)
    qo_unit_test(client/${test} LINKS qo_client_peer Threads::Threads)
endforeach()
target_link_options(client_resolve_test PRIVATE -Wl,--wrap=getaddrinfo)

# The installed library, as other programs use it.
add_test(NAME client/installed
    COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/unit/client/installed.sh"
        "${PROJECT_SOURCE_DIR}" "${PROJECT_BINARY_DIR}" "${CMAKE_C_COMPILER}" "${CMAKE_C_FLAGS}")
set_tests_properties(client/installed PROPERTIES LABELS unit)
