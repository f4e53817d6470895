# A feature needs only its folder: see README.md.
file(GLOB folders CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" */*.c)
qo_module(server
    SOURCES arguments.c loop.c node.c ${folders}
    HEADERS
    USES common tls backup wire machine store apply render feed consumers queues files consensus rebuild
        engine client
    LINKS PkgConfig::UV PkgConfig::YAML PkgConfig::JANSSON Threads::Threads)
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
