qo_module(queues
    SOURCES attempts.c changes.c event_times.c examine.c filter_key.c polling.c ranges.c search.c skips.c watch.c
    HEADERS include/queues/event_times.h include/queues/search.h
    USES_IN_HEADERS common store apply
    USES machine)
