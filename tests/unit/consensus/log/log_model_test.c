/*
 * Goal: after any crashes and flipped bits, the log contains all acknowledged entries and is a
 * prefix of the appended ones, or it reports the damage.
 *
 * Method: seeded runs on a simulated disk with random appends, truncations, snapshots, terms and
 * votes, and with crashes and failures at random operations. The log stores each entry as a record.
 * After each crash, its records are compared with those that were appended. Copies of the disk with
 * one flipped bit are opened too. Finally, each rule that protects the log (enum log_without) is
 * turned off in turn, and the runs must find the fault that it prevents.
 */
#include "support/test.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/bytes.h"
#include "log/log.h"
#include "log_record.h"
#include "log_sim.h"
#include "support/seed.h"

enum {
    RUNS = SEED_ROUNDS(3000),
    RUNS_TO_FIND = 20000, /* Runs within which a missing rule must be detected. */
    LIVES = 4,            /* Starts in one run. */
    STEPS = 60,           /* Operations between two crashes, at most. */
    RECORDS_MAX = LIVES * STEPS * 4,
    MANIFESTS_MAX = LIVES * STEPS,
    DATA_MAX = 9000,
    MANIFEST_MAX = 6000,
    FLIPS = 3,
};

struct appended {
    uint64_t index, term, id;
    uint32_t size;
};

struct published {
    uint64_t index, term, id;
    uint32_t size;
};

struct world {
    uint64_t prng, seed;
    struct sim_disk sim;
    struct log *log;
    unsigned without;
    /* All records that were appended and not lost in a crash. Records are numbered by `sequence`,
     * because the log uses an index again after a truncation. */
    struct appended records[RECORDS_MAX + 1];
    uint64_t count, stored;
    uint64_t sequences[RECORDS_MAX + 2]; /* The sequence of the current entry at each index. */
    uint64_t last, floor;                /* `floor`: truncations stay above this index. */
    struct published manifests[MANIFESTS_MAX + 1];
    unsigned manifests_count, manifests_stored;
    uint64_t term, vote, old_term, old_vote, entry_term;
    /* The log must notice if a record up to `detectable` is missing, because a later write has
     * recorded that this record was durable. If only later records are missing, the log may assume
     * that a crash has interrupted their write. */
    uint64_t detectable;
    uint64_t durable_before; /* The last durable record at the start of the latest write. */
    uint64_t writes, mark;   /* The last values from the log's status. */
    uint64_t ids;
    bool publishing;
    const char *wrong; /* The fault that was found, or NULL. */
    char text[600];
    /* Statistics. */
    unsigned crashes, torn, refused, shortened, harmless, settled, failed, cleaned;
};

struct request {
    struct log_append append;
    struct log_publish publish;
    struct world *world;
    struct log_entry entries[4];
    uint64_t last; /* The sequence of its last entry. */
    uint8_t *data;
    struct request *next;
};

static struct request *all_requests; /* Freed after the next crash. */

static struct request *
new_request(struct world *world)
{
    struct request *request = mem_zalloc(sizeof *request);
    request->world = world;
    request->append.owner = request;
    request->publish.owner = request;
    request->next = all_requests;
    all_requests = request;
    return request;
}

static void
free_requests(void)
{
    while (all_requests != NULL) {
        struct request *next = all_requests->next;
        mem_free(all_requests->data);
        mem_free(all_requests);
        all_requests = next;
    }
}

/* -- Content ----------------------------------------------------------------------------------- */

/* Fills `data` with pseudo-random bytes that `id` determines. For some ids, the bytes include a
 * forged record, as a client could send it. If the real record begins a block, the forged one
 * begins the next block. It is invalid only because its checksum lacks the log's secret seed. */
static void
fill(uint64_t id, uint8_t *data, uint32_t size)
{
    enum { FORGED_AT = LOG_BLOCK - LOG_RECORD_HEADER };
    uint64_t state = id;
    for (uint32_t i = 0; i < size; i += 8) {
        uint64_t word = seed_next(&state);
        memcpy(data + i, &word, size - i < 8 ? size - i : 8);
    }
    if (size >= FORGED_AT + 64 && id % 3 == 0) {
        struct log_record forged = {
            .sequence = 1ull << 41, .durable = 1ull << 40, .index = 1, .term = 1};
        forged.data = bytes_text("forged");
        log_record_encode(0, &forged, data + FORGED_AT);
    }
}

