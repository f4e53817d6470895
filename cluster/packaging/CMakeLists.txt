# Debian packages, built by running `cpack` in the directory of a release build: quorder (programs and
# service), libquorder0.1 (shared library), libquorder-dev (header and static library), and quorder-relay
# if the build has it.
set(QUORDER_MAINTAINER "Quorder packages <packages@quorder.invalid>" CACHE STRING
    "Maintainer of the Debian packages: Name <address>")

# -- Contents --------------------------------------------------------------------------------------

# The other folders install programs and example definitions without naming a component, so these files
# are in the component `Unspecified`.
set(CPACK_COMPONENTS_ALL Unspecified service library development)
set(CPACK_COMPONENT_UNSPECIFIED_GROUP quorder)
set(CPACK_COMPONENT_SERVICE_GROUP quorder)

foreach(unit quorderd.service quorder-gate.service quorder-backup-follow.service
        quorder-backup-drill.service quorder-backup-drill.timer)
    file(READ ../${unit} service)
    if(unit STREQUAL quorderd.service) # Removes the setup steps at the top: the package does them.
        string(REGEX REPLACE "^(#[^\n]*\n)+" "" service "${service}")
    endif()
    string(REPLACE /usr/local /usr service "${service}")
    file(CONFIGURE OUTPUT ${unit} CONTENT "${service}" @ONLY)
    install(FILES "${CMAKE_CURRENT_BINARY_DIR}/${unit}" DESTINATION lib/systemd/system
        COMPONENT service EXCLUDE_FROM_ALL)
endforeach()
# postinst creates quorderd.yaml. If the package contained that file, an update would replace the operator's
# settings, or stop at a question about them.
install(DIRECTORY DESTINATION /etc/quorder COMPONENT service EXCLUDE_FROM_ALL)

# quorderd contains libraft. A libraft that was installed from source has no such file.
install(FILES "${LIBRAFT_NOTICE}" DESTINATION "${CMAKE_INSTALL_DOCDIR}" RENAME libraft.copyright OPTIONAL)

