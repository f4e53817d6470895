qo_fail_on_warnings()

# Every build has the fuzz targets, and a test that passes them their first inputs. Only the preset `fuzz`
# links libFuzzer.
option(QO_FUZZ "Link the fuzz targets with libFuzzer" OFF)
add_custom_target(fuzzers)

# qo_fuzz(<name> LINKS ... WRAPS <function> ... RECORDS <unit test> ...): builds <name>.c as the program
# <name>/fuzz. Also links each of the unit tests with its wrappers, as <name>/record_*.
function(qo_fuzz name)
    cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "LINKS;WRAPS;RECORDS")
    set(CMAKE_RUNTIME_OUTPUT_DIRECTORY "${CMAKE_CURRENT_BINARY_DIR}/${name}")
    list(TRANSFORM arg_WRAPS PREPEND "-Wl,--wrap=")
    add_library(qo_fuzz_${name} OBJECT ${name}.c fuzz.c)
    target_link_libraries(qo_fuzz_${name} PUBLIC ${arg_LINKS} qo_test_support qo_flags)
    target_link_options(qo_fuzz_${name} PUBLIC ${arg_WRAPS})

    add_executable(fuzz_${name} $<$<NOT:$<BOOL:${QO_FUZZ}>>:main.c>)
    set_target_properties(fuzz_${name} PROPERTIES OUTPUT_NAME fuzz)
    target_link_libraries(fuzz_${name} PRIVATE qo_fuzz_${name})
    target_link_options(fuzz_${name} PRIVATE $<$<BOOL:${QO_FUZZ}>:-fsanitize=fuzzer>)
    add_dependencies(fuzzers fuzz_${name})
    foreach(path IN LISTS arg_RECORDS)
        string(REPLACE "/" "_" test "${path}_test")
        get_target_property(libraries ${test} LINK_LIBRARIES)
        add_executable(record_${test} $<TARGET_OBJECTS:${test}>)
        target_link_libraries(record_${test} PRIVATE qo_fuzz_${name} ${libraries})
        add_dependencies(fuzz_${name} record_${test})
    endforeach()
    add_test(NAME fuzz/${name} COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/run" 0 ${name})
    set_tests_properties(fuzz/${name} PROPERTIES LABELS random
        ENVIRONMENT "QUORDER_BUILD=${PROJECT_BINARY_DIR}")
endfunction()

qo_fuzz(requests LINKS qo_wire WRAPS wire_decode_request
    RECORDS wire/methods wire/protocol wire/request wire/rules)
qo_fuzz(definitions LINKS qo_machine WRAPS machine_compile
    RECORDS machine/expression machine/money machine/rules)
qo_fuzz(members LINKS qo_apply qo_consensus qo_links PkgConfig::RAFT
    WRAPS frame_read hello_read message_decode entry_open entry_next
    RECORDS apply/entry consensus/links/links_hello consensus/links/links_message)
target_include_directories(qo_fuzz_members PRIVATE "${PROJECT_SOURCE_DIR}/src/consensus")
qo_fuzz(imports LINKS qo_plan WRAPS input_open RECORDS tools/csv tools/items)
set_source_files_properties(imports.c PROPERTIES COMPILE_DEFINITIONS _GNU_SOURCE) # For memfd_create().
qo_fuzz(json LINKS qo_gate WRAPS json_loads RECORDS gate/json_input)
qo_fuzz(jwts LINKS qo_gate PkgConfig::CJOSE WRAPS keys_verify keys_read user_read RECORDS gate/jwt_input)