static bool
has_expected_content(struct bytes bytes, uint64_t id, uint32_t size)
{
    static uint8_t want[DATA_MAX];
    fill(id, want, size);
    return bytes_equal(bytes, bytes_make(want, size));
}

/* -- The model --------------------------------------------------------------------------------- */

/* Calculates the log that results from the first `count` records. */
static void
replay(struct world *world, uint64_t count)
{
    world->last = 0;
    for (uint64_t sequence = 1; sequence <= count; sequence++) {
        world->last = world->records[sequence].index;
        world->sequences[world->last] = sequence;
    }
}

static bool
record_failure(struct world *world, const char *what)
{
    world->wrong = what;
    return false;
}

static bool
check_manifest(struct world *world, const struct log_loaded *loaded, unsigned *manifest_out)
{
    unsigned i = world->manifests_count;
    while (i > 0 && world->manifests[i].index != loaded->snapshot_index) {
        i--;
    }
    const struct published *manifest = &world->manifests[i];
    if (i < world->manifests_stored) {
        return record_failure(world, "an older snapshot has returned");
    }
    if (i > 0 && (loaded->snapshot_term != manifest->term ||
                  !has_expected_content(loaded->manifest, manifest->id, manifest->size))) {
        return record_failure(world, "the manifest is not what was published");
    }
    *manifest_out = i;
    return i > 0 || loaded->snapshot_index == 0 || record_failure(world, "an unknown snapshot");
}

/* Compares an opened log with the model. The log must have at least `bound` records. */
static bool
check(struct world *world, const struct log *log, uint64_t bound, uint64_t *count_out,
      unsigned *manifest_out)
{
    const struct log_loaded *loaded = log_loaded(log);
    struct log_status status;
    log_status(log, &status);
    if (status.sequence > world->count) {
        return record_failure(world, "the log has records that were never appended");
    }
    if (status.sequence < bound) {
        return record_failure(world, "acknowledged records are missing");
    }
    if (!check_manifest(world, loaded, manifest_out)) {
        return false;
    }
    replay(world, status.sequence);
    if (loaded->first_index > loaded->snapshot_index + 1) {
        return record_failure(world, "the log begins at another index");
    }
    if (loaded->first_index + loaded->count != world->last + 1) {
        return record_failure(world, "the log ends at another index");
    }
    for (size_t i = 0; i < loaded->count; i++) {
        const struct appended *want = &world->records[world->sequences[loaded->first_index + i]];
        const struct log_entry *entry = &loaded->entries[i];
        if (entry->term != want->term || entry->type != (uint8_t)want->id ||
            !has_expected_content(entry->data, want->id, want->size)) {
            return record_failure(world, "an entry differs");
        }
    }
    bool new_vote = loaded->term == world->term && loaded->vote == world->vote;
    bool old_vote = loaded->term == world->old_term && loaded->vote == world->old_vote;
    *count_out = status.sequence;
    return new_vote || old_vote || record_failure(world, "another term or vote");
}

/* -- Random operations ------------------------------------------------------------------------- */

static void
stored(struct log_append *append)
{
    struct request *request = append->owner;
    struct world *world = request->world;
    if (request->last <= world->stored) {
        world->wrong = "callbacks out of order";
    }
    world->stored = request->last;
}

static void
published(struct log_publish *publish)
{
    struct request *request = publish->owner;
    request->world->publishing = false;
    request->world->manifests_stored = request->world->manifests_count;
}

static uint32_t
some_size(struct world *world)
{
    if (world->seed % 4 == 0) { /* Exactly one block, so that each record starts a new block. */
        return LOG_BLOCK - LOG_RECORD_HEADER;
    }
    switch (seed_below(&world->prng, 3)) {
    case 0:
        return LOG_BLOCK * (1 + (uint32_t)seed_below(&world->prng, 2)) - LOG_RECORD_HEADER;
    case 1:
        return (uint32_t)seed_below(&world->prng, DATA_MAX);
    default:
        return (uint32_t)seed_below(&world->prng, 600);
    }
}

static void
append(struct world *world)
{
    struct request *request = new_request(world);
    size_t count = 1 + seed_below(&world->prng, 3);
    request->data = mem_alloc(sizeof request->entries / sizeof request->entries[0] * DATA_MAX);
    for (size_t i = 0; i < count; i++) {
        struct appended *record = &world->records[++world->count];
        *record = (struct appended){++world->last, world->entry_term, ++world->ids, 0};
        record->size = some_size(world);
        world->sequences[record->index] = world->count;
        uint8_t *data = request->data + i * DATA_MAX;
        fill(record->id, data, record->size);
        request->entries[i] =
            (struct log_entry){record->term, (uint8_t)record->id, bytes_make(data, record->size)};
    }
    request->last = world->count;
    log_append(world->log, &request->append, request->entries, count, stored);
}

