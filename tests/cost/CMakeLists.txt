# tests/cost/shop links this program itself, with the libraries of each version. The target lets
# tests/lint-new check it.
add_executable(qo_cost_lives EXCLUDE_FROM_ALL lives.c)
target_link_libraries(qo_cost_lives PRIVATE qo_apply qo_store qo_machine qo_wire qo_common qo_flags)
