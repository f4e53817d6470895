qo_module(server
    SOURCES
        answers.c cleans.c definitions.c forgets.c loop.c methods.c node.c request.c writes.c
        access/changes.c access/guard.c access/hello.c access/identity.c access/records.c
        backup/backups.c backup/execute.c backup/restore.c backup/together.c
        consumers/commands.c consumers/gauges.c consumers/lease_queue.c consumers/leases.c consumers/read_consumers.c
        members/join.c members/join_role.c members/joins.c members/members.c members/occupant.c members/own_address.c
        members/reports.c members/transfer.c
        process/arguments.c process/build_version.c process/config.c process/memory.c process/restart.c process/secret.c process/shutdown.c
        process/state_thread.c
        reads/feeds.c reads/read_access.c reads/read_counts.c reads/read_forgotten.c reads/read_jobs.c reads/read_keep.c reads/read_lists.c reads/read_matching.c
        reads/read_refusals.c reads/read_resources.c reads/readers.c reads/reading.c
        reads/take_queue.c reads/takes.c
        sessions/accept.c sessions/address.c sessions/certificate.c sessions/encrypted.c sessions/http.c sessions/msgids.c sessions/old_leader.c sessions/old_peers.c
        sessions/input.c sessions/level_check.c sessions/principal.c sessions/session.c
        status/audit.c status/health.c status/metrics.c status/metrics_page.c status/resource_sums.c status/status.c
    HEADERS
    USES common tls backup wire machine store apply render feed consumers consensus rebuild engine client
    LINKS PkgConfig::UV PkgConfig::YAML Threads::Threads)
target_compile_definitions(qo_server PUBLIC QUORDER_VERSION="${PROJECT_VERSION}")

# The commit distinguishes builds of the same version. It is looked up at each build.
set(QUORDER_COMMIT "" CACHE STRING "The commit in the version of quorderd; empty: ask git")
set(build_version "${CMAKE_CURRENT_BINARY_DIR}/generated_version.h")
add_custom_target(qo_build_version BYPRODUCTS "${build_version}"
    COMMAND "${CMAKE_COMMAND}" "-DOUT=${build_version}" "-DVERSION=${PROJECT_VERSION}"
        "-DCOMMIT=${QUORDER_COMMIT}" "-DSOURCE=${PROJECT_SOURCE_DIR}"
        -P "${CMAKE_CURRENT_SOURCE_DIR}/process/build_version.cmake"
    VERBATIM)
add_dependencies(qo_server qo_build_version)
target_include_directories(qo_server PRIVATE "${CMAKE_CURRENT_BINARY_DIR}")

add_executable(quorderd main.c)
target_include_directories(quorderd PRIVATE "${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(quorderd PRIVATE qo_server qo_tls qo_backup qo_common qo_consensus qo_engine qo_store qo_wire
    PkgConfig::UV qo_flags)
install(TARGETS quorderd RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