static void
truncate_log(struct world *world)
{
    if (world->last > world->floor) {
        world->last = world->floor + seed_below(&world->prng, world->last - world->floor);
        world->entry_term++;
        log_truncate(world->log, world->last + 1);
    }
}

static void
publish(struct world *world)
{
    static uint8_t data[MANIFEST_MAX];
    uint64_t before =
        world->manifests_count == 0 ? 0 : world->manifests[world->manifests_count].index;
    if (world->publishing || world->last <= before) {
        return;
    }
    struct published *manifest = &world->manifests[++world->manifests_count];
    *manifest = (struct published){.id = ++world->ids};
    manifest->size = (uint32_t)seed_below(&world->prng, MANIFEST_MAX);
    manifest->index = before + 1 + seed_below(&world->prng, world->last - before);
    manifest->term = world->records[world->sequences[manifest->index]].term;
    world->publishing = true;
    world->floor = manifest->index;
    fill(manifest->id, data, manifest->size);
    struct request *request = new_request(world);
    uint64_t may_go = manifest->index - seed_below(&world->prng, manifest->index - before);
    log_publish(world->log, &request->publish, manifest->index, manifest->term, may_go,
                bytes_make(data, manifest->size), published);
}

static void
vote(struct world *world)
{
    world->old_term = world->term;
    world->old_vote = world->vote;
    if (world->vote != 0 || seed_below(&world->prng, 2) == 0) {
        world->term++;
        world->vote = 0;
        log_set_term(world->log, world->term);
    } else {
        world->vote = 1 + seed_below(&world->prng, 5);
        log_set_vote(world->log, world->vote);
    }
    if (!world->sim.crashed) { /* The new term or vote is durable. */
        world->old_term = world->term;
        world->old_vote = world->vote;
    }
}

/* Updates `detectable` from the status of the log. */
static void
update_detectable(struct world *world)
{
    struct log_status status;
    log_status(world->log, &status);
    if (status.writes > world->writes) {
        world->writes = status.writes;
        world->detectable =
            world->durable_before > world->detectable ? world->durable_before : world->detectable;
        world->durable_before = status.durable;
    }
    world->mark = status.mark;
}

static void
do_random_action(struct world *world)
{
    uint64_t chance = seed_below(&world->prng, 100);
    if (seed_below(&world->prng, 400) == 0) {
        world->sim.error = EIO;
    }
    if (chance < 25) {
        append(world);
    } else if (chance < 32) {
        truncate_log(world);
    } else if (chance < 36) {
        vote(world);
    } else if (chance < 41) {
        publish(world);
    } else if (chance < 47) {
        log_tick(world->log);
    } else if (chance < 48) {
        log_clean(world->log);
    } else {
        (void)sim_step(&world->sim);
    }
    update_detectable(world);
}

/* -- Crashes and flips ------------------------------------------------------------------------- */

/* A node that stops after a failed operation counts as a crash. */
static void
node_stopped(void *context, enum fatal_reason reason, const char *text)
{
    struct world *world = context;
    (void)reason;
    (void)text;
    world->sim.crashed = true;
    world->failed++;
}

static struct log *
open_log(struct world *world, struct sim_disk *sim, struct log_failure *failure)
{
    struct log_options options = {
        .disk = &sim->table,
        .without = world->without,
        .stop = node_stopped,
        .stop_context = world,
    };
    options.keep_bytes = seed_below(&world->prng, 8) * 5 * LOG_BLOCK;
    return log_open(&options, failure);
}

/* Flips a bit in a byte that is not zero, because most zero bytes are in unused space. */
static void
flip(struct world *world, struct sim_disk *sim)
{
    for (unsigned tries = 0; tries < 1000; tries++) {
        struct sim_file *file = &sim->files[seed_below(&world->prng, SIM_FILES_MAX)];
        uint64_t at = file->exists && file->size > 0 ? seed_below(&world->prng, file->size) : 0;
        if (file->exists && file->size > 0 && file->data[at] != 0) {
            file->data[at] ^= (uint8_t)(1u << seed_below(&world->prng, 8));
            return;
        }
    }
}

/* Opens a copy of the disk with one flipped bit. The log must have all records whose loss it can
 * detect, or report the damage. */
