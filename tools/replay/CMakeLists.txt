qo_builtin_machine("${PROJECT_SOURCE_DIR}/cluster/definitions/marketplace.yaml")

# All sources except main.c, for the unit tests.
add_library(qo_replay STATIC replay.c report.c rows.c steps.c)
target_include_directories(qo_replay PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(qo_replay
    PUBLIC qo_plan qo_tables qo_tools_results qo_tools qo_common
    PRIVATE PkgConfig::JANSSON qo_flags)

add_executable(quorder-replay main.c)
target_include_directories(quorder-replay PRIVATE "${CMAKE_CURRENT_BINARY_DIR}")
target_compile_definitions(quorder-replay PRIVATE QO_TOOLS_VERSION="${PROJECT_VERSION}")
target_link_libraries(quorder-replay PRIVATE qo_replay qo_flags)
install(TARGETS quorder-replay)
