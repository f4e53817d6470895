# The programs of the archive that cluster/archive builds. They are linked from the objects of the
# usual programs, and only the target archive_programs builds them.
#
# quorderd and quorderctl start themselves again through /proc/self/exe, which would name the loader
# if a bundled loader had started them. So all programs are static, except for the gateway and the
# relay: Debian has no static versions of some libraries that libcurl and librdkafka need.
add_custom_target(archive_programs)

# RocksDB's pkg-config file does not list the libraries that it needs.
list(APPEND ROCKSDB_STATIC_LIBRARIES bz2 gflags lz4 snappy z zstd stdc++ m)
# Older versions of libuv give their static library another name.
find_library(UV_ARCHIVE NAMES libuv.a libuv_a.a)
if(UV_ARCHIVE)
    list(TRANSFORM UV_STATIC_LIBRARIES REPLACE "^uv$" "${UV_ARCHIVE}")
endif()

# Newer versions of OpenSSL have an internal function tls_free(), like src/tls. A static link would see
# both, so the programs use a copy of the library in which it has another name.
set(ssl_original "${SSL_LIBDIR}/libssl.a")
set(ssl_copy "${CMAKE_CURRENT_BINARY_DIR}/libssl_renamed.a")
add_custom_command(OUTPUT "${ssl_copy}" DEPENDS "${ssl_original}" VERBATIM
    COMMAND ${CMAKE_OBJCOPY} --redefine-sym tls_free=openssl_tls_free "${ssl_original}" "${ssl_copy}")
add_custom_target(archive_ssl DEPENDS "${ssl_copy}")

# Adds everything that `target` links, directly or not, to the list `libraries`. The libraries of the
# system are added by name, so that the linker chooses their static versions.
function(collect_static_libraries target)
    get_target_property(linked ${target} LINK_LIBRARIES)
    if(NOT linked)
        return()
    endif()
    foreach(item IN LISTS linked)
        set(type "")
        if(TARGET ${item})
            get_target_property(type ${item} TYPE)
        endif()
        if(type STREQUAL STATIC_LIBRARY AND NOT "$<TARGET_FILE:${item}>" IN_LIST libraries)
            list(APPEND libraries "$<TARGET_FILE:${item}>")
            collect_static_libraries(${item})
        elseif(type STREQUAL INTERFACE_LIBRARY AND item MATCHES "^PkgConfig::(.*)")
            list(APPEND libraries ${${CMAKE_MATCH_1}_STATIC_LIBRARIES})
        elseif(NOT type AND item MATCHES "^(.*/lib)?([a-z0-9_]+)(\\.so)?$")
            list(APPEND libraries ${CMAKE_MATCH_2})
        endif()
    endforeach()
    return(PROPAGATE libraries)
endfunction()

function(add_archive_program program)
    add_executable(archive_${program} EXCLUDE_FROM_ALL $<TARGET_OBJECTS:${program}> resolver.c ${ARGN})
    set_target_properties(archive_${program} PROPERTIES OUTPUT_NAME ${program})
    target_link_libraries(archive_${program} PRIVATE qo_flags)
    target_link_options(archive_${program} PRIVATE -fuse-ld=bfd -s LINKER:-z,relro,-z,now)
    add_dependencies(archive_programs archive_${program})
endfunction()

foreach(program quorderd quorderctl quorder-bench quorder-replay)
    set(libraries "")
    collect_static_libraries(${program})
    list(REMOVE_DUPLICATES libraries)
    list(REMOVE_ITEM libraries isal)
    list(TRANSFORM libraries REPLACE "^ssl$" "${ssl_copy}")
    add_archive_program(${program} crc32c.c encodings.c)
    add_dependencies(archive_${program} archive_ssl)
    target_include_directories(archive_${program} SYSTEM PRIVATE ${ISAL_INCLUDE_DIRS})
    target_link_libraries(archive_${program} PRIVATE -Wl,--start-group ${libraries} -Wl,--end-group)
    # The map lists the static libraries, whose licence notices cluster/archive collects.
    target_link_options(archive_${program} PRIVATE -static-pie LINKER:--wrap=iconv_open
        "LINKER:-Map=${CMAKE_CURRENT_BINARY_DIR}/${program}.map")
endforeach()

foreach(program quorder-gate quorder-relay)
    if(TARGET ${program})
        add_archive_program(${program})
        get_target_property(libraries ${program} LINK_LIBRARIES)
        target_link_libraries(archive_${program} PRIVATE ${libraries})
    endif()
endforeach()