static bool
survives_flip(struct world *world)
{
    struct sim_disk sim;
    struct log_failure failure;
    uint64_t count;
    unsigned manifest;
    uint64_t bound = world->detectable > world->mark ? world->detectable : world->mark;
    sim_clone(&sim, &world->sim, &world->prng);
    flip(world, &sim);
    struct log *log = open_log(world, &sim, &failure);
    bool right = true;
    if (log == NULL) {
        world->refused++;
    } else {
        right = check(world, log, bound, &count, &manifest);
        if (right && count < world->stored) {
            world->shortened++;
        }
        world->harmless++;
        log_free(log);
    }
    sim_free(&sim);
    return right;
}

/* Opens the log after a crash, and compares it with the model. */
static bool
restart(struct world *world)
{
    struct log_failure failure;
    uint64_t count;
    unsigned manifest;
    sim_restart(&world->sim);
    log_free(world->log);
    free_requests();
    for (unsigned i = 0; i < FLIPS; i++) {
        if (!survives_flip(world)) {
            world->log = NULL;
            return false;
        }
    }
    if (seed_below(&world->prng, 4) == 0) { /* Opening may crash too. */
        world->sim.crash_in = (int64_t)seed_below(&world->prng, 4);
        struct log *log = open_log(world, &world->sim, &failure);
        if (log != NULL) {
            log_free(log);
        }
        sim_restart(&world->sim);
    }
    world->log = open_log(world, &world->sim, &failure);
    if (world->log == NULL) {
        (void)snprintf(world->text, sizeof world->text, "refused: %s", failure.text);
        return record_failure(world, world->text);
    }
    if (!check(world, world->log, world->stored, &count, &manifest)) {
        return false;
    }
    world->torn += count < world->count;
    world->count = count;
    world->stored = count;
    world->manifests_count = world->manifests_stored = manifest;
    world->floor = log_loaded(world->log)->snapshot_index;
    world->term = world->old_term = log_loaded(world->log)->term;
    world->vote = world->old_vote = log_loaded(world->log)->vote;
    world->entry_term++;
    world->durable_before = count;
    world->writes = 0;
    world->publishing = false;
    if (seed_below(&world->prng, 2) == 0) {
        log_forget_loaded(world->log);
    }
    return true;
}

/* Completes all operations of the disk. Then every request must have completed, too. */
static bool
settle(struct world *world)
{
    world->sim.crash_in = -1;
    world->sim.error = 0;
    log_tick(world->log);
    while (sim_step(&world->sim)) {
    }
    return world->wrong == NULL &&
           ((world->stored == world->count && !world->publishing) ||
            record_failure(world, "an append or a snapshot never completes"));
}

/* -- Cleaning ---------------------------------------------------------------------------------- */

/* Returns whether a segment on the disk contains the beginning of the record's content. */
static bool
is_on_disk(const struct world *world, const struct appended *record)
{
    uint8_t start[8];
    fill(record->id, start, sizeof start);
    for (uint32_t i = 0; i < SIM_FILES_MAX; i++) {
        const struct sim_file *file = &world->sim.files[i];
        bool segment = file->exists && strncmp(file->name, "segment-", 8) == 0;
        for (uint64_t at = 0; segment && at + sizeof start <= file->size; at++) {
            if (memcmp(file->data + at, start, sizeof start) == 0) {
                return true;
            }
        }
    }
    return false;
}

/* Calls log_clean(). After some more entries and snapshots, the disk must not contain records from
 * before this call. */
static bool
cleaning_removes_old_records(struct world *world)
{
    enum { ROUNDS_MAX = 40, LOOKS = 10 };
    uint64_t before = world->count;
    log_clean(world->log);
    for (unsigned i = 0; i < ROUNDS_MAX && !log_is_clean(world->log); i++) {
        if (world->count + 4 > RECORDS_MAX || world->manifests_count == MANIFESTS_MAX) {
            return true; /* The model's arrays are full, so the check cannot be completed. */
        }
        append(world);
        if (!settle(world)) {
            return false;
        }
        publish(world);
        if (!settle(world)) {
            return false;
        }
    }
    if (!log_is_clean(world->log)) {
        return record_failure(world, "the log does not become clean");
    }
    world->cleaned++;
    for (unsigned i = 0; i < LOOKS && before > 0; i++) {
        const struct appended *record = &world->records[1 + seed_below(&world->prng, before)];
        if (record->size >= 8 && is_on_disk(world, record)) {
            return record_failure(world, "a segment has an old record after log_clean()");
        }
    }
    return true;
}

