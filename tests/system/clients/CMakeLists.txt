# The programs through which the tests use the C client.
foreach(program player steady)
    add_executable(qo_${program} ${program}.c)
    set_target_properties(qo_${program} PROPERTIES OUTPUT_NAME ${program})
    target_include_directories(qo_${program} PRIVATE "${PROJECT_SOURCE_DIR}/include")
    target_link_libraries(qo_${program} PRIVATE qo_flags quorder PkgConfig::JANSSON Threads::Threads)
endforeach()
target_link_libraries(qo_player PRIVATE qo_tools) # For the conversion between MessagePack and JSON.
target_sources(qo_steady PRIVATE walk.c)

# The example consumer, which keeps its position in the feed in SQLite.
pkg_check_modules(SQLITE IMPORTED_TARGET sqlite3)
if(SQLITE_FOUND)
    add_executable(qo_consumer "${PROJECT_SOURCE_DIR}/src/client/c/examples/consumer.c")
    set_target_properties(qo_consumer PROPERTIES OUTPUT_NAME consumer)
    target_include_directories(qo_consumer PRIVATE "${PROJECT_SOURCE_DIR}/include")
    target_link_libraries(qo_consumer PRIVATE qo_flags quorder PkgConfig::SQLITE)
endif()

# player.c, built with a deliberately faulty client library that treats every refusal as final. A
# scenario must detect this fault.
get_target_property(client_sources qo_client SOURCES)
list(TRANSFORM client_sources PREPEND "${PROJECT_SOURCE_DIR}/src/client/c/")
add_executable(qo_believing_player EXCLUDE_FROM_ALL player.c ${client_sources})
add_dependencies(mutants qo_believing_player)
set_target_properties(qo_believing_player PROPERTIES OUTPUT_NAME believing_player)
target_compile_definitions(qo_believing_player PRIVATE QO_MUTANT_BELIEVE_REFUSALS)
target_include_directories(qo_believing_player PRIVATE "${PROJECT_SOURCE_DIR}/include"
    "${PROJECT_SOURCE_DIR}/src/client/c" "${PROJECT_SOURCE_DIR}/src/client/c/include")
target_link_libraries(qo_believing_player PRIVATE qo_flags qo_tools qo_tls qo_wire qo_common
    PkgConfig::JANSSON Threads::Threads)
