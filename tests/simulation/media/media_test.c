/*
 * Goal: the simulated database behaves like RocksDB on a file system. Both return the same data
 * after the same writes. After a crash, neither contains a partial write. Each has the state after
 * the last durable write, or after a later write.
 *
 * Method: several processes, called lives, run one after the other. Each process opens the real
 * database as the previous process left it, and counts the writes that have survived. It repeats
 * these writes in a new simulated database, after which both databases must have the same rows.
 * Then the process does the same random operations on both and compares their output. Finally it
 * closes both, or is killed. Another test crashes only the simulated database, and compares it with
 * a simulated one that never crashes.
 */
#include "support/test.h"

#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/assert.h"
#include "common/hash.h"
#include "common/log.h"
#include "events.h"
#include "media/media.h"
#include "media/media_face.h"
#include "member.h"
#include "story.h"
#include "support/seed.h"

enum {
    LIVES = 5,
    STEPS = 400, /* The number of operations of one process. */
    LIFE_SECONDS_MAX = 120,
};

/* Counters in memory that all processes share. */
struct met {
    _Atomic uint32_t compared, kills, lost, kept;
    /* The last write of the previous process, and its last durable write. */
    _Atomic uint64_t top, durable;
};
static struct met *met;

/* -- Functions that media.c needs -------------------------------------------------------------- */

static uint64_t chance;
static event_fn flush;
static void *flush_context;

uint64_t
chance_below(uint64_t bound)
{
    return seed_below(&chance, bound);
}

int64_t
chance_between(int64_t from, int64_t to)
{
    return from + (int64_t)chance_below((uint64_t)(to - from) + 1);
}

bool
chance_permille(uint32_t permille)
{
    return chance_below(1000) < permille;
}

/* The only simulator event that media.c schedules is the completion of a flush, and only one is
 * pending at a time. */
void
event_plan(int64_t after_us, unsigned owner, event_fn run, void *context)
{
    (void)after_us;
    (void)owner;
    QO_PRE(flush == NULL);
    flush = run;
    flush_context = context;
}

static void
maybe_end_flush(void)
{
    if (flush != NULL && chance_permille(100)) {
        event_fn run = flush;
        flush = NULL;
        run(flush_context);
    }
}

void
story_add(unsigned member, const char *format, ...)
{
    (void)member;
    (void)format;
}

void
member_may_die(unsigned id)
{
    (void)id;
}

bool
member_has_room(unsigned id)
{
    (void)id;
    return true;
}

void
media_care(unsigned id)
{
    (void)id;
}

/* -- Lives ------------------------------------------------------------------------------------- */

/* Checks that both databases have the same rows. */
static void
compare_rows(const struct face_table *table, struct face *one, struct face *media)
{
    struct buf here = {0}, there = {0};
    table->show(one, &here);
    media_face.show(media, &there);
    assert_true(here.size > 0);
    if (!bytes_equal(buf_bytes(&here), buf_bytes(&there))) {
        fail_msg("rows differ after write %llu", (unsigned long long)table->written(one));
    }
    buf_free(&here);
    buf_free(&there);
}

/* Checks that the reopened database `face` has only complete writes, including all that were
 * durable. Repeats these writes in the empty simulated database `fresh`, and compares the two. */
static void
check_found(const struct face_table *table, struct face *face, struct face *fresh)
{
    uint64_t found = table->written(face);
    assert_true(found >= met->durable && found <= met->top);
    met->lost += found < met->top;
    met->kept += found > 0 && found < met->top;
    while (media_face.written(fresh) < found) {
        media_face.write(fresh);
        maybe_end_flush();
    }
    if (found > 0) {
        compare_rows(table, face, fresh);
    }
}

static void
act_on_both(struct face *rocks, struct face *media, uint64_t *prng)
{
    struct buf one = {0}, other = {0};
    for (uint32_t step = 0; step < STEPS; step++) {
        uint64_t seed = seed_next(prng);
        buf_clear(&one);
        buf_clear(&other);
        rocks_face.act(rocks, seed, &one);
        media_face.act(media, seed, &other);
        maybe_end_flush();
        met->compared++;
        met->top = rocks_face.written(rocks);
        met->durable = rocks_face.durable(rocks);
        if (!bytes_equal(buf_bytes(&one), buf_bytes(&other))) {
            fail_msg("step %u: they differ after write %llu", step, (unsigned long long)met->top);
        }
    }
    buf_free(&one);
    buf_free(&other);
}

struct life {
    const char *directory;
    uint64_t seed;
    uint32_t number;
};

