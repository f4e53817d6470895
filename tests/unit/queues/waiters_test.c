/*
 * Goal: the work of a search follows the orders and their changes, not the number of waiting takes,
 *     and each take that stays in the search still gets its orders.
 * Method: scenarios that compare the work for few and for many kitchens; then random orders, edits
 *     and takes, whose candidates are compared with indexes_match() on all orders.
 */
#include "support/test.h"

#include "bounds.h"
#include "common/level.h"
#include "queues/search.h"
#include "support/seed.h"
#include "unit/apply/support.h"

#define FOOD(version, kitchen, indexed, more)                                                      \
    "machine: food\nversion: " version "\ninitial: OPEN\n" more "attributes:\n"                    \
    "  after: {type: integer}\n  country: {type: string}\n  hot: {type: boolean}\n"                \
    "  " kitchen ": {type: string, indexed: " indexed "}\n  size: {type: integer}\n"               \
    "  tags: {type: list, indexed: true}\n  weight: {type: number}\n"                              \
    "resources: {oven: country}\n"                                                                 \
    "states: {OPEN: {}, BAKING: {holds: [oven]}, DONE: {final: true}}\n"                           \
    "events:\n"                                                                                    \
    "  cook: {from: OPEN, to: DONE}\n  timed: {from: OPEN, to: DONE, when: now >= after}\n"        \
    "  bake: {from: OPEN, to: BAKING}\n  serve: {from: BAKING, to: DONE}\n"                        \
    "  bill: {from: OPEN, to: DONE, then: [{order: country, event: pay, with: {size: size}}]}\n"   \
    "  edit: {from: OPEN, accepts: [country, hot, " kitchen ", size, tags, weight]}\n"

static const char *const versions[] = {
    FOOD("1", "kitchen", "false", ""), FOOD("2", "kitchen", "loose", ""),
    FOOD("3", "place", "loose", "migrate: {attributes: {kitchen: place}}\n")};

static const char *const account_source =
    "machine: account\nversion: 1\ninitial: OPEN\nattributes: {size: {type: integer}}\n"
    "states: {OPEN: {}, CLOSED: {final: true}}\n"
    "events:\n"
    "  pay: {from: OPEN, requires: [size], when: size < 5}\n  close: {from: OPEN, to: CLOSED}\n";

enum { KITCHENS = 1000, BACKLOG = 8 * SLICE_ROWS, EDITS = 100, SLICES_MAX = 4000 };

struct market {
    struct world world;
    struct search *search;
    struct arena arena;
    uint16_t state;
    struct seeker seekers[KITCHENS], *listed[KITCHENS];
    uint32_t new_count; /* The takes in `listed` that have not joined the search yet. */
    uint64_t arrivals, work, reports;
    int64_t now_us;
    struct slice slice;
};

static struct market *
market_open(void)
{
    struct market *m = mem_zalloc(sizeof *m);
    world_open(&m->world, 0);
    (void)world_outcome(&m->world, &(struct command){.kind = COMMAND_LEVEL, .level = LEVEL_10});
    assert_true(world_define(&m->world, versions[0])->changed);
    m->state = (uint16_t)registry_state_number(store_registry(m->world.store), REGISTRY_PUBLISHED,
                                               0, bytes_text("OPEN"));
    m->search = search_open(0, m->state);
    return m;
}

static void
market_close(struct market *m)
{
    for (int i = 0; i < KITCHENS; i++) {
        search_withdraw(m->search, &m->seekers[i], m->now_us);
        buf_free(&m->seekers[i].candidates);
        buf_free(&m->seekers[i].items);
    }
    search_close(m->search);
    arena_free(&m->arena);
    world_close(&m->world);
    mem_free(m);
}

static const char *
numbered(struct market *m, const char *prefix, uint64_t number)
{
    enum { SIZE = 64 };
    char *text = arena_alloc(&m->arena, SIZE);
    (void)snprintf(text, SIZE, "%s%llu", prefix, (unsigned long long)number);
    return text;
}

/* Replaces the take with this number. */
static struct seeker *
start_take(struct market *m, uint64_t number, const char *event, struct bytes match)
{
    struct seeker *seeker = &m->seekers[number];
    search_withdraw(m->search, seeker, m->now_us);
    seeker->query.take = (struct take){.machine = bytes_text("food"),
                                       .state = bytes_text("OPEN"),
                                       .event = bytes_text(event),
                                       .match = match,
                                       .limit = 1};
    seeker->query.state = m->state;
    seeker->query.key = take_query_key(&seeker->query, store_registry(m->world.store));
    seeker->may_stay = true;
    seeker->arrival = ++m->arrivals;
    m->listed[m->new_count++] = seeker;
    return seeker;
}

