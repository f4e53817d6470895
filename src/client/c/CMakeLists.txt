qo_module(client
    SOURCES
        address.c call.c callers.c client.c consume.c feed.c inbox.c judge.c late.c renewal.c
        nodes/cluster.c nodes/cluster_id.c nodes/node.c nodes/resolve.c nodes/credential.c nodes/secure.c
        nodes/learnt.c nodes/new_token.c
        requests/attributes.c requests/named.c requests/params.c requests/prepared.c
        requests/repeats.c requests/request.c results/body.c results/decode.c results/missing.c
        results/result.c
    HEADERS include/client/effect.h include/client/guide.h include/client/leader.h
        include/client/renewal.h
    USES_IN_HEADERS common wire
    USES tls
    LINKS Threads::Threads)
target_sources(qo_client PUBLIC
    FILE_SET public TYPE HEADERS BASE_DIRS "${PROJECT_SOURCE_DIR}/include"
    FILES "${PROJECT_SOURCE_DIR}/include/quorder.h")
target_compile_options(qo_client PRIVATE -fvisibility=hidden)

# The installation contains one header, one shared library and one static library. Both libraries
# export only the names of quorder.h (exports.txt).

add_library(quorder SHARED $<TARGET_OBJECTS:qo_client>)
target_link_libraries(quorder
    PRIVATE qo_wire qo_tls qo_common Threads::Threads qo_flags
    # nodelete keeps the library loaded after dlclose(). The thread of a DNS lookup can outlive its
    # client, and still runs this code.
    PRIVATE -Wl,--exclude-libs,ALL -Wl,--as-needed -Wl,-z,nodelete)
target_include_directories(quorder INTERFACE
    $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include>
    $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
add_library(quorder::quorder ALIAS quorder) # The same name as after find_package().
set_target_properties(quorder PROPERTIES LINKER_LANGUAGE C
    VERSION ${PROJECT_VERSION} SOVERSION ${QUORDER_SOVERSION})

# The static library is a single object in which all other names are local, so that they cannot
# collide with those of a program.
set(static_object "${CMAKE_CURRENT_BINARY_DIR}/quorder.o")
set(static_library "${CMAKE_CURRENT_BINARY_DIR}/libquorder.a")
add_custom_command(
    OUTPUT "${static_library}"
    COMMAND ${CMAKE_LINKER} -r -o "${static_object}"
        $<TARGET_OBJECTS:qo_client> $<TARGET_FILE:qo_wire> $<TARGET_FILE:qo_tls>
        $<TARGET_FILE:qo_common>
    COMMAND ${CMAKE_OBJCOPY} --wildcard
        --keep-global-symbols=${CMAKE_CURRENT_SOURCE_DIR}/exports.txt "${static_object}"
    COMMAND ${CMAKE_COMMAND} -E rm -f "${static_library}"
    COMMAND ${CMAKE_AR} rcs "${static_library}" "${static_object}"
    DEPENDS qo_client qo_wire qo_tls qo_common exports.txt
    COMMAND_EXPAND_LISTS VERBATIM)
add_custom_target(quorder_static ALL DEPENDS "${static_library}")

set(package_dir "${CMAKE_INSTALL_LIBDIR}/cmake/quorder")
# quorder.pc is relocatable: it derives the prefix from its own location.
file(RELATIVE_PATH QO_PC_UP "/${CMAKE_INSTALL_LIBDIR}/pkgconfig" "/")
configure_file(cmake/quorder.pc.in quorder.pc @ONLY)
configure_file(cmake/quorder-config.cmake.in quorder-config.cmake @ONLY)
include(CMakePackageConfigHelpers)
# Programs keep working with later major versions too (docs/reference/compatibility.md).
write_basic_package_version_file(quorder-config-version.cmake COMPATIBILITY AnyNewerVersion)

install(TARGETS quorder EXPORT quorder-targets COMPONENT client
    LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT client NAMELINK_COMPONENT client)
install(FILES "${static_library}" DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT client)
install(FILES "${PROJECT_SOURCE_DIR}/include/quorder.h"
    DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} COMPONENT client)
install(FILES "${PROJECT_SOURCE_DIR}/LICENSE" DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT client OPTIONAL)
if(EXISTS "${PROJECT_SOURCE_DIR}/docs/reference")
    install(CODE "include(\"${PROJECT_SOURCE_DIR}/cluster/packaging/pages.cmake\")
        install_pages(\"${PROJECT_SOURCE_DIR}\" \"${CMAKE_INSTALL_DOCDIR}\"
            include/PROTOCOL.md=PROTOCOL.md docs/reference=reference)" COMPONENT client)
endif()
install(FILES "${CMAKE_CURRENT_BINARY_DIR}/quorder.pc"
    DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT client)
install(EXPORT quorder-targets NAMESPACE quorder:: DESTINATION ${package_dir} COMPONENT client)
install(FILES "${CMAKE_CURRENT_BINARY_DIR}/quorder-config.cmake"
    "${CMAKE_CURRENT_BINARY_DIR}/quorder-config-version.cmake"
    DESTINATION ${package_dir} COMPONENT client)
