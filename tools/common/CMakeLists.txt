# Code that the tools share. `tools` does not use libquorder; `tools_results` prints its results and
# finds the cluster that a tool works on; `tools_pictures` draws machines; `tools_renames` follows
# renamed attributes; `tools_monitor` serves --metrics-listen.
qo_module(tools
    SOURCES
        endpoints.c input.c
        json.c options.c print.c signing.c table.c text.c time_keys.c times.c yaml.c yaml_read.c
    HEADERS
        include/tools/endpoints.h
        include/tools/input.h include/tools/json.h include/tools/options.h
        include/tools/print.h include/tools/signing.h include/tools/table.h include/tools/text.h
        include/tools/times.h include/tools/yaml.h
    USES_IN_HEADERS common
    USES wire)
target_link_libraries(qo_tools PUBLIC PkgConfig::JANSSON PRIVATE PkgConfig::CRYPTO PkgConfig::YAML)
# fopencookie(), pthread_cond_clockwait() and wcwidth() need more than _DEFAULT_SOURCE.
set_source_files_properties(pending.c text.c PROPERTIES COMPILE_DEFINITIONS _GNU_SOURCE)

add_library(qo_tools_results STATIC notice.c older.c schedule.c pending.c results.c target.c)
target_sources(qo_tools_results PUBLIC
    FILE_SET HEADERS BASE_DIRS include
    FILES include/tools/notice.h include/tools/older.h include/tools/pending.h
          include/tools/results.h include/tools/target.h)
target_link_libraries(qo_tools_results PUBLIC qo_client qo_tools PRIVATE qo_machine qo_flags)
target_compile_definitions(qo_tools_results PRIVATE QO_TOOLS_VERSION="${PROJECT_VERSION}")

add_library(qo_tools_pictures STATIC
    pictures/graph.c pictures/layout.c pictures/svg.c)
target_sources(qo_tools_pictures PUBLIC
    FILE_SET HEADERS BASE_DIRS include FILES include/tools/picture.h)
target_link_libraries(qo_tools_pictures PUBLIC qo_machine qo_common PRIVATE qo_flags)

add_library(qo_tools_monitor STATIC monitor.c)
target_sources(qo_tools_monitor PUBLIC
    FILE_SET HEADERS BASE_DIRS include FILES include/tools/monitor.h)
target_link_libraries(qo_tools_monitor PUBLIC qo_tools PRIVATE PkgConfig::MICROHTTPD qo_flags)

qo_module(tools_renames SOURCES old_names.c renames.c
    HEADERS include/tools/old_names.h include/tools/renames.h USES_IN_HEADERS tools machine)