static struct seeker *
start_kitchen(struct market *m, uint32_t number)
{
    return start_take(m, number, "cook",
                      list_of(&m->arena, numbered(m, "country=de kitchen=k", number)));
}

static void
run_slice(struct market *m)
{
    m->slice = (struct slice){.seekers = m->listed,
                              .seekers_count = m->new_count,
                              .now = m->world.time,
                              .now_us = m->now_us += 1000,
                              .bytes_max = SIZE_MAX,
                              .orders = BACKLOG};
    struct store_view *view = store_view_begin(m->world.store);
    search_run(m->search, view, &m->slice);
    store_view_end(view);
    m->new_count = 0;
    m->work += m->slice.work;
    m->reports += m->slice.seekers_count;
}

/* Returns the work. */
static uint64_t
finish_search(struct market *m)
{
    m->work = m->reports = 0;
    for (int slices = 0; slices == 0 || m->slice.is_unfinished; slices++) {
        assert_true(slices < SLICES_MAX);
        run_slice(m);
    }
    return m->work;
}

static void
create(struct market *m, const char *id, const char *attributes)
{
    assert_applied(world_create(&m->world, id, "food", attributes, NULL));
}

static void
create_backlog(struct market *m)
{
    for (uint32_t i = 0; i < BACKLOG; i++) {
        create(m, numbered(m, "b", i), "country=de kitchen=closed");
    }
}

/* Checks the first candidate, and removes it from the queue. */
static void
cook(struct market *m, const struct seeker *seeker, const char *id)
{
    assert_int_equal(seeker->result, SEARCH_FOUND);
    assert_false(seeker_stays(seeker));
    const struct candidate *candidate = seeker_candidate(seeker, 0);
    assert_true(bytes_equal(bytes_make(candidate->id, candidate->id_size), bytes_text(id)));
    assert_applied(world_send(&m->world, id, "cook", "", NULL));
}

/* -- Scenarios --------------------------------------------------------------------------------- */

struct costs {
    uint64_t first_search, job, edits, new_version;
};

static struct costs
measure_costs(uint32_t kitchens)
{
    struct market *m = market_open();
    struct costs costs;
    create_backlog(m);
    for (uint32_t i = 0; i < kitchens; i++) {
        (void)start_kitchen(m, i);
    }
    costs.first_search = finish_search(m);
    assert_int_equal(m->reports, kitchens);
    assert_int_equal(finish_search(m), 0);

    create(m, "job", "country=de kitchen=k1");
    costs.job = finish_search(m);
    assert_int_equal(m->reports, 1);
    cook(m, &m->seekers[1], "job");

    for (uint64_t i = 0; i < EDITS; i++) {
        assert_applied(world_send(&m->world, numbered(m, "b", i * (BACKLOG / EDITS)), "edit",
                                  i == 0 ? "kitchen=k2" : "size=1", NULL));
    }
    costs.edits = finish_search(m);
    cook(m, &m->seekers[2], "b0");

    create(m, "loose", "country=de kitchen=K-3");
    (void)finish_search(m);
    assert_int_equal(m->reports, 0);
    assert_true(world_define(&m->world, versions[1])->changed);
    costs.new_version = finish_search(m);
    cook(m, &m->seekers[3], "loose");
    market_close(m);
    return costs;
}

static void
work_does_not_grow_with_the_kitchens(void **state)
{
    (void)state;
    const struct costs few = measure_costs(4), many = measure_costs(KITCHENS);
    assert_in_range(many.first_search, BACKLOG * WORK_OF_READ, few.first_search * 5 / 4);
    assert_in_range(many.new_version, BACKLOG * WORK_OF_READ, few.new_version * 5 / 4);
    assert_in_range(many.job, 1, few.job * 5 / 4);
    assert_in_range(many.edits, 1, 2 * EDITS * WORK_OF_READ);
}

