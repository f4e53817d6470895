/*
 * Goal: members stay linked while their secret is introduced, replaced or removed, one member after
 * the other. Members without a common secret are never linked. Members are *linked* if they have a
 * connection on which both have passed the handshake (links.h).
 * Method: two real members with different combinations of secrets. Each combination is tested
 * twice, the second time with the ids of the members exchanged, because the member with the lower
 * id decides which connection becomes the link (links.h).
 */
#include "support/test.h"

#include "links_world.h"

static uv_loop_t loop;

struct pair {
    struct member *a, *b;
};

static bool
is_linked(void *context)
{
    const struct pair *pair = context;
    return member_up(pair->a, pair->b->id) && member_up(pair->b, pair->a->id);
}

static bool
is_linked_or_refused(void *context)
{
    enum { DIALS = 5 }; /* Enough to try every secret. */
    struct pair *pair = context;
    struct links_status a, b;
    assert_true(links_status(pair->a->links, pair->b->id, &a));
    assert_true(links_status(pair->b->links, pair->a->id, &b));
    return is_linked(pair) || (a.attempts > DIALS && b.attempts > DIALS);
}

/* The secrets that a member accepts. An empty string stands for members without a secret. If `old`
 * is NULL, only `secret` is accepted. */
struct secrets {
    const char *secret, *old;
};

static struct links_options
options_of(const struct secrets *secrets)
{
    return (struct links_options){
        .secret = secrets->secret[0] != '\0' ? bytes_text(secrets->secret) : BYTES_NONE,
        .has_old_secret = secrets->old != NULL,
        .old_secret =
            secrets->old != NULL && secrets->old[0] != '\0' ? bytes_text(secrets->old) : BYTES_NONE,
    };
}

static void
links_members_with_a_common_secret(void **state)
{
    static const struct {
        struct secrets one, two;
        bool linked;
    } cases[] = {
        {{"new", "old"}, {"old", NULL}, true},  {{"new", "old"}, {"new", "old"}, true},
        {{"new", "old"}, {"new", NULL}, true},  {{"new", ""}, {"", NULL}, true},
        {{"new", ""}, {"new", NULL}, true},     {{"new", ""}, {"new", ""}, true},
        {{"", "old"}, {"old", NULL}, true},     {{"new", NULL}, {"old", NULL}, false},
        {{"new", "old"}, {"", NULL}, false},    {{"new", ""}, {"old", NULL}, false},
        {{"new", "old"}, {"other", ""}, false},
    };
    (void)state;
    for (size_t i = 0; i < 2 * sizeof cases / sizeof cases[0]; i++) {
        static struct member members[2];
        struct pair pair = {&members[i % 2], &members[1 - i % 2]};
        assert_int_equal(uv_loop_init(&loop), 0);
        member_listen(&members[0], &loop, 1, "127.0.0.1", 0);
        member_listen(&members[1], &loop, 2, "127.0.0.1", 0);
        member_start(pair.a, options_of(&cases[i / 2].one));
        member_start(pair.b, options_of(&cases[i / 2].two));
        const struct member *const both[] = {pair.a, pair.b};
        member_meets(pair.a, both, 2);
        member_meets(pair.b, both, 2);
        assert_true(world_run(&loop, is_linked_or_refused, &pair));
        if (is_linked(&pair) != cases[i / 2].linked) {
            fail_msg("case %zu, decider %zu", i / 2, i % 2);
        }
        member_stop(pair.a);
        member_stop(pair.b);
        assert_true(world_close(&loop));
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(links_members_with_a_common_secret)};
    return cmocka_run_group_tests_name("consensus/links/links_secrets", tests, NULL, NULL);
}
