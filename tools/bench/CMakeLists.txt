qo_builtin_machine("${PROJECT_SOURCE_DIR}/cluster/definitions/bench.yaml")
qo_builtin_machine("${CMAKE_CURRENT_SOURCE_DIR}/order@2.yaml" shop_machine)

# All sources except main.c, for the unit tests.
add_library(qo_bench STATIC
    connections.c cycle.c histogram.c load.c nodes.c op.c orders.c report.c run.c shop.c slots.c
    stock.c watch.c)
target_include_directories(qo_bench
    PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}" PRIVATE "${CMAKE_CURRENT_BINARY_DIR}")
target_link_libraries(qo_bench
    PUBLIC qo_tools_results qo_tools qo_common qo_wire
    PRIVATE qo_machine qo_tls PkgConfig::JANSSON Threads::Threads qo_flags)

add_executable(quorder-bench main.c)
target_compile_definitions(qo_bench PUBLIC QO_TOOLS_VERSION="${PROJECT_VERSION}")
target_link_libraries(quorder-bench PRIVATE qo_bench qo_flags)
install(TARGETS quorder-bench)
