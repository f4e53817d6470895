# Code that these tests share: members in separate processes (node), a shim over a raft_io that does
# nothing (shim_below), and clusters in one thread (world).
add_library(qo_consensus_testing STATIC
    "${CMAKE_CURRENT_LIST_DIR}/node.c" "${CMAKE_CURRENT_LIST_DIR}/shim_below.c"
    "${CMAKE_CURRENT_LIST_DIR}/world.c")
target_include_directories(qo_consensus_testing PRIVATE "${PROJECT_SOURCE_DIR}/src/consensus")
target_link_libraries(qo_consensus_testing PUBLIC
    qo_consensus qo_files qo_log qo_links qo_test_support PkgConfig::RAFT PkgConfig::UV Threads::Threads PRIVATE qo_flags)

foreach(file rules failover transfer shim shim_members shim_progress unstored campaign cluster)
    qo_unit_test(consensus/${file} LINKS qo_consensus_testing)
endforeach()

# Tests with the simulated disk of the log's tests.
foreach(file io process install)
    qo_unit_test(consensus/${file} LINKS
        qo_log_testing qo_links PkgConfig::RAFT PkgConfig::UV Threads::Threads)
endforeach()
target_sources(consensus_io_test PRIVATE "${CMAKE_CURRENT_LIST_DIR}/io_below.c")

# Tests of modules that run without the rest of a member.
add_library(qo_rounds_testing INTERFACE)
target_include_directories(qo_rounds_testing INTERFACE "${PROJECT_SOURCE_DIR}/src/consensus")
target_link_libraries(qo_rounds_testing INTERFACE qo_consensus qo_links PkgConfig::RAFT)
qo_unit_test(consensus/rounds LINKS qo_rounds_testing)
qo_unit_test(consensus/fitness LINKS qo_rounds_testing)
qo_unit_test(consensus/committed LINKS qo_rounds_testing qo_log qo_files PkgConfig::UV)
qo_unit_test(consensus/formers LINKS qo_rounds_testing qo_files)
qo_unit_test(consensus/roster LINKS qo_rounds_testing qo_log qo_files PkgConfig::UV)

# This test simulates the clocks, and receives the log lines.
qo_unit_test(consensus/clocks LINKS qo_rounds_testing)
target_link_options(consensus_clocks_test PRIVATE -Wl,--wrap=log_line)

# The members in this test have only digests.
qo_unit_test(consensus/digests LINKS qo_rounds_testing)

qo_unit_test(consensus/accept LINKS qo_links PkgConfig::RAFT)

# These unit tests take the longest, so they start first.
qo_unit_first(consensus/cluster consensus/campaign)
