# Tests of links, over sockets of this host.
add_library(qo_links_testing STATIC "${CMAKE_CURRENT_LIST_DIR}/links_world.c"
    "${CMAKE_CURRENT_LIST_DIR}/links_sending.c")
target_include_directories(qo_links_testing PUBLIC "${PROJECT_SOURCE_DIR}/src/consensus/links")
target_link_libraries(qo_links_testing PUBLIC
    qo_links qo_files qo_test_support PkgConfig::RAFT PkgConfig::UV PRIVATE qo_flags)

foreach(file incarnations links_hello links_message links_open links_place links_carry
        links_found links_paths links_secrets)
    qo_unit_test(consensus/links/${file} LINKS qo_links_testing)
endforeach()
