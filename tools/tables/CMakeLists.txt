# Reads and writes users' files of orders: spreadsheets and JSON.
qo_module(tables
    SOURCES
        amounts.c bounds.c cells.c columns.c counts.c csv.c dates.c exclusions.c first.c fragments.c items.c join.c
        members.c money.c operations.c record.c records.c refused.c request_ids.c rows.c
        seen.c selection.c selection_checks.c sizes.c survey.c table.c typed.c values.c
        versions.c
    HEADERS
        include/tables/bounds.h include/tables/counts.h include/tables/csv.h include/tables/dates.h
        include/tables/items.h include/tables/operations.h
        include/tables/records.h include/tables/seen.h include/tables/sizes.h include/tables/typed.h
        include/tables/values.h
    USES_IN_HEADERS tools_results tools_renames machine)
