# Provides libraft 0.15.0 as a static library (decision 0001). If the system does not have it,
# downloads Debian 12's package, checks its SHA-256, and unpacks it into the build directory.
#
# Defines the target PkgConfig::RAFT, and LIBRAFT_NOTICE: the file with libraft's licence notice.

include("${CMAKE_CURRENT_LIST_DIR}/debian.cmake")

set(QUORDER_LIBRAFT_PACKAGE "" CACHE FILEPATH
    "Local copy of libraft-dev_0.15.0-1_ARCH.deb, for a build without a network")
# The environment reaches builds that scripts start, such as that of cluster/quickstart.
if(NOT QUORDER_LIBRAFT_PACKAGE)
    set(QUORDER_LIBRAFT_PACKAGE "$ENV{QUORDER_LIBRAFT_PACKAGE}")
endif()

set(libraft_version 0.15.0)
set(libraft_sha256_amd64 d0883ccee61281e1f406dcef1a6a296d6bd80f81abd725d24c704d7950ed4fcc)
set(libraft_sha256_arm64 f9e6468465f90365b1039ea780ac4cd4705db83d708b58006afba1c9d4b4d305)
string(CONCAT libraft_reason
    "Quorder needs exactly libraft ${libraft_version}: it works around the faults of this version, "
    "and later versions have other faults that endanger acknowledged writes "
    "(src/decisions/0001-dependencies.md).")

# Sets libraft_library, libraft_headers and LIBRAFT_NOTICE if the system has the right version.
function(libraft_find_installed)
    # pkg_check_modules() would cache the version, which an upgrade of the system changes.
    execute_process(COMMAND "${PKG_CONFIG_EXECUTABLE}" --modversion raft
        OUTPUT_VARIABLE version OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
    if(NOT version)
        return()
    elseif(NOT version VERSION_EQUAL libraft_version)
        message(STATUS "Not using the installed libraft ${version}. ${libraft_reason}")
        return()
    endif()
    pkg_get_variable(prefix raft prefix)
    pkg_get_variable(libraries raft libdir)
    pkg_get_variable(libraft_headers raft includedir)
    if(EXISTS "${libraries}/libraft.a")
        set(libraft_library "${libraries}/libraft.a")
        set(LIBRAFT_NOTICE "${prefix}/share/doc/libraft-dev/copyright")
        return(PROPAGATE libraft_library libraft_headers LIBRAFT_NOTICE)
    endif()
endfunction()

# Sets libraft_library, libraft_headers and LIBRAFT_NOTICE to the files of Debian 12's package.
function(libraft_unpack_package)
    if(CMAKE_SYSTEM_PROCESSOR MATCHES "^(x86_64|amd64)$")
        set(architecture amd64)
    elseif(CMAKE_SYSTEM_PROCESSOR MATCHES "^(aarch64|arm64)$")
        set(architecture arm64)
    else()
        message(FATAL_ERROR "The build can download libraft only for amd64 and arm64, not for "
            "${CMAKE_SYSTEM_PROCESSOR}. Install it with its static library, so that pkg-config "
            "finds it. ${libraft_reason}")
    endif()
    set(name libraft-dev_${libraft_version}-1_${architecture}.deb)
    set(sha256 ${libraft_sha256_${architecture}})
    set(directory "${PROJECT_BINARY_DIR}/libraft")
    set(package "${directory}/${name}")
    file(MAKE_DIRECTORY "${directory}")
    debian_is_intact("${package}" ${sha256} intact)
    if(NOT intact AND QUORDER_LIBRAFT_PACKAGE)
        file(REAL_PATH "${QUORDER_LIBRAFT_PACKAGE}" given EXPAND_TILDE)
        debian_is_intact("${given}" ${sha256} intact)
        if(NOT EXISTS "${given}")
            message(FATAL_ERROR "QUORDER_LIBRAFT_PACKAGE: there is no file ${given}.")
        elseif(NOT intact)
            message(FATAL_ERROR "QUORDER_LIBRAFT_PACKAGE: ${given} is not ${name}, whose SHA-256 is "
                "${sha256}. ${libraft_reason}")
        endif()
        file(COPY_FILE "${given}" "${package}")
    elseif(NOT intact)
        string(CONCAT advice
            "Set QUORDER_DEBIAN_MIRROR to the address of a mirror that has Debian 12, or "
            "QUORDER_LIBRAFT_PACKAGE to the path of a copy of ${name}. Both work with -D and in the "
            "environment. ${libraft_reason}")
        debian_download(r/raft/${name} ${sha256} "${package}" "${advice}")
    endif()
    # The files keep the times that they have in the package, so unpacking again rebuilds nothing.
    file(ARCHIVE_EXTRACT INPUT "${package}" DESTINATION "${directory}")
    file(ARCHIVE_EXTRACT INPUT "${directory}/data.tar.xz" DESTINATION "${directory}")
    file(GLOB libraft_library "${directory}/usr/lib/*/libraft.a")
    set(libraft_headers "${directory}/usr/include")
    set(LIBRAFT_NOTICE "${directory}/usr/share/doc/libraft-dev/copyright")
    return(PROPAGATE libraft_library libraft_headers LIBRAFT_NOTICE)
endfunction()

set(libraft_library "")
if(NOT QUORDER_LIBRAFT_PACKAGE)
    libraft_find_installed()
endif()
if(NOT libraft_library)
    libraft_unpack_package()
endif()
message(STATUS "Using libraft ${libraft_version}: ${libraft_library}")

add_library(PkgConfig::RAFT STATIC IMPORTED)
set_target_properties(PkgConfig::RAFT PROPERTIES IMPORTED_LOCATION "${libraft_library}")
# Applies to all targets, so that no file can include the raft.h of another installed version.
include_directories(BEFORE SYSTEM "${libraft_headers}")
