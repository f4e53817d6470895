qo_unit_test(consumers/consumers LINKS qo_store qo_machine)
qo_unit_finds(consumers/consumers EPOCH_GOES_ON apply/level.c)
qo_unit_test(consumers/failures LINKS qo_store qo_machine)
qo_unit_test(consumers/removal LINKS qo_store qo_machine)