static void
newcomers_share_a_scan_and_delay_no_job(void **state)
{
    (void)state;
    enum { NEWCOMERS = 200 };
    struct market *m = market_open();
    create_backlog(m);
    (void)start_kitchen(m, 0);
    uint64_t scan = finish_search(m);
    for (uint32_t i = 1; i <= NEWCOMERS; i++) {
        start_kitchen(m, i)->needs_proof = true;
        create(m, numbered(m, "job", i), "country=de kitchen=k0");
        run_slice(m);
        cook(m, &m->seekers[0], numbered(m, "job", i));
        (void)start_kitchen(m, 0);
    }
    assert_int_equal(m->seekers[1].result, SEARCH_NONE);
    assert_in_range(finish_search(m), 1, 2 * scan);
    for (uint32_t i = 1; i <= NEWCOMERS; i++) {
        assert_int_equal(m->seekers[i].result, SEARCH_NONE);
        assert_false(seeker_stays(&m->seekers[i]));
    }
    market_close(m);
}

static void
a_burst_reaches_every_kitchen(void **state)
{
    (void)state;
    struct market *m = market_open();
    for (uint32_t i = 0; i < KITCHENS; i++) {
        (void)start_kitchen(m, i);
    }
    (void)finish_search(m);
    for (uint32_t i = 0; i < KITCHENS; i++) {
        create(m, numbered(m, "job", i), numbered(m, "country=de kitchen=k", i));
    }
    (void)finish_search(m);
    for (uint32_t i = 0; i < KITCHENS; i++) {
        cook(m, &m->seekers[i], numbered(m, "job", i));
    }
    market_close(m);
}

/* Each change of the account returns all refused orders to all kitchens. */
static void
a_busy_shared_account_starves_no_kitchen(void **state)
{
    (void)state;
    enum { BUSY = 256, SAMPLE_STEP = 7 };
    struct market *m = market_open();
    assert_true(world_define(&m->world, account_source)->changed);
    assert_applied(world_create(&m->world, "de", "account", "", NULL));
    for (uint32_t i = 0; i < BACKLOG; i++) {
        create(m, numbered(m, "b", i), numbered(m, "country=de size=", 10 + i % BUSY));
    }
    for (uint32_t i = 0; i < BUSY; i++) {
        (void)start_take(m, i, "bill", list_of(&m->arena, numbered(m, "size=", 10 + i)));
    }
    (void)finish_search(m);
    for (uint32_t i = 0; i < BUSY; i += SAMPLE_STEP) {
        create(m, numbered(m, "job", i), numbered(m, "size=", 10 + i));
        for (int slices = 0; seeker_stays(&m->seekers[i]); slices++) {
            assert_true(slices < 32);
            assert_applied(world_send(&m->world, "de", "pay", "size=1", NULL));
            run_slice(m);
        }
        cook(m, &m->seekers[i], numbered(m, "job", i));
        (void)start_take(m, i, "bill", m->seekers[i].query.take.match);
    }
    market_close(m);
}

static void
the_longest_wait_ends_first(void **state)
{
    (void)state;
    static const char *const matches[] = {"kitchen=k", "", "size=1", "kitchen=k", ""};
    enum { COUNT = sizeof matches / sizeof matches[0] };
    struct market *m = market_open();
    for (uint32_t i = 0; i < COUNT; i++) {
        (void)start_take(m, i, "cook", list_of(&m->arena, matches[i]));
        (void)finish_search(m);
    }
    for (uint32_t i = 0; i < COUNT; i++) {
        create(m, numbered(m, "job", i), "kitchen=k size=1");
        (void)finish_search(m);
        assert_int_equal(m->reports, 1);
        cook(m, &m->seekers[i], numbered(m, "job", i));
    }
    market_close(m);
}

/* A free oven wakes all kitchens, and each always has another order. */
static void
a_shared_resource_goes_to_the_oldest_order(void **state)
{
    (void)state;
    enum { COUNT = 72 };
    struct market *m = market_open();
    for (uint32_t i = 0; i < 3 * COUNT; i++) {
        create(m, numbered(m, "job", i), numbered(m, "country=de kitchen=k", i % COUNT));
    }
    for (uint32_t i = 0; i < COUNT; i++) {
        (void)start_take(m, i, "bake", list_of(&m->arena, numbered(m, "kitchen=k", i)));
    }
    for (uint32_t i = 0; i < 2 * COUNT; i++) {
        const struct seeker *seeker = &m->seekers[i % COUNT];
        run_slice(m);
        assert_int_equal(seeker->result, SEARCH_FOUND);
        assert_applied(world_send(&m->world, numbered(m, "job", i), "bake", "", NULL));
        (void)start_take(m, i % COUNT, "bake", seeker->query.take.match);
        (void)finish_search(m);
        assert_applied(world_send(&m->world, numbered(m, "job", i), "serve", "", NULL));
    }
    market_close(m);
}

