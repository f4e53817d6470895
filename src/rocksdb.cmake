# Finds RocksDB, and rejects the versions for which src/store/rocks/rocks_options.c is not known to
# be safe (decision 0001).
set(rocksdb_oldest 7.8)
set(rocksdb_first_rejected 11.9)

pkg_check_modules(ROCKSDB REQUIRED IMPORTED_TARGET rocksdb)
# ROCKSDB_VERSION is cached, and an upgrade of the system changes the version.
execute_process(COMMAND "${PKG_CONFIG_EXECUTABLE}" --modversion rocksdb
    OUTPUT_VARIABLE rocksdb_version OUTPUT_STRIP_TRAILING_WHITESPACE)
if(rocksdb_version VERSION_LESS rocksdb_oldest OR
   rocksdb_version VERSION_GREATER_EQUAL rocksdb_first_rejected)
    message(FATAL_ERROR "RocksDB ${rocksdb_version} is not supported: Quorder needs at least "
        "${rocksdb_oldest}, and less than ${rocksdb_first_rejected}. Members and backups exchange "
        "RocksDB's files, and erasure relies on how RocksDB replaces its manifest. Another version "
        "could write files that other members cannot read, or keep erased data. Set PKG_CONFIG_PATH "
        "to a supported version, or use an archive that cluster/archive has built on Debian.")
endif()
if(rocksdb_version VERSION_GREATER_EQUAL 8.1 AND rocksdb_version VERSION_LESS 8.5.1)
    message(FATAL_ERROR "RocksDB ${rocksdb_version} is not supported: from 8.1 to 8.5.0, a compaction "
        "can ignore a read error and lose data. Set PKG_CONFIG_PATH to another version, or use an "
        "archive that cluster/archive has built on Debian.")
endif()

# RocksDB's own header with the version is C++.
string(REGEX MATCH "^[0-9]+" rocksdb_major "${rocksdb_version}")
target_compile_definitions(PkgConfig::ROCKSDB INTERFACE QO_ROCKSDB_MAJOR=${rocksdb_major})

# If RocksDB loads an allocator, a C program gets `new` from there, but malloc_usable_size() from the C
# library. RocksDB combines the two, and crashes. Loading libstdc++ first makes `new` use the C library too.
execute_process(COMMAND "${CMAKE_OBJDUMP}" --private-headers ${ROCKSDB_LINK_LIBRARIES}
    OUTPUT_VARIABLE rocksdb_headers ERROR_QUIET)
if(rocksdb_headers MATCHES "NEEDED +lib[a-z]+malloc")
    target_link_libraries(PkgConfig::ROCKSDB INTERFACE
        "-Wl,--push-state,--no-as-needed,-l:libstdc++.so.6,--pop-state")
endif()
