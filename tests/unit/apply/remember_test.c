/*
 * Goal: a request id is remembered as long as its order exists, over thousands of versions, and
 *     with any size of the cache. It is found by its fingerprint, a short hash that several ids can
 *     share. The newest fingerprints are in the order's record. Older ones are stored in blocks of
 *     32, which are grouped into pages. The oldest have rows of their own
 * (apply/request_ids/request_ids.c). Method: random histories run on a real store and are compared
 * with an array of all versions. They include entries with many commands, repeats, ids reused with
 * other content, versions without ids, and restarts. XXH64 of eight bytes can be inverted, so the
 * test chooses a fingerprint and calculates an id for it. Many ids share a fingerprint, mostly
 * those at the ends of blocks and pages.
 *
 * A build with the deliberate mistake QO_MUTANT_REQUEST_ID_NOT_LOOKED_UP (tests/README.md) must
 * fail this test.
 */
#include "support/test.h"

#include "request_ids/pages.h"
#include "support.h"
#include "support/seed.h"

enum {
    /* The number of versions of the longest history. An order has a fixed number of rows for pages,
     * and this history is long enough to reuse some of them. Two pages that would overwrite earlier
     * ones are never written, because their versions have no request ids. */
    LONG = PAGES_VERSIONS + 5 * PAGE_VERSIONS,
    ORDERS = 3,
    COMMANDS = 400, /* Maximum number of commands in one entry. */
    SHARED = 96,    /* The number of fingerprints that several ids share. */
    REOPEN_IN = 25, /* The store is reopened after one entry in 25. */
    REPEAT_IN = 8,  /* One command in 8 is a repeat. */
    ID_SIZE = 8,
};

/* -- Request ids with a given fingerprint -------------------------------------------------- */

/* Returns x with x * odd == 1 modulo 2^64. The first guess has three correct bits, and each step of
 * Newton's method doubles that number. */
static uint64_t
inverse(uint64_t odd)
{
    uint64_t x = odd;
    for (uint32_t i = 0; i < 5; i++) {
        x *= 2 - odd * x;
    }
    return x;
}

static uint64_t
rotate_right(uint64_t x, uint32_t by)
{
    return x >> by | x << (64 - by);
}

/* Writes the eight bytes whose XXH64 is `hash`, by reversing the steps of that function. */
static void
id_with_hash(uint64_t hash, uint8_t id[ID_SIZE])
{
    static const uint64_t p1 = UINT64_C(0x9e3779b185ebca87), p2 = UINT64_C(0xc2b2ae3d27d4eb4f),
                          p3 = UINT64_C(0x165667b19e3779f9), p4 = UINT64_C(0x85ebca77c2b2ae63),
                          p5 = UINT64_C(0x27d4eb2f165667c5);
    uint64_t x = hash;
    x = (x ^ x >> 32) * inverse(p3);
    x = (x ^ x >> 29 ^ x >> 58) * inverse(p2);
    x = ((x ^ x >> 33) - p4) * inverse(p1);
    x = rotate_right(x, 27) ^ (p5 + ID_SIZE);
    x = rotate_right(x * inverse(p1), 31) * inverse(p2);
    put_le64(id, x);
    assert_true(hash_xxh64(bytes_make(id, ID_SIZE)) == hash);
}

/* -- Histories ----------------------------------------------------------------------------- */

/* A version of an order. */
struct known {
    uint64_t seq;
    uint64_t hash; /* The hash of the request id, or 0 if the version has none. */
};

struct history {
    const char *id;
    uint32_t versions, wanted;
    uint32_t bare_from, bare_to; /* A range of versions without request ids. */
    struct known known[LONG + 1];
};

/* The expected outcome of a command. */
struct expected {
    enum qo_error error;
    bool replayed;
    uint64_t seq, version;
};

struct run {
    struct world world;
    struct arena arena; /* Memory of one entry. */
    uint64_t prng;
    uint64_t seq;
    uint64_t ids; /* Counts the ids. Each id's hash has this count in its upper 32 bits. */
    struct history histories[ORDERS];
    struct operation operations[COMMANDS];
    struct command commands[COMMANDS];
    struct expected expected[COMMANDS];
    uint32_t count;
    uint32_t repeats, reused;
};