static void
create_bill(struct market *m, const char *id, uint32_t kitchen, uint32_t size)
{
    char attributes[64];
    (void)snprintf(attributes, sizeof attributes, "country=de kitchen=k%u size=%u", kitchen, size);
    create(m, id, attributes);
}

static void
create_empty_account(struct market *m)
{
    static const char *const source =
        "machine: account\nversion: 1\ninitial: OPEN\n"
        "attributes: {size: {type: integer}, balance: {type: integer}}\n"
        "states: {OPEN: {}, CLOSED: {final: true}}\nevents:\n"
        "  pay: {from: OPEN, requires: [size], when: size <= balance, set: {balance: 0}}\n"
        "  fund: {from: OPEN, set: {balance: 1}}\n  close: {from: OPEN, to: CLOSED}\n";
    assert_true(world_define(&m->world, source)->changed);
    assert_applied(world_create(&m->world, "de", "account", "balance=0", NULL));
}

/* The oldest orders of all kitchens but one are too large for the account. */
static void
an_unfunded_order_gives_its_kitchen_no_priority(void **state)
{
    (void)state;
    enum { LAST = 64 };
    struct market *m = market_open();
    create_empty_account(m);
    for (uint32_t i = 0; i < LAST; i++) {
        create_bill(m, numbered(m, "large", i), i, 9);
    }
    for (uint32_t i = 0; i <= LAST; i++) {
        create_bill(m, numbered(m, "small", i), LAST - i, 1);
        (void)start_take(m, i, "bill", list_of(&m->arena, numbered(m, "kitchen=k", i)));
    }
    (void)finish_search(m);
    assert_applied(world_send(&m->world, "de", "fund", "", NULL));
    run_slice(m);
    for (uint32_t i = 0; i <= LAST; i++) {
        assert_int_equal(m->seekers[i].result == SEARCH_FOUND, i == LAST);
    }
    market_close(m);
}

static void
scarce_funds_go_to_the_oldest_order_of_many_kitchens(void **state)
{
    (void)state;
    struct market *m = market_open();
    create_empty_account(m);
    for (uint32_t i = 0; i < KITCHENS; i++) {
        create_bill(m, numbered(m, "bill", i), i, 1);
        (void)start_take(m, KITCHENS - 1 - i, "bill",
                         list_of(&m->arena, numbered(m, "kitchen=k", KITCHENS - 1 - i)));
    }
    (void)finish_search(m);
    for (uint32_t i = 0; i < 10; i++) {
        assert_applied(world_send(&m->world, "de", "fund", "", NULL));
        run_slice(m);
        assert_int_equal(m->slice.seekers_count, 1);
        assert_int_equal(m->seekers[i].result, SEARCH_FOUND);
        assert_applied(world_send(&m->world, numbered(m, "bill", i), "bill", "", NULL));
        run_slice(m); /* The next funds arrive before the search has finished. */
    }
    market_close(m);
}

/* Returns the work until a new search has found the job behind the account's backlog. */
static uint64_t
measure_search(bool is_account_busy)
{
    struct market *m = market_open();
    uint32_t slices = 0;
    assert_true(world_define(&m->world, account_source)->changed);
    assert_applied(world_create(&m->world, "de", "account", "", NULL));
    for (uint32_t i = 0; i < 2 * BACKLOG; i++) {
        create_bill(m, numbered(m, "large", i), 1 + i % (KITCHENS - 1), 9);
    }
    create_bill(m, "job", 0, 1);
    for (uint32_t i = 1; i < KITCHENS; i++) {
        (void)start_take(m, i, "bill", list_of(&m->arena, numbered(m, "kitchen=k", i)));
    }
    for (const struct seeker *other = start_kitchen(m, 0); other->result != SEARCH_FOUND;) {
        assert_true(++slices < SLICES_MAX);
        if (is_account_busy) {
            assert_applied(world_send(&m->world, "de", "pay", "size=1", NULL));
        }
        run_slice(m);
    }
    uint64_t work = m->work;
    market_close(m);
    return work;
}

