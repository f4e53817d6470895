qo_module(engine
    SOURCES engine.c executor.c forgets.c forward.c keeping.c leader_clock.c orders.c pauses.c pending.c reads.c stays.c tally.c
        doubt.c expiries.c floor.c grace.c grace_format.c manual_clock.c outages.c spread.c timers.c window.c writes.c
    HEADERS include/engine/engine.h include/engine/manual_clock.h include/engine/tally.h
    USES_IN_HEADERS common store apply consensus
    USES consumers feed machine)