/* Reports whether the version is next to the end of a block. */
static bool
at_edge(uint32_t version)
{
    return (version + 1) % QO_FINGERPRINTS_MAX <= 3;
}

static uint64_t
new_hash(struct run *run, uint32_t version)
{
    static const uint32_t shared[] = {
        0, 1, UINT32_MAX}; /* The other shared fingerprints are 1000 and above. */
    uint32_t fingerprint = (uint32_t)seed_next(&run->prng);
    if (seed_below(&run->prng, at_edge(version) ? 8 : 64) == 0) {
        uint32_t choice = (uint32_t)seed_below(&run->prng, SHARED);
        fingerprint = choice < 3 ? shared[choice] : 1000 + choice;
    }
    return ++run->ids << 32 | fingerprint;
}

static void
add_command(struct run *run, const struct history *history, uint32_t version, uint64_t hash,
            bool other, struct expected expected)
{
    char note[32];
    struct operation *operation = &run->operations[run->count];
    (void)snprintf(note, sizeof note, other ? "note=w%u" : "note=v%u", version);
    struct bytes attributes = list_of(&run->arena, note);
    *operation = version == 1
                     ? create_of(history->id, "loop", attributes)
                     : transition_of(history->id, version % 2 == 0 ? "go" : "back", attributes);
    struct command *command = &run->commands[run->count];
    *command = command_of(operation, 1, NULL);
    if (hash != 0) {
        uint8_t *id = arena_alloc(&run->arena, ID_SIZE);
        id_with_hash(hash, id);
        command->request_id = bytes_make(id, ID_SIZE);
    }
    run->expected[run->count++] = expected;
}

static void
add_new(struct run *run, struct history *history)
{
    uint32_t version = ++history->versions;
    bool bare = version >= history->bare_from && version <= history->bare_to;
    uint64_t hash = bare ? 0 : new_hash(run, version);
    history->known[version] = (struct known){++run->seq, hash};
    add_command(run, history, version, hash, false,
                (struct expected){QO_OK, false, run->seq, version});
}

static void
add_repeat(struct run *run, const struct history *history, uint32_t version)
{
    const struct known *known = &history->known[version];
    if (known->hash != 0) {
        bool other = seed_below(&run->prng, 8) == 0;
        add_command(
            run, history, version, known->hash, other,
            (struct expected){other ? QO_REQUEST_ID_REUSED : QO_OK, !other, known->seq, version});
        run->repeats += !other;
        run->reused += other;
    }
}

static void
submit(struct run *run)
{
    struct apply_results results = world_submit(&run->world, run->commands, run->count);
    for (uint32_t i = 0; i < run->count; i++) {
        const struct outcome *got = &results.commands[i].outcomes[0];
        const struct expected *want = &run->expected[i];
        bool same = got->error == want->error;
        if (same && got->error == QO_OK) {
            same = got->receipt.replayed == want->replayed && got->receipt.seq == want->seq &&
                   got->receipt.version == want->version;
        } else if (same) {
            same = got->seq == want->seq;
        }
        if (!same) {
            fail_msg(
                "%.*s, version %u%s: %s, seq %u, wanted %u", BYTES_FORMAT(run->operations[i].id),
                (unsigned)want->version, want->replayed ? " again" : "", error_code(got->error),
                (unsigned)(got->error == QO_OK ? got->receipt.seq : got->seq), (unsigned)want->seq);
        }
    }
    run->count = 0;
    arena_reset(&run->arena);
}

/* Returns a random existing version, often one next to the end of a block. */
static uint32_t
old_version(struct run *run, const struct history *history)
{
    uint32_t version = 1 + (uint32_t)seed_below(&run->prng, history->versions);
    if (seed_below(&run->prng, 2) == 0) {
        version = version / QO_FINGERPRINTS_MAX * QO_FINGERPRINTS_MAX +
                  (uint32_t)seed_below(&run->prng, 2);
        version = version == 0 || version > history->versions ? 1 : version;
    }
    return version;
}

/* Executes all histories completely on a node whose cache has `cache_bytes`. Returns the node's
 * last applied position, which includes its digests. */
