/*
 * Goal: a survivor remembers its latest former clusters, and repeated commands displace none.
 *
 * Method: a real directory.
 */
#include "support/test.h"

#include <stdlib.h>

#include "common/directory.h"
#include "start/formers.h"

static void
keeps_the_latest_clusters(void **state)
{
    char directory[] = "formers-XXXXXX";
    const struct consensus_identity never_ran = {
        .cluster_id = "other", .joined_index = 1, .recovered = true};
    (void)state;
    assert_non_null(mkdtemp(directory));
    assert_int_equal(formers_read(directory).count, 0);
    for (uint64_t origin = 1; origin <= QO_FORMER_CLUSTERS_MAX + 1; origin++) {
        const struct consensus_identity identity = {
            .cluster_id = "orders", .joined_index = 1, .joined_origin = origin};
        assert_true(formers_add(directory, &identity));
        assert_true(formers_add(directory, &identity));
        assert_true(formers_add(directory, &never_ran));
    }
    const struct former_clusters formers = formers_read(directory);
    assert_int_equal(formers.count, QO_FORMER_CLUSTERS_MAX);
    for (uint32_t i = 0; i < formers.count; i++) {
        assert_int_equal(formers.list[i].origin, i + 2);
        assert_string_equal(formers.list[i].cluster_id, "orders");
    }
    assert_true(tree_remove(directory));
}

int
main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(keeps_the_latest_clusters)};
    return cmocka_run_group_tests_name("consensus/formers", tests, NULL, NULL);
}