static void
a_busy_blocker_does_not_stall_a_new_search(void **state)
{
    (void)state;
    assert_in_range(measure_search(true), 1, measure_search(false) * 3 / 2);
}

/* The account changes before each slice, and blocks more orders than a slice examines. */
static void
a_busy_blocker_starves_no_other_kitchen(void **state)
{
    (void)state;
    struct market *m = market_open();
    assert_true(world_define(&m->world, account_source)->changed);
    assert_applied(world_create(&m->world, "de", "account", "", NULL));
    const struct seeker *other = start_kitchen(m, 0);
    for (uint32_t i = 1; i < KITCHENS; i++) {
        create_bill(m, numbered(m, "large", i), i, 9);
        (void)start_take(m, i, "bill", list_of(&m->arena, numbered(m, "kitchen=k", i)));
    }
    (void)finish_search(m);
    create_bill(m, "job", 0, 1);
    for (uint32_t i = 0; i < 2 && other->result != SEARCH_FOUND; i++) {
        assert_applied(world_send(&m->world, "de", "pay", "size=1", NULL));
        run_slice(m);
    }
    cook(m, other, "job");
    market_close(m);
}

/* The takes accept the same orders, but each has its own filter. */
static void
many_kinds_of_takes_are_served_in_turn(void **state)
{
    (void)state;
    enum { COUNT = 72 };
    struct market *m = market_open();
    for (uint32_t i = 0; i < COUNT; i++) {
        m->seekers[i].query.retry_ms[0] = i;
        m->seekers[i].query.retries_count = 1;
        (void)start_take(m, i, "cook", list_of(&m->arena, "kitchen=k"));
    }
    for (uint32_t i = 0; i < COUNT; i++) {
        (void)finish_search(m);
        create(m, numbered(m, "job", i), "kitchen=k");
        run_slice(m);
        cook(m, &m->seekers[i], numbered(m, "job", i));
        (void)start_take(m, i, "cook", m->seekers[i].query.take.match);
    }
    market_close(m);
}

/* Each take has the same `match`, but its own filter, as if it brought its own tote. */
static void
a_new_kind_does_not_visit_the_finished_ones(void **state)
{
    (void)state;
    enum { WAITING = SLICE_ROWS / 2 };
    struct market *m = market_open();
    uint64_t first_work = 0;
    for (uint32_t i = 0; i < WAITING + KITCHENS; i++) {
        create(m, numbered(m, "job", i), "kitchen=k");
        if (i >= WAITING) {
            m->seekers[0].query.retry_ms[0] = i;
            m->seekers[0].query.retries_count = 1;
            (void)start_take(m, 0, "cook", list_of(&m->arena, "kitchen=k"));
            (void)finish_search(m);
            first_work = i == WAITING ? m->work : first_work;
            cook(m, &m->seekers[0], numbered(m, "job", i - WAITING));
        }
    }
    assert_in_range(m->work, 1, first_work * 5 / 4);
    market_close(m);
}

/* The kitchens keep rechecking their own orders, and a take without `match` must pass them all. */
static void
a_busy_blocker_starves_no_long_scan(void **state)
{
    (void)state;
    enum { BUSY = 256 };
    struct market *m = market_open();
    assert_true(world_define(&m->world, account_source)->changed);
    assert_applied(world_create(&m->world, "de", "account", "", NULL));
    for (uint32_t i = 0; i < 2 * BACKLOG; i++) {
        create_bill(m, numbered(m, "large", i), i % BUSY, 9);
    }
    for (uint32_t i = 0; i < BUSY; i++) {
        (void)start_take(m, i, "bill", list_of(&m->arena, numbered(m, "kitchen=k", i)));
    }
    (void)finish_search(m);
    create(m, "job", "kitchen=closed");
    const struct seeker *scanner = start_take(m, BUSY, "bill", list_of(&m->arena, ""));
    for (int slices = 0; scanner->result != SEARCH_FOUND; slices++) {
        assert_true(slices < 8 * 2 * BACKLOG / SLICE_ROWS);
        assert_applied(world_send(&m->world, "de", "pay", "size=1", NULL));
        run_slice(m);
    }
    cook(m, scanner, "job");
    market_close(m);
}

