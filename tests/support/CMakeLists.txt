# Libraries that the system tests preload, and programs that they run.
foreach(library lost_writes failing_writes wrong_clock simulated_clock jumping_clock hanging_lookup
        record_responses unreachable_ports)
    add_library(qo_${library} MODULE ${library}.c)
    target_compile_definitions(qo_${library} PRIVATE _GNU_SOURCE)
    target_link_libraries(qo_${library} PRIVATE qo_flags ${CMAKE_DL_LIBS})
    # Programs without a sanitizer load these libraries too.
    target_compile_options(qo_${library} PRIVATE -fno-sanitize=all)
    target_link_options(qo_${library} PRIVATE -fno-sanitize=all)
    set_target_properties(qo_${library} PROPERTIES OUTPUT_NAME ${library} PREFIX "")
endforeach()
target_sources(qo_lost_writes PRIVATE lost_writes_back.c)
target_link_libraries(qo_record_responses PRIVATE PkgConfig::MICROHTTPD)
add_dependencies(quorder-gate qo_record_responses) # No test can start a gateway without it.

add_executable(qo_other_digest other_digest.c)
target_link_libraries(qo_other_digest PRIVATE qo_flags qo_store qo_consensus)
set_target_properties(qo_other_digest PROPERTIES OUTPUT_NAME other_digest)

add_executable(qo_old_certificate old_certificate.c)
target_link_libraries(qo_old_certificate PRIVATE qo_flags qo_tls)
set_target_properties(qo_old_certificate PROPERTIES OUTPUT_NAME old_certificate)

add_executable(qo_flow_steps flow_steps.c)
target_link_libraries(qo_flow_steps PRIVATE qo_flags qo_ctl)
set_target_properties(qo_flow_steps PROPERTIES OUTPUT_NAME flow_steps)

# A node exits with _exit(), which would not write the coverage data.
if(CMAKE_C_FLAGS MATCHES "--coverage")
    target_sources(quorderd PRIVATE "${CMAKE_CURRENT_SOURCE_DIR}/coverage.c")
    target_link_options(quorderd PRIVATE -Wl,--wrap=_exit)
endif()

# fatal/quorderd: a node that certain entries stop.
add_executable(qo_fatal_entry fatal_entry.c $<TARGET_OBJECTS:quorderd>)
add_dependencies(qo_fatal_entry quorderd)
get_target_property(server_libraries quorderd LINK_LIBRARIES)
target_link_libraries(qo_fatal_entry PRIVATE ${server_libraries})
target_link_options(qo_fatal_entry PRIVATE $<TARGET_PROPERTY:quorderd,LINK_OPTIONS>
    -Wl,--wrap=store_put_event,--wrap=entry_next,--wrap=fsync)
set_target_properties(qo_fatal_entry PROPERTIES OUTPUT_NAME quorderd RUNTIME_OUTPUT_DIRECTORY fatal)

if(TARGET PkgConfig::LIBPQ)
    add_library(qo_late_clock MODULE late_clock.c)
    target_compile_definitions(qo_late_clock PRIVATE _GNU_SOURCE)
    set_target_properties(qo_late_clock PROPERTIES OUTPUT_NAME late_clock PREFIX "")

    # The relay of a host without libpq.
    get_target_property(relay_libraries quorder-relay LINK_LIBRARIES)
    list(REMOVE_ITEM relay_libraries PkgConfig::LIBPQ)
    add_executable(qo_relay_without_libpq "${PROJECT_SOURCE_DIR}/tools/relay/postgres/absent.c"
        "$<FILTER:$<TARGET_OBJECTS:quorder-relay>,EXCLUDE,/postgres/[^/]*$>")
    add_dependencies(qo_relay_without_libpq quorder-relay)
    target_include_directories(qo_relay_without_libpq PRIVATE "${PROJECT_SOURCE_DIR}/tools/relay")
    target_link_libraries(qo_relay_without_libpq PRIVATE ${relay_libraries})
endif()
