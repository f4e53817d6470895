# quorder-relay is optional: no other program needs its libraries.
option(QUORDER_RELAY "Build quorder-relay if librdkafka, librabbitmq and zlib are installed" ON)
if(NOT QUORDER_RELAY)
    return()
endif()
pkg_check_modules(RELAY_LIBRARIES QUIET IMPORTED_TARGET GLOBAL rdkafka>=1.9 librabbitmq>=0.11 zlib)
if(NOT RELAY_LIBRARIES_FOUND)
    message(STATUS "Omitting quorder-relay: `cluster/packages relay` installs its libraries")
    return()
endif()

add_executable(quorder-relay address.c history.c machines.c main.c metrics.c relay.c
    amqp/connection.c kafka/client.c kafka/settings.c)
add_subdirectory(archive)
add_subdirectory(in)
add_subdirectory(out)
add_subdirectory(postgres)
target_include_directories(quorder-relay PRIVATE "${CMAKE_CURRENT_SOURCE_DIR}")
target_compile_definitions(quorder-relay PRIVATE QO_TOOLS_VERSION="${PROJECT_VERSION}")
target_link_libraries(quorder-relay
    PRIVATE qo_tools_monitor qo_tables qo_tls qo_wire PkgConfig::RELAY_LIBRARIES
            Threads::Threads qo_flags)
install(TARGETS quorder-relay COMPONENT relay)
