qo_module(rehearsal
    SOURCES periods.c rehearsal.c sameness.c scratch.c situation.c
    HEADERS include/rehearsal/rehearsal.h include/rehearsal/situation.h
    USES_IN_HEADERS common machine store apply
    USES wire)
