qo_module(queues
    SOURCES agenda.c attempts.c changes.c cohorts.c event_times.c examine.c filter_key.c polling.c
        ranges.c routes.c rows.c search.c seekers.c skips.c watch.c
    HEADERS include/queues/event_times.h include/queues/search.h
    USES_IN_HEADERS common store apply
    USES machine)
