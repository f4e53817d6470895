/*
 * Goal: only a caller that allows amendments gets one. The relay does not allow them.
 *
 * Method: add the same line to a list with and without that setting.
 */
#include "support/test.h"
#include "tables/operations.h"

static void
amendments_are_rejected_by_default(void **state)
{
    (void)state;
    static struct operations list;
    json_t *value = json_pack("{ssssss}", "op", "amend", "id", "o-1", "reason", "typo");
    operations_add(&list, &(struct item){.value = json_incref(value)});
    assert_string_equal(list.lines[0].problem, "`op` must be \"create\" or \"transition\".");
    list.allows_amendments = true;
    operations_add(&list, &(struct item){.value = value});
    assert_null(list.lines[1].problem);
    operations_clear(&list);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(amendments_are_rejected_by_default)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
