qo_module(consumers
    SOURCES choose.c filters.c lag.c need.c state.c url.c
    HEADERS include/consumers/choose.h include/consumers/need.h include/consumers/state.h
        include/consumers/url.h
    USES_IN_HEADERS common store apply feed
    USES machine)
