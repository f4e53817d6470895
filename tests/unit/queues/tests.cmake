qo_unit_test(queues/ranges)
qo_unit_test(queues/search LINKS qo_store qo_machine)
qo_unit_finds(queues/search SKIPPED_ORDER_FORGOTTEN queues/skips.c)
qo_unit_test(queues/waiters LINKS qo_store qo_machine)
