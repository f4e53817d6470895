# CMake's toolchain file for `cluster/archive --arch arm64` on an amd64 host. The script `sysroot` has
# unpacked the libraries into the directory CMAKE_SYSROOT.
set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR aarch64)
set(CMAKE_C_COMPILER aarch64-linux-gnu-gcc)
set(CMAKE_CXX_COMPILER aarch64-linux-gnu-g++) # librdkafka's project demands one.
set(CMAKE_LIBRARY_ARCHITECTURE aarch64-linux-gnu)
set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
set(CMAKE_FIND_ROOT_PATH_MODE_LIBRARY ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_INCLUDE ONLY)

set(arm64_libraries "${CMAKE_SYSROOT}/usr/lib/aarch64-linux-gnu")
set(ENV{PKG_CONFIG_SYSROOT_DIR} "${CMAKE_SYSROOT}")
set(ENV{PKG_CONFIG_LIBDIR} "${arm64_libraries}/pkgconfig:${CMAKE_SYSROOT}/usr/share/pkgconfig")
unset(ENV{PKG_CONFIG_PATH})

# The cross compiler would prefer its own copies of the C and C++ libraries, which get no security
# updates.
file(GLOB arm64_runtime "${CMAKE_SYSROOT}/usr/lib/gcc/aarch64-linux-gnu/*")
set(CMAKE_EXE_LINKER_FLAGS_INIT
    "\"-B${arm64_runtime}\" \"-B${arm64_libraries}\" \"-Wl,-rpath-link,${arm64_libraries}\"")
set(CMAKE_SHARED_LINKER_FLAGS_INIT "${CMAKE_EXE_LINKER_FLAGS_INIT}")