static struct applied_point
live(uint64_t seed, uint64_t cache_bytes)
{
    static struct run run;
    run = (struct run){
        .prng = seed,
        .histories = {{.id = "long",
                       .wanted = LONG,
                       .bare_from = PAGES_VERSIONS + 1,
                       .bare_to = PAGES_VERSIONS + 2 * PAGE_VERSIONS + 40},
                      {.id = "middling", .wanted = 2000},
                      {.id = "begins bare", .wanted = 1500, .bare_from = 1, .bare_to = 600}}};
    world_open(&run.world, cache_bytes);
    assert_true(world_define(&run.world, loop_source)->changed);
    for (bool more = true; more;) {
        uint32_t count = 1 + (uint32_t)seed_below(&run.prng, COMMANDS);
        while (run.count < count) {
            /* Prefers the long history, so that all end at about the same time. */
            uint64_t choice = seed_below(&run.prng, 16);
            struct history *history = &run.histories[choice < 2 ? 1 + choice : 0];
            if (history->versions > 0 && seed_below(&run.prng, REPEAT_IN) == 0) {
                add_repeat(&run, history, old_version(&run, history));
            } else if (history->versions < history->wanted) {
                add_new(&run, history);
            } else if (run.histories[0].versions == LONG) {
                break;
            }
        }
        more = run.histories[0].versions < LONG;
        submit(&run);
        if (seed_below(&run.prng, REOPEN_IN) == 0) {
            world_reopen(&run.world);
        }
    }
    world_reopen(&run.world);
    for (uint32_t order = 0; order < ORDERS; order++) {
        struct history *history = &run.histories[order];
        for (uint32_t version = 1; version <= history->versions; version++) {
            if (at_edge(version) || version % 31 == 0) {
                add_repeat(&run, history, version);
            }
            if (run.count == COMMANDS || version == history->versions) {
                submit(&run);
            }
        }
    }
    assert_true(run.repeats > 1000 && run.reused > 100);
    assert_int_equal(store_applied(run.world.store)->seq, run.seq);
    struct applied_point applied = *store_applied(run.world.store);
    arena_free(&run.arena);
    world_close(&run.world);
    return applied;
}

static void
an_id_is_remembered_as_long_as_its_order_exists(void **state)
{
    uint64_t seed = seed_init();
    (void)state;
    struct applied_point kept = live(seed, 0);
    struct applied_point evicted = live(seed, 1); /* Evicts everything after each entry. */
    assert_memory_equal(&kept.digest, &evicted.digest, sizeof kept.digest);
    assert_memory_equal(kept.shards, evicted.shards, sizeof kept.shards);
    assert_int_equal(kept.seq, evicted.seq);
}

/* Many request ids of an order share a fingerprint only if a client chooses them for that purpose.
 * To check such an id, apply reads the events of all earlier ids with this fingerprint, while all
 * other commands wait. So the number of ids with the same fingerprint is limited. */
static void
few_ids_may_share_a_fingerprint(void **state)
{
    static struct run run;
    static struct history history = {.id = "crowded"};
    (void)state;
    run = (struct run){0};
    world_open(&run.world, 0);
    assert_true(world_define(&run.world, loop_source)->changed);
    for (uint32_t version = 1; version <= QO_FINGERPRINT_SHARED_MAX + 1; version++) {
        bool fits = version <= QO_FINGERPRINT_SHARED_MAX;
        uint64_t hash = (uint64_t)version << 32 | 7;
        run.seq += fits;
        history.known[version] = (struct known){run.seq, hash};
        struct expected expected = {fits ? QO_OK : QO_REQUEST_ID_REUSED, false, run.seq, version};
        add_command(&run, &history, version, hash, false, expected);
    }
    for (history.versions = 1; history.versions <= QO_FINGERPRINT_SHARED_MAX; history.versions++) {
        add_repeat(&run, &history, history.versions);
    }
    uint64_t other = UINT64_C(99) << 32 | 8;
    add_command(&run, &history, QO_FINGERPRINT_SHARED_MAX + 1, other, false,
                (struct expected){QO_OK, false, run.seq + 1, QO_FINGERPRINT_SHARED_MAX + 1});
    submit(&run);
    arena_free(&run.arena);
    world_close(&run.world);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(few_ids_may_share_a_fingerprint),
        cmocka_unit_test(an_id_is_remembered_as_long_as_its_order_exists),
    };
    return cmocka_run_group_tests_name("apply/remember", tests, NULL, NULL);
}
