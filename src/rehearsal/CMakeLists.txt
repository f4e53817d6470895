qo_module(rehearsal
    SOURCES periods.c rehearsal.c scratch.c
    HEADERS include/rehearsal/rehearsal.h
    USES_IN_HEADERS common machine store apply)
