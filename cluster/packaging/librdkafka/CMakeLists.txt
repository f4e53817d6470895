# Compiles Debian 13's source of librdkafka for the archives and the image (decision 0022). This is a
# project of its own, because other builds use the system's library. It needs `cluster/packages archive`.
#
# The result replaces the system's librdkafka.so.1, so the relay is not compiled again. cluster/archive
# installs it, and the image gets a Debian package from `cpack`.
cmake_minimum_required(VERSION 4.4)
project(librdkafka VERSION 2.8.0 LANGUAGES C)

set(debian_version ${PROJECT_VERSION}-1)
set(upstream_sha256 5bd1c46f63265f31c6bfcedcde78703f77d28238eadf23821c2b43fc30be3e25)
set(debian_sha256 85381d3e0f2f8a5f871a408df59ed7ee3071a7bdbce9adefabfc5d3324418ed1)

# -- Source ----------------------------------------------------------------------------------------

include(../../../src/debian.cmake)

function(unpack name sha256)
    set(file "${PROJECT_BINARY_DIR}/${name}")
    debian_is_intact("${file}" ${sha256} intact)
    if(NOT intact)
        string(CONCAT advice "Set QUORDER_DEBIAN_MIRROR to the address of a mirror that has the source "
            "packages of Debian 13, or copy the file to ${PROJECT_BINARY_DIR}.")
        debian_download(libr/librdkafka/${name} ${sha256} "${file}" "${advice}")
    endif()
    # The files keep their times, so unpacking again rebuilds nothing.
    file(ARCHIVE_EXTRACT INPUT "${file}" DESTINATION "${PROJECT_BINARY_DIR}")
endfunction()

unpack(librdkafka_${PROJECT_VERSION}.orig.tar.gz ${upstream_sha256})
# Provides the licence notice. Its patches are not applied: this version's only one changes a Makefile.
unpack(librdkafka_${debian_version}.debian.tar.xz ${debian_sha256})
file(WRITE "${PROJECT_BINARY_DIR}/version" "${debian_version}\n") # For the archive's list of packages.

# -- Library ---------------------------------------------------------------------------------------

# The features of Debian's libraries. By default, the project would silently omit those whose
# dependencies are missing. Snappy is built in, and SSL with SASL brings SCRAM and OAUTHBEARER.
foreach(option WITH_SSL WITH_SASL WITH_ZLIB WITH_ZSTD WITH_CURL WITH_PLUGINS)
    set(${option} ON CACHE BOOL "" FORCE)
endforeach()
foreach(option RDKAFKA_BUILD_EXAMPLES RDKAFKA_BUILD_TESTS)
    set(${option} OFF CACHE BOOL "" FORCE)
endforeach()

# Like Debian's build, this one is hardened and keeps the assertions.
set(CMAKE_BUILD_TYPE None)
add_compile_options(-O2 -D_FORTIFY_SOURCE=2 -fstack-protector-strong "-ffile-prefix-map=${PROJECT_BINARY_DIR}=.")
add_link_options(-s LINKER:-z,relro,-z,now,-z,defs "LINKER:--version-script=${PROJECT_SOURCE_DIR}/exports.map")
set(CMAKE_SKIP_RPATH ON)
add_subdirectory("${PROJECT_BINARY_DIR}/librdkafka-${PROJECT_VERSION}" objects EXCLUDE_FROM_ALL)
set_target_properties(rdkafka PROPERTIES EXCLUDE_FROM_ALL OFF)

# -- Package ---------------------------------------------------------------------------------------

install(TARGETS rdkafka LIBRARY DESTINATION lib/${CMAKE_LIBRARY_ARCHITECTURE} NAMELINK_SKIP)
# Debian's notice omits two bundled libraries, which upstream's includes.
file(READ "${PROJECT_BINARY_DIR}/debian/copyright" debian_notice)
file(READ "${PROJECT_BINARY_DIR}/librdkafka-${PROJECT_VERSION}/LICENSES.txt" upstream_notice)
file(WRITE "${PROJECT_BINARY_DIR}/copyright" "${debian_notice}\n${upstream_notice}")
install(FILES "${PROJECT_BINARY_DIR}/copyright" DESTINATION share/doc/librdkafka1)

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME librdkafka1)
set(CPACK_PACKAGE_CONTACT Quorder)
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "Kafka client library from Debian 13, compiled for Quorder's image")
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_RELEASE 0quorder) # Sorts before Debian's own packages of this version.
set(CPACK_DEBIAN_PACKAGE_SOURCE "librdkafka (${debian_version})")
set(CPACK_DEBIAN_PACKAGE_SECTION libs)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
configure_file(../triggers triggers COPYONLY NO_SOURCE_PERMISSIONS) # Must have mode 644.
set(CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA "${PROJECT_BINARY_DIR}/triggers")
include(CPack)