static _Noreturn void
live(const struct life *life)
{
    uint64_t prng = life->seed ^ (UINT64_C(0x9e3779b9) * (life->number + 1));
    /* If the process loops forever, SIGALRM ends it, which fails the test. */
    (void)alarm(LIFE_SECONDS_MAX);
    chance = prng;
    struct face *rocks = rocks_face.open(life->directory, life->seed);
    struct face *media = media_face.open(media_directory(1), life->seed);
    check_found(&rocks_face, rocks, media);
    act_on_both(rocks, media, &prng);
    compare_rows(&rocks_face, rocks, media);
    if (seed_below(&prng, 4) != 0) {
        met->kills++;
        (void)raise(SIGKILL);
    }
    rocks_face.close(rocks);
    media_face.close(media);
    met->durable = met->top;
    _exit(0);
}

/* Runs one life in a child process, which must be killed by SIGKILL or exit with status 0. */
static void
live_in_child(const struct life *life)
{
    int status;
    pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        live(life);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    if (WIFSIGNALED(status) ? WTERMSIG(status) != SIGKILL : WEXITSTATUS(status) != 0) {
        fail_msg("life %u, of QO_SEED=%llu, ended with %d", life->number,
                 (unsigned long long)life->seed, status);
    }
}

static uint32_t
runs(void)
{
    const char *scale = getenv("QO_SCALE");
    return scale != NULL && strcmp(scale, "full") == 0 ? 60 : 4;
}

static void
shows_what_rocksdb_shows(void **state)
{
    uint64_t seed = seed_init();
    (void)state;
    met->lost = met->kept = 0;
    for (uint32_t i = 0; i < runs(); i++) {
        char directory[256], command[300];
        const char *base = getenv("TMPDIR");
        (void)snprintf(directory, sizeof directory, "%.200s/quorder-media-XXXXXX",
                       base == NULL ? "/tmp" : base);
        assert_non_null(mkdtemp(directory));
        met->top = met->durable = 0;
        media_set_flushes(10);
        for (uint32_t number = 0; number < LIVES; number++) {
            const struct life life = {directory, seed + i, number};
            live_in_child(&life);
        }
        (void)snprintf(command, sizeof command, "rm -r '%s'", directory);
        assert_int_equal(system(command), 0);
    }
    print_message("%u comparisons; %u kills, after which something was lost %u times and something "
                  "of it kept %u times\n",
                  met->compared, met->kills, met->lost, met->kept);
    assert_true(met->kept > 0);
}

/* -- Crashes of the simulated database --------------------------------------------------------- */

static uint64_t
hash_rows(struct face *face)
{
    struct buf rows = {0};
    media_face.show(face, &rows);
    uint64_t hash = hash_xxh64(buf_bytes(&rows));
    buf_free(&rows);
    return hash;
}

static void
a_crash_leaves_whole_writes(void **state)
{
    uint64_t seed = seed_init(), prng = seed;
    /* `steady` is a database that never crashes. After each of its writes, the hash of all its rows
     * is appended to `hashes`. */
    struct buf out = {0}, hashes = {0};
    (void)state;
    chance = seed;
    media_set_flushes(0);
    struct face *steady = media_face.open(media_directory(3), seed);
    for (uint32_t life = 0; life < LIVES; life++) {
        struct face *face = media_face.open(media_directory(2), seed);
        uint64_t found = media_face.written(face);
        uint64_t hash = hash_rows(face);
        assert_true(found >= met->durable && found <= met->top);
        assert_true(found == 0 || hash == get_le64(hashes.data + 8 * (found - 1)));
        met->lost += found < met->top;
        met->kept += found > 0 && found < met->top;
        media_set_flushes(1 + (uint32_t)chance_below(50));
        for (uint32_t step = 0; step < STEPS; step++) {
            buf_clear(&out);
            media_face.act(face, seed_next(&prng), &out);
            maybe_end_flush();
        }
        met->top = media_face.written(face);
        met->durable = media_face.durable(face);
        media_set_flushes(0);
        while (media_face.written(steady) < met->top) {
            media_face.write(steady);
            buf_put_le64(&hashes, hash_rows(steady));
        }
        media_crash(2);
        flush = NULL;
    }
    buf_free(&out);
    buf_free(&hashes);
    print_message("something was lost in %u crashes and something of it kept in %u\n", met->lost,
                  met->kept);
    assert_true(met->kept > 0);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_crash_leaves_whole_writes),
        /* This test must be last, because a child process in which it fails would also run all
         * later tests. */
        cmocka_unit_test(shows_what_rocksdb_shows),
    };
    log_set_level(LOG_ERROR);
    met = mmap(NULL, sizeof *met, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (met == MAP_FAILED) {
        return 1;
    }
    return cmocka_run_group_tests_name("simulation/media", tests, NULL, NULL);
}
