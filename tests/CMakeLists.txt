pkg_check_modules(CMOCKA REQUIRED IMPORTED_TARGET cmocka)

set(QO_TEST_LINKER_FLAGS "" CACHE STRING "Linker flags for the test programs only")
add_link_options(${QO_TEST_LINKER_FLAGS})

add_library(qo_test_support STATIC support/ports.c support/seed.c)
set_source_files_properties(support/ports.c PROPERTIES COMPILE_DEFINITIONS QO_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
target_include_directories(qo_test_support PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(qo_test_support PUBLIC PkgConfig::CMOCKA qo_common PRIVATE qo_flags)

# The step `tsan` of .ci/run needs only a part of the unit tests.
set(QO_UNITS ".*" CACHE STRING "Pattern for the names of the unit tests to build and run")
add_custom_target(unit_tests)

# The unit tests with many random rounds. They also get the label `random`.
set(QO_MANY_ROUNDS "machine/(canonical|mutation|random|timeouts)|wire/(cut|mutation)|tools/diagram|apply/twins(_past|_changes)?")
string(APPEND QO_MANY_ROUNDS "|consensus/(campaign|log/log_model)")

# qo_unit_test(<module>/<file> [LINKS ...]): builds unit/<module>/<file>_test.c as a test with the
# label `unit`. Unit tests can include the private headers of their module.
function(qo_unit_test path)
    cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "LINKS")
    get_filename_component(module "${path}" DIRECTORY)
    get_filename_component(library "${module}" NAME)
    string(REPLACE "/" "_" target "${path}_test")
    add_executable(${target} "unit/${path}_test.c")
    target_include_directories(${target} PRIVATE $<TARGET_PROPERTY:qo_${library},SOURCE_DIR>)
    target_link_libraries(${target} PRIVATE qo_test_support qo_${library} ${arg_LINKS} qo_flags)
    target_compile_definitions(${target} PRIVATE QO_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
    # Tests are compiled without optimisation, which would take longer than most of them run. The code
    # that must be fast is in the libraries.
    set(labels unit)
    if(path MATCHES "^(${QO_MANY_ROUNDS})$")
        list(APPEND labels random)
        target_compile_options(${target} PRIVATE $<$<CONFIG:Debug>:-O0>)
    else()
        target_compile_options(${target} PRIVATE -O0 -U_FORTIFY_SOURCE)
    endif()
    if(NOT path MATCHES "^(${QO_UNITS})$")
        set_target_properties(${target} PROPERTIES EXCLUDE_FROM_ALL TRUE)
        return()
    endif()
    add_dependencies(unit_tests ${target})
    add_test(NAME ${path} COMMAND ${target})
    set_tests_properties(${path} PROPERTIES LABELS "${labels}")
endfunction()

# Marks long tests to run first, so that none of them runs alone at the end.
function(qo_unit_first)
    foreach(path IN LISTS ARGN)
        if(TEST ${path})
            set_tests_properties(${path} PROPERTIES COST 100)
        endif()
    endforeach()
endfunction()

# For the folders that plain .ci/run compiles only in the preset `verified`. That preset has no QO_WERROR, so
# that it can share its other objects with a release build.
function(qo_fail_on_warnings)
    add_compile_options($<$<BOOL:${QO_VERIFY}>:-Werror>)
endfunction()

# A mutant is a program with a deliberate mistake (`#if defined(QO_MUTANT_...)`), which a test must find.
# The default build omits mutants, so their tests run only with `ctest -C thorough`, as the long tests do.
add_custom_target(mutants)

# Adds the program `target` to `mutants`. It has the objects and libraries of the program `original`. The
# remaining arguments are sources or objects, which replace those in the libraries.
function(qo_relink target original)
    add_executable(${target} EXCLUDE_FROM_ALL ${ARGN} $<TARGET_OBJECTS:${original}>)
    get_target_property(libraries ${original} LINK_LIBRARIES)
    target_link_libraries(${target} PRIVATE ${libraries})
    target_link_options(${target} PRIVATE $<TARGET_PROPERTY:${original},LINK_OPTIONS>)
    add_dependencies(mutants ${target})
endfunction()

# Adds the program `target`: the program `original`, with the mistake in the remaining arguments. These are
# files below src/, and only they are compiled again.
function(qo_mutant target original mistake)
    list(TRANSFORM ARGN PREPEND "${PROJECT_SOURCE_DIR}/src/" OUTPUT_VARIABLE sources)
    list(TRANSFORM ARGN REPLACE "^([^/]+)/.*" "${PROJECT_SOURCE_DIR}/src/\\1" OUTPUT_VARIABLE modules)
    qo_relink(${target} ${original} ${sources})
    target_compile_definitions(${target} PRIVATE QO_MUTANT_${mistake})
    target_include_directories(${target} PRIVATE ${modules})
endfunction()

# Adds the test `name`, which passes if the unit test `program` fails. Unlike WILL_FAIL, this accepts a failed
# assertion, and rejects a missing program.
function(qo_must_fail name program)
    add_test(NAME ${name} CONFIGURATIONS thorough
        COMMAND sh -c "test -x \"$0\" && ! QO_SEED=1 CMOCKA_TEST_ABORT=1 \"$0\"" $<TARGET_FILE:${program}>)
endfunction()

# qo_unit_finds(<module>/<file> MISTAKE <source> ...): adds a test that this unit test fails with a mistake.
function(qo_unit_finds path mistake)
    string(REPLACE "/" "_" original "${path}_test")
    string(TOLOWER "finds_${mistake}" name)
    qo_mutant(${original}_${name} ${original} ${mistake} ${ARGN})
    qo_must_fail(${path}/${name} ${original}_${name})
    set_tests_properties(${path}/${name} PROPERTIES LABELS "mutant;QO_MUTANT_${mistake}")
endfunction()

# Each module lists its tests in unit/<module>/tests.cmake.
foreach(module common tls backup wire machine store apply render rehearsal feed consumers queues consensus/log consensus/links consensus rebuild engine client server tools gate)
    include(unit/${module}/tests.cmake OPTIONAL)
endforeach()
include(unit/apply/features.cmake)
foreach(folder simulation rules support system/clients bench fuzz)
    add_subdirectory(${folder})
endforeach()
