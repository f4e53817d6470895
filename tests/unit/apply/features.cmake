# Mutants for the rules of old log entries. A cluster serves no client below LEVEL_FLOOR, but it must still
# execute an old entry as the old release did. Each mutant turns one FEATURE_ of common/level.h on at every
# level, and a unit test must then fail.
#
# The sources that test features are compiled once more, with each constant replaced by a call. The
# environment selects the mutant:
#
#     QO_EARLY_FEATURE=COST build/dev/tests/apply_cost_test_features
#
# The tests themselves are not compiled again, so they see the real constants.

# Each item has a unit test, and the features whose old rules it checks.
set(guards
    "apply/access CAPACITY_AUDIT GUARDED_DETAILS NEWEST_TOKEN"
    "apply/cost COST"
    "apply/effects FREED_BY_EFFECTS LOST_EFFECTS OVERSIZED_ORDERS REFUSAL_DETAILS"
    "apply/filling INDEX_FROM_LISTS"
    "apply/forget ERASED_AMENDMENTS"
    "apply/keep_erasure FULL_ERASURE"
    "apply/late_steps KEPT_PAST LATE_RENAMES"
    "apply/linked_twins TRANSLATED_EFFECTS"
    "apply/old_cluster CONSUMER_OPTIONS EXACT_LEASE_END KEPT_STOP_REASON LINEAGE REPAIRS
     SILENT_HOLD_MOVES WORKER_RIGHTS"
    "apply/old_orders CONTENT_BY_OPERATION LARGE_ORDERS LENIENT_VALUES PACKED_RECORDS STOCK_HISTORY
     STORED_REFUSALS SUMMED_DIGESTS"
    "apply/old_versions ACCEPT_RULES ANY_FIRST_VERSION KEPT_VALUES RETENTION SAFE_LIST TRANSLATED_EVENTS"
    "apply/request_content REPEATS_BY_OTHERS"
    "apply/resources CHECKED_KINDS DEFAULT_CAPACITY FULL_CHOICES OWN_CAPACITY"
    "apply/undone UNDONE_REQUESTS"
    "apply/wrong_leader CHECKED_LEADER"
    "consumers/letters KEPT_DEAD_LETTERS"
    "consumers/removal MOVING_START"
    "store/journal GUARDED_STORE RESOURCE_JOURNAL"
)

string(REGEX MATCHALL "[A-Z][A-Z0-9_]+" features "${guards}")

set(header "${CMAKE_CURRENT_BINARY_DIR}/early_features.h")
set(redefinitions "#include \"${CMAKE_CURRENT_LIST_DIR}/feature_level.h\"\n")
foreach(feature IN LISTS features)
    string(APPEND redefinitions "enum { REAL_${feature} = FEATURE_${feature} };\n#undef FEATURE_${feature}\n"
        "#define FEATURE_${feature} feature_level(\"${feature}\", REAL_${feature})\n")
endforeach()
file(GENERATE OUTPUT "${header}" CONTENT "${redefinitions}")

# Compiles these sources of a module with the redefined constants, and appends them to `objects`.
function(compile_with_early_features module)
    list(TRANSFORM ARGN PREPEND "${PROJECT_SOURCE_DIR}/src/${module}/" OUTPUT_VARIABLE sources)
    set(target qo_${module}_features)
    add_library(${target} OBJECT EXCLUDE_FROM_ALL ${sources})
    target_include_directories(${target} PRIVATE $<TARGET_PROPERTY:qo_${module},INCLUDE_DIRECTORIES>)
    target_link_libraries(${target} PRIVATE qo_flags)
    target_compile_options(${target} PRIVATE -O0 -U_FORTIFY_SOURCE -include "${header}")
    set(objects ${objects} $<TARGET_OBJECTS:${target}> PARENT_SCOPE)
endfunction()

set(objects)
get_target_property(apply_sources qo_apply SOURCES) # Almost all include a header that tests a feature.
list(FILTER apply_sources INCLUDE REGEX "\\.c$")
compile_with_early_features(apply ${apply_sources})
compile_with_early_features(common attributes.c)
compile_with_early_features(machine versions/aliases.c versions/migrate.c)
compile_with_early_features(store lists/index.c repair.c resources/journal.c rows.c store.c)

foreach(guard IN LISTS guards)
    string(REGEX MATCHALL "[^ \n]+" guarded "${guard}")
    list(POP_FRONT guarded path)
    string(REPLACE "/" "_" original "${path}_test")
    set(program ${original}_features)
    qo_relink(${program} ${original} ${objects})
    target_link_libraries(${program} PRIVATE qo_apply)
    # A failure proves something only if the same program passes without a mutant.
    add_test(NAME ${path}/passes_with_real_features CONFIGURATIONS thorough COMMAND ${program})
    set_tests_properties(${path}/passes_with_real_features PROPERTIES LABELS mutant ENVIRONMENT QO_SEED=1)
    foreach(feature IN LISTS guarded)
        string(TOLOWER "${path}/finds_early_${feature}" name)
        qo_must_fail(${name} ${program})
        set_tests_properties(${name} PROPERTIES LABELS mutant ENVIRONMENT QO_EARLY_FEATURE=${feature})
    endforeach()
endforeach()

list(JOIN features "|" known)
add_test(NAME apply/each_feature_has_a_mutant WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}/src"
    COMMAND sh -c [[
        uses=$(grep -rnow 'FEATURE_[A-Z0-9_]*' apply store machine/versions) || exit 1
        echo "$uses" | grep -vE ":FEATURE_($0)\$" || exit 0
        echo "these features have no mutant: test their old rules, and list them in $1"
        exit 1]] "${known}" "${CMAKE_CURRENT_LIST_FILE}")
set_tests_properties(apply/each_feature_has_a_mutant PROPERTIES LABELS unit)