/* Does one run without the rules in `without`. If `lies` is true, the disk reports writes as
 * durable too early. Returns false if there is a fault, which world->wrong describes. */
static bool
run(struct world *world, uint64_t seed, unsigned without, bool lies)
{
    struct log_failure failure;
    *world = (struct world){.prng = seed, .seed = seed, .without = without};
    world->term = world->old_term = world->entry_term = 1;
    sim_init(&world->sim, &world->prng);
    struct log_shape shape = {
        .salt = seed_next(&world->prng),
        .segment_bytes = (5 + (uint32_t)seed_below(&world->prng, 6)) * LOG_BLOCK,
        .manifest_bytes_max = MANIFEST_MAX,
    };
    bool right = log_create(&world->sim.table, &shape, &failure);
    world->log = right ? open_log(world, &world->sim, &failure) : NULL;
    right = right && world->log != NULL;
    world->sim.lies = lies;
    for (unsigned life = 0; life < LIVES && right; life++) {
        if (life > 0) {
            right = restart(world);
            world->crashes++;
        }
        world->sim.crash_in = (int64_t)seed_below(&world->prng, STEPS);
        for (unsigned step = 0; right && step < STEPS && !world->sim.crashed; step++) {
            do_random_action(world);
            right = world->wrong == NULL;
        }
    }
    right = right && (world->sim.crashed || settle(world));
    right = right && (world->sim.crashed || seed % 16 != 0 || cleaning_removes_old_records(world));
    if (world->log != NULL) {
        world->settled += right && !world->sim.crashed;
        log_free(world->log);
    }
    free_requests();
    sim_free(&world->sim);
    return right;
}

/* -- Tests ------------------------------------------------------------------------------------- */

static void
keeps_acknowledged_entries_over_crashes_and_flips(void **state)
{
    static struct world world;
    uint64_t prng = seed_init();
    unsigned crashes = 0, torn = 0, refused = 0, harmless = 0, shortened = 0, settled = 0;
    unsigned failed = 0, cleaned = 0;
    (void)state;
    for (unsigned i = 0; i < RUNS; i++) {
        uint64_t seed = i == 0 ? prng : seed_next(&prng);
        if (!run(&world, seed, 0, false)) {
            fail_msg("run %u, replay with QO_SEED=%llu: %s", i, (unsigned long long)seed,
                     world.wrong == NULL ? "could not begin" : world.wrong);
        }
        crashes += world.crashes;
        torn += world.torn;
        refused += world.refused;
        harmless += world.harmless;
        shortened += world.shortened;
        settled += world.settled;
        failed += world.failed;
        cleaned += world.cleaned;
    }
    print_message(
        "%u crashes, %u by failed writes, %u torn tails; flips: %u detected, %u harmless, "
        "of these %u removed records that neither a later record nor the mark covers\n",
        crashes, failed, torn, refused, harmless, shortened);
    assert_true(settled > 0 && failed > 0 && torn > 0 && refused > 0 && harmless > shortened);
    assert_true(cleaned > 0);
}

struct rule_case {
    const char *name;
    unsigned without;
    bool lies;
};

static void
detects_each_missing_rule(void **state)
{
    static const struct rule_case cases[] = {
        {"durable", LOG_WITHOUT_DURABLE, false}, {"tearing", LOG_WITHOUT_TEARING, false},
        {"chain", LOG_WITHOUT_CHAIN, false},     {"seed", LOG_WITHOUT_SEED, false},
        {"mark", LOG_WITHOUT_MARK, false},       {"dropping", LOG_WITHOUT_DROPPING, false},
        {"copy", LOG_WITHOUT_COPY, false},       {"acknowledged before it is durable", 0, true},
    };
    static struct world world;
    uint64_t prng = seed_init();
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        unsigned runs = 0;
        bool found = false;
        while (!found && runs < RUNS_TO_FIND) {
            found = !run(&world, seed_next(&prng), cases[i].without, cases[i].lies);
            runs++;
        }
        if (!found) {
            fail_msg("%s: not found in %u runs", cases[i].name, runs);
        }
        print_message("%-20s found in run %4u: %.120s\n", cases[i].name, runs, world.wrong);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(keeps_acknowledged_entries_over_crashes_and_flips),
        cmocka_unit_test(detects_each_missing_rule),
    };
    return cmocka_run_group_tests_name("consensus/log/log_model", tests, NULL, NULL);
}