/* The account changes less often than slices run, and each time returns the kitchens' backlogs. */
static void
a_kitchen_gets_past_its_own_returning_orders(void **state)
{
    (void)state;
    enum { BUSY = 16, BLOCKED = SLICE_ROWS / 4 };
    struct market *m = market_open();
    assert_true(world_define(&m->world, account_source)->changed);
    assert_applied(world_create(&m->world, "de", "account", "", NULL));
    for (uint32_t i = 0; i < BUSY * BLOCKED; i++) {
        create_bill(m, numbered(m, "large", i), i % BUSY, 9);
    }
    for (uint32_t i = 0; i < BUSY; i++) {
        (void)start_take(m, i, "bill", list_of(&m->arena, numbered(m, "kitchen=k", i)));
    }
    (void)finish_search(m);
    create(m, "job", "kitchen=k7");
    for (int slices = 0; seeker_stays(&m->seekers[7]); slices++) {
        assert_true(slices < 4 * BUSY);
        if (slices % 2 == 0) {
            assert_applied(world_send(&m->world, "de", "pay", "size=1", NULL));
        }
        run_slice(m);
    }
    cook(m, &m->seekers[7], "job");
    market_close(m);
}

static void
a_take_is_filled_from_behind_a_backlog(void **state)
{
    (void)state;
    struct market *m = market_open();
    create(m, "first", "country=de kitchen=k0");
    create_backlog(m);
    create(m, "last", "country=de kitchen=k0");
    start_kitchen(m, 0)->query.take.limit = 3;
    run_slice(m);
    assert_int_equal(seeker_count(&m->seekers[0]), 2);
    market_close(m);
}

static void
time_wakes_a_sleeping_take(void **state)
{
    (void)state;
    struct market *m = market_open();
    int64_t after = m->world.time + POLL_INTERVAL_US;
    create(m, "late", numbered(m, "after=", (uint64_t)after));
    assert_applied(world_send(&m->world, "late", "edit", "kitchen=k", NULL));
    struct seeker *seeker = start_take(m, 0, "timed", list_of(&m->arena, "kitchen=k"));
    (void)finish_search(m);
    assert_int_equal(finish_search(m), 0);
    assert_in_range(m->slice.due_us, m->now_us, m->now_us + POLL_INTERVAL_US);
    m->now_us = m->slice.due_us;
    m->world.time = after;
    (void)finish_search(m);
    cook(m, seeker, "late");
    market_close(m);
}

/* -- Against indexes_match() ------------------------------------------------------------------- */

enum { RANDOM_TAKES = 12, STEPS_PER_VERSION = 500 };

/* Returns a list in which each attribute is present with a chance of one in `rarity`. */
static struct bytes
random_values(struct market *m, uint64_t *prng, const char *kitchen, uint64_t rarity, bool is_match)
{
    static const char *const spellings[] = {"k1", "K-1", "k2", "(K2)"};
    static const char *const lists[] = {"\x90", "\x91\xa1x", "\x92\xa1x\xa1y", "\x92\xa1X\x01"};
    const char *const names[] = {"hot", kitchen, "size", "tags", "weight"};
    struct buf buf = {0};
    struct attributes_builder list = attributes_build(&buf);
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        uint64_t n = seed_below(prng, 4);
        const char *const words[] = {"true", spellings[n], n % 2 ? "1" : "2", n % 2 ? "x" : "y",
                                     n % 2 ? "1.5" : "2.0"};
        enum value_type type;
        uint8_t value[64];
        struct bytes encoded = bytes_make(value, encode_value(words[i], &type, value));
        if (strcmp(names[i], "tags") == 0 && (!is_match || seed_below(prng, 2) == 0)) {
            type = VALUE_LIST;
            encoded = bytes_text(lists[n]);
        }
        if (seed_below(prng, rarity) == 0) {
            attributes_append(&list, bytes_text(names[i]), type, encoded);
        }
    }
    struct bytes copy = arena_copy(&m->arena, attributes_built(&list));
    buf_free(&buf);
    return copy;
}

/* Returns the id of the oldest waiting order that the take matches, or NULL. */
static const char *
find_oldest(struct market *m, const struct seeker *seeker)
{
    const struct machine_indexes *indexes =
        registry_indexes(store_registry(m->world.store), REGISTRY_PUBLISHED, 0);
    struct store_view *view = store_view_begin(m->world.store);
    struct store_list *list = store_list_begin(view, 0, m->state, 0);
    struct order_record record;
    struct bytes id, encoded;
    const char *found = NULL;
    while (found == NULL && store_list_next(list, &id, &encoded)) {
        assert_true(order_record_decode(encoded, &record));
        if (indexes_match(indexes, QO_DEFINITIONS_MAX, record.attributes,
                          seeker->query.take.match)) {
            found = memcpy(arena_zalloc(&m->arena, id.size + 1), id.data, id.size);
        }
    }
    store_list_end(list);
    store_view_end(view);
    return found;
}

