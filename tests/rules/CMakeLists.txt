# These tests send random commands to Quorder, and compare the results with a plain model of the
# rules. See README.md.
add_executable(qo_rules_stage stage.c)
set_target_properties(qo_rules_stage PROPERTIES OUTPUT_NAME stage)
target_link_libraries(qo_rules_stage PRIVATE
    qo_tools qo_rehearsal qo_apply qo_store qo_machine qo_wire qo_common qo_flags)

set(python "${PROJECT_SOURCE_DIR}/tests/support/python")

function(qo_rules_test name labels script)
    add_test(NAME rules/${name} COMMAND "${python}" "${CMAKE_CURRENT_SOURCE_DIR}/${script}_test.py"
        --stage $<TARGET_FILE:qo_rules_stage> ${ARGN})
    set_tests_properties(rules/${name} PROPERTIES LABELS "${labels}" COST 50)
endfunction()
qo_rules_test(model "unit;random" rules --seed 1)
qo_rules_test(proof "unit;random" proof --seed 1)
if("rules/owners" MATCHES "^(${QO_UNITS})$")
    qo_rules_test(owners "unit;random" owners --seed 1)
endif()
add_test(NAME rules/explore COMMAND "${python}" "${CMAKE_CURRENT_SOURCE_DIR}/explore_test.py"
    --ctl $<TARGET_FILE:quorderctl> --seed 21)
add_test(NAME rules/mistakes COMMAND "${python}" "${CMAKE_CURRENT_SOURCE_DIR}/mistakes_test.py"
    --ctl $<TARGET_FILE:quorderctl> --seed 1 --mistakes 50)
set_tests_properties(rules/explore rules/mistakes PROPERTIES LABELS random)
# The long variants use a new seed in each run, and a million commands.
qo_rules_test(model_long "random;long" rules --full CONFIGURATIONS thorough)
qo_rules_test(proof_long "random;long" proof --full CONFIGURATIONS thorough)