# Manual pages, generated from the --help output of the programs.
find_program(HELP2MAN help2man)
function(install_manual_page program folder section description)
    set(component service ${ARGN}) # The last element counts.
    list(GET component -1 component)
    set(page "${CMAKE_CURRENT_BINARY_DIR}/${program}.${section}")
    set(help --help)
    if(program STREQUAL quorderctl)
        set(help "help all")
    endif()
    install(CODE "
        execute_process(COMMAND_ERROR_IS_FATAL ANY OUTPUT_FILE \"${page}\"
            COMMAND \"${HELP2MAN}\" --no-info --section=${section} \"--name=${description}\"
                \"--version-string=${program} ${PROJECT_VERSION}\" \"--help-option=${help}\"
                \"${PROJECT_BINARY_DIR}/${folder}/${program}\")
        execute_process(COMMAND_ERROR_IS_FATAL ANY COMMAND gzip -9nf \"${page}\")"
        COMPONENT ${component} EXCLUDE_FROM_ALL)
    install(FILES "${page}.gz" DESTINATION share/man/man${section}
        COMPONENT ${component} EXCLUDE_FROM_ALL)
endfunction()
if(HELP2MAN)
    install_manual_page(quorderd src/server 8 "node of a Quorder cluster")
    install_manual_page(quorder-gate tools/gate 8 "HTTP gateway of Quorder")
    install_manual_page(quorderctl tools/ctl 1 "control a Quorder cluster and its orders")
    install_manual_page(quorder-bench tools/bench 1 "measure the speed of a Quorder cluster")
    install_manual_page(quorder-replay tools/replay 1 "send the events of real orders to a Quorder cluster")
endif()

set(parts service/quorder library/libquorder${QUORDER_SOVERSION} development/libquorder-dev)
if(TARGET quorder-relay)
    list(APPEND CPACK_COMPONENTS_ALL relay relay_service)
    list(APPEND parts relay_service/quorder-relay)
    set(CPACK_COMPONENT_RELAY_GROUP relays)
    set(CPACK_COMPONENT_RELAY_SERVICE_GROUP relays)
    file(READ ../quorder-relay@.service service)
    string(REPLACE /usr/local /usr service "${service}")
    file(WRITE "${CMAKE_CURRENT_BINARY_DIR}/quorder-relay@.service" "${service}")
    install(FILES "${CMAKE_CURRENT_BINARY_DIR}/quorder-relay@.service" DESTINATION lib/systemd/system
        COMPONENT relay_service EXCLUDE_FROM_ALL)
    install(DIRECTORY DESTINATION /etc/quorder/relay COMPONENT relay_service EXCLUDE_FROM_ALL)
    if(HELP2MAN)
        install_manual_page(quorder-relay tools/relay 8 "connect Quorder to brokers, PostgreSQL and files" relay_service)
    endif()
endif()

install(TARGETS quorder LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR} NAMELINK_SKIP
    COMPONENT library EXCLUDE_FROM_ALL)

# All files of `--component client` except the shared library.
install(CODE "
    execute_process(COMMAND_ERROR_IS_FATAL ANY OUTPUT_QUIET
        COMMAND \"${CMAKE_COMMAND}\" --install \"${PROJECT_BINARY_DIR}\" --component client
            --prefix \"\${CMAKE_INSTALL_PREFIX}\")
    file(GLOB shared \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_LIBDIR}/libquorder.so.*\")
    file(REMOVE \${shared})" COMPONENT development EXCLUDE_FROM_ALL)

string(TIMESTAMP now "%a, %d %b %Y %H:%M:%S +0000" UTC)
file(CONFIGURE OUTPUT changelog.Debian @ONLY CONTENT
"quorder (@PROJECT_VERSION@-1) stable; urgency=medium

  * Version @PROJECT_VERSION@.

 -- @QUORDER_MAINTAINER@  @now@
")
execute_process(COMMAND gzip -9nf "${CMAKE_CURRENT_BINARY_DIR}/changelog.Debian"
    COMMAND_ERROR_IS_FATAL ANY)
foreach(part IN LISTS parts)
    get_filename_component(component ${part} DIRECTORY)
    get_filename_component(package ${part} NAME)
    install(FILES copyright "${CMAKE_CURRENT_BINARY_DIR}/changelog.Debian.gz"
        DESTINATION share/doc/${package} COMPONENT ${component} EXCLUDE_FROM_ALL)
endforeach()

add_subdirectory(archive)

# -- Packages --------------------------------------------------------------------------------------

set(CPACK_GENERATOR DEB)
set(CPACK_SET_DESTDIR ON) # Allows files in /etc, outside the prefix.
set(CPACK_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_PACKAGE_CONTACT "${QUORDER_MAINTAINER}")
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_RELEASE 1)
set(CPACK_DEBIAN_PACKAGE_PRIORITY optional)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_GENERATE_SHLIBS ON) # Dependency information for programs that use the library.
set(CPACK_DEBIAN_PACKAGE_GENERATE_SHLIBS_POLICY ">=")

set(CPACK_DEBIAN_QUORDER_PACKAGE_NAME quorder)
set(CPACK_DEBIAN_QUORDER_PACKAGE_SECTION database)
# quorder-gate verifies the receivers of webhooks with ca-certificates.
set(CPACK_DEBIAN_QUORDER_PACKAGE_DEPENDS "adduser, ca-certificates, tzdata")
set(CPACK_DEBIAN_QUORDER_PACKAGE_SUGGESTS "rclone, jq, python3") # The runbooks use them.
set(CPACK_DEBIAN_QUORDER_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_DEBIAN_QUORDER_PACKAGE_CONTROL_EXTRA
    "${CMAKE_CURRENT_SOURCE_DIR}/preinst;${CMAKE_CURRENT_SOURCE_DIR}/postinst"
    "${CMAKE_CURRENT_SOURCE_DIR}/prerm;${CMAKE_CURRENT_SOURCE_DIR}/postrm")
set(CPACK_DEBIAN_QUORDER_DESCRIPTION
"node of a replicated store for the state of orders
Stores the states of orders, checks every transition against a definition,
replicates it to a majority of the nodes, and delivers it to consumers.
.
This package contains the node quorderd with its service, and quorderctl.")

set(CPACK_DEBIAN_RELAYS_PACKAGE_NAME quorder-relay)
set(CPACK_DEBIAN_RELAYS_PACKAGE_SECTION database)
set(CPACK_DEBIAN_RELAYS_PACKAGE_DEPENDS "adduser, ca-certificates")
set(CPACK_DEBIAN_RELAYS_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_DEBIAN_RELAYS_PACKAGE_CONTROL_EXTRA
    "${CMAKE_CURRENT_SOURCE_DIR}/relay/postinst;${CMAKE_CURRENT_SOURCE_DIR}/relay/prerm"
    "${CMAKE_CURRENT_SOURCE_DIR}/relay/postrm")
set(CPACK_DEBIAN_RELAYS_DESCRIPTION
"relay between Quorder and Kafka, RabbitMQ, PostgreSQL or files
Copies the events of a Quorder cluster to a broker, into PostgreSQL or into
files, and applies the messages of a broker to its orders.")

set(CPACK_DEBIAN_LIBRARY_PACKAGE_NAME libquorder${QUORDER_SOVERSION})
set(CPACK_DEBIAN_LIBRARY_PACKAGE_SECTION libs)
# This file must have mode 644. With CONTROL_STRICT_PERMISSION, CMake 4.4 would make it executable.
configure_file(triggers triggers COPYONLY NO_SOURCE_PERMISSIONS)
set(CPACK_DEBIAN_LIBRARY_PACKAGE_CONTROL_EXTRA "${CMAKE_CURRENT_BINARY_DIR}/triggers")
set(CPACK_DEBIAN_LIBRARY_DESCRIPTION
"client library of Quorder
Finds the leader of a Quorder cluster, sends commands and retries them until
their outcome is known, and reads the feed of events.")

set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_NAME libquorder-dev)
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_DEPENDS
    "libquorder${QUORDER_SOVERSION} (= ${PROJECT_VERSION}-1), libisal-dev, libssl-dev, libxxhash-dev")
set(CPACK_DEBIAN_DEVELOPMENT_DESCRIPTION
"client library of Quorder (development files)
Header, static library, and files for pkg-config and CMake.")
include(CPack)