/* Runs a slice, and cooks its candidates, oldest first. Returns their number. */
static uint32_t
check_slice(struct market *m)
{
    uint32_t served = 0;
    run_slice(m);
    assert_false(m->slice.is_unfinished);
    for (uint64_t position = 1; position <= store_applied(m->world.store)->seq; position++) {
        for (uint32_t i = 0; i < m->slice.seekers_count; i++) {
            const struct seeker *seeker = m->listed[i];
            if (seeker_count(seeker) > 0 && seeker_candidate(seeker, 0)->position == position) {
                const char *id = find_oldest(m, seeker);
                QO_ASSERT(id != NULL);
                cook(m, seeker, id);
                served++;
            }
        }
    }
    for (uint32_t i = 0; i < RANDOM_TAKES; i++) {
        assert_true(!seeker_stays(&m->seekers[i]) || find_oldest(m, &m->seekers[i]) == NULL);
    }
    return served;
}

static void
the_lookup_misses_no_match(void **state)
{
    (void)state;
    struct market *m = market_open();
    uint64_t prng = seed_init(), orders = 0, served = 0;
    for (uint32_t step = 0; step < 3 * STEPS_PER_VERSION; step++) {
        uint32_t version = step / STEPS_PER_VERSION;
        uint64_t kind = seed_below(&prng, 8), number = seed_below(&prng, RANDOM_TAKES);
        const char *kitchen = version == 2 && seed_below(&prng, 3) > 0 ? "place" : "kitchen";
        if (version > 0 && step % STEPS_PER_VERSION == 0) {
            assert_true(world_define(&m->world, versions[version])->changed);
        } else if (kind < 2) {
            (void)start_take(m, number, "cook", random_values(m, &prng, kitchen, 3, true));
        } else if (kind == 2) {
            search_withdraw(m->search, &m->seekers[number], m->now_us);
        } else {
            /* The command is refused if the order has ended, or does not know the name. */
            bool is_new = kind == 3 || orders < RANDOM_TAKES;
            struct operation operation =
                create_of(numbered(m, "o", is_new ? ++orders : orders - number), "food",
                          random_values(m, &prng, kitchen, 2, false));
            if (!is_new) {
                operation.kind = OPERATION_TRANSITION;
                operation.machine = BYTES_NONE;
                operation.event = bytes_text("edit");
            }
            const struct command command = command_of(&operation, 1, NULL);
            (void)world_outcome(&m->world, &command);
        }
        served += check_slice(m);
    }
    assert_true(served > 100);
    market_close(m);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(work_does_not_grow_with_the_kitchens),
        cmocka_unit_test(newcomers_share_a_scan_and_delay_no_job),
        cmocka_unit_test(a_burst_reaches_every_kitchen),
        cmocka_unit_test(a_busy_shared_account_starves_no_kitchen),
        cmocka_unit_test(the_longest_wait_ends_first),
        cmocka_unit_test(a_shared_resource_goes_to_the_oldest_order),
        cmocka_unit_test(an_unfunded_order_gives_its_kitchen_no_priority),
        cmocka_unit_test(scarce_funds_go_to_the_oldest_order_of_many_kitchens),
        cmocka_unit_test(a_busy_blocker_does_not_stall_a_new_search),
        cmocka_unit_test(a_busy_blocker_starves_no_other_kitchen),
        cmocka_unit_test(many_kinds_of_takes_are_served_in_turn),
        cmocka_unit_test(a_new_kind_does_not_visit_the_finished_ones),
        cmocka_unit_test(a_busy_blocker_starves_no_long_scan),
        cmocka_unit_test(a_kitchen_gets_past_its_own_returning_orders),
        cmocka_unit_test(a_take_is_filled_from_behind_a_backlog),
        cmocka_unit_test(time_wakes_a_sleeping_take),
        cmocka_unit_test(the_lookup_misses_no_match),
    };
    return cmocka_run_group_tests_name("queues/waiters", tests, NULL, NULL);
}
