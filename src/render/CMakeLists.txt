qo_module(render
    SOURCES hazard_report.c render.c sentence.c
    HEADERS include/render/hazard_report.h include/render/render.h
    USES_IN_HEADERS common wire store apply
    USES machine)
