/*
 * Goal: values of type `counts`, such as {mug: 2}, can be typed in several forms. The notes of an
 * event describe its cause, and its effects on other orders and on resources. Notes are the remarks
 * that are printed with an event. Rules are the conditions and actions of a definition
 * (docs/reference/rules.md).
 * Method: tables of counts and of events with their notes.
 */
#include <stdlib.h>

#include "orders/notes.h"
#include "support/test.h"
#include "tables/counts.h"

static void
counts_are_read_in_both_forms(void **state)
{
    static const struct {
        const char *text, *json; /* `json` is NULL if `text` is invalid. */
    } cases[] = {
        {"mug=2", "{\"mug\":2}"},
        {"mug=2,tea=1", "{\"mug\":2,\"tea\":1}"},
        {" mug = 2 ; tea = 1", "{\"mug\":2,\"tea\":1}"},
        {"a=b=2", "{\"a=b\":2}"},
        {"{mug: 2, tea: 1}", "{\"mug\":2,\"tea\":1}"},
        {"{\"mug\": 2}", "{\"mug\":2}"},
        {"{}", "{}"},
        {"", "{}"},
        {"mug", NULL},
        {"mug=", NULL},
        {"=2", NULL},
        {"mug=2.5", NULL},
        {"mug=2,,tea=1", NULL},
        {"mug=2,mug=3", NULL},
        {"{mug: much}", NULL},
        {"{mug", NULL},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char why[VALUE_WHY_SIZE] = "";
        json_t *counts = counts_read(MACHINE_COUNTS, bytes_text(cases[i].text), why);
        char *json = counts != NULL ? json_dumps(counts, JSON_COMPACT) : NULL;
        if ((json == NULL) != (cases[i].json == NULL) ||
            (json != NULL && strcmp(json, cases[i].json) != 0)) {
            fail_msg("%s: %s", cases[i].text, json != NULL ? json : why);
        }
        assert_true(json != NULL || why[0] != '\0');
        free(json);
        json_decref(counts);
    }
}

static void
notes_describe_the_effects_of_rules(void **state)
{
    static const struct {
        const char *event, *notes; /* `notes` is NULL if the event must get no notes. */
    } cases[] = {
        {"{\"seq\": 1}", NULL},
        {"{\"cause\": {\"id\": \"m-1\", \"seq\": 41}}", "caused by m-1 (seq 41)"},
        {"{\"request_id\": \"import-0123456789abcdef0123456789abcdef\"}",
         "imported; `order get` shows its original times"},
        /* This id is too short to come from an import. */
        {"{\"request_id\": \"import-0123\"}", NULL},
        {"{\"resources\": {\"stock\": {\"soup\": -2}, \"driver\": {\"d-7\": 1}}}",
         "takes 2 stock/soup; frees driver/d-7"},
        {"{\"cause\": {\"id\": \"m-1\", \"seq\": 41}, \"not_done\": [{\"order\": \"p-1\", "
         "\"event\": \"void\", \"code\": \"invalid_transition\"}]}",
         "caused by m-1 (seq 41); void of p-1 not done: invalid_transition"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        json_t *event = json_loads(cases[i].event, 0, NULL);
        assert_int_equal(notes_set(event), cases[i].notes != NULL);
        if (cases[i].notes != NULL) {
            assert_string_equal(json_string_value(json_object_get(event, "notes")), cases[i].notes);
        }
        json_decref(event);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(counts_are_read_in_both_forms),
        cmocka_unit_test(notes_describe_the_effects_of_rules),
    };
    return cmocka_run_group_tests_name("tools/rules", tests, NULL, NULL);
}
