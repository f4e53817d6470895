# Tests of the log, on a simulated disk and on the real one.
add_library(qo_log_testing STATIC "${CMAKE_CURRENT_LIST_DIR}/log_sim.c")
target_include_directories(qo_log_testing PUBLIC
    "${CMAKE_CURRENT_LIST_DIR}" "${PROJECT_SOURCE_DIR}/src/consensus/log")
target_link_libraries(qo_log_testing PUBLIC qo_log qo_test_support PRIVATE qo_flags)

foreach(file log_model log_rules log_disk log_aio log_lane log_pace)
    qo_unit_test(consensus/log/${file} LINKS qo_log_testing PkgConfig::UV Threads::Threads)
endforeach()

set_source_files_properties(
    "${CMAKE_CURRENT_LIST_DIR}/log_aio_test.c" "${CMAKE_CURRENT_LIST_DIR}/log_lane_test.c" PROPERTIES
    COMPILE_DEFINITIONS _GNU_SOURCE) # O_DIRECT
# The linker redirects these calls to the test, which sees whether the kernel's asynchronous I/O or the
# thread does an append.
target_link_libraries(consensus_log_log_lane_test PRIVATE ${AIO})
target_link_options(consensus_log_log_lane_test PRIVATE
    -Wl,--wrap=io_submit,--wrap=pwrite,--wrap=uv_hrtime)

# This test takes the longest, so it starts first.
qo_unit_first(consensus/log/log_model)
