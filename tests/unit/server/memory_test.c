/*
 * Goal: the default size of the cache depends on how much memory the process may use.
 * Method: compare the process's limit with the physical memory, and the cache size with that limit.
 */
#include "support/test.h"

#include <unistd.h>

#include "common/limits.h"
#include "process/memory.h"

static void
the_limit_is_at_most_the_physical_memory(void **state)
{
    uint64_t physical = (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE);
    (void)state;
    assert_in_range(memory_limit(), 1, physical);
}

static void
the_cache_is_a_share_but_never_tiny(void **state)
{
    uint64_t cache = memory_default_cache(), share = memory_limit() / QO_CACHE_MEMORY_SHARE;
    (void)state;
    assert_int_equal(cache, share > QO_CACHE_BYTES_MIN ? share : QO_CACHE_BYTES_MIN);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_limit_is_at_most_the_physical_memory),
        cmocka_unit_test(the_cache_is_a_share_but_never_tiny),
    };
    return cmocka_run_group_tests_name("server/memory", tests, NULL, NULL);
}
