/*
 * Goal: a member that installs a fetched state keeps its vote, loses no entry that it has
 * acknowledged, and continues after a crash. A fetched state is a copy of another member's store,
 * which a member needs if it cannot catch up from the log.
 *
 * Method: the steps of an installation over simulated disks, with a crash after each step.
 */
#include "support/test.h"

#include <setjmp.h>
#include <string.h>

#include "log_sim.h"
#include "start/install_steps.h"

enum { STATE_INDEX = 10, STATE_TERM = 4, SEGMENT_BYTES = 1 << 16 };

/* A node directory. */
static struct member {
    struct sim_disk log, new_log;
    bool has_log, log_waits, state_waits, abstains;
    uint64_t state_index; /* The last entry that the installed state includes. */
    bool put_back, finished;
    unsigned steps_left; /* Steps until the process is killed. */
    jmp_buf killed;
    uint64_t prng;
} member;

static void
step(void)
{
    if (member.steps_left-- == 0) {
        longjmp(member.killed, 1);
    }
}

static bool
is_ready(void *context, enum install_part part)
{
    (void)context;
    return part == INSTALL_LOG ? member.log_waits : member.state_waits;
}

static struct bytes
start(void *context)
{
    static uint8_t bytes[17];
    (void)context;
    put_le64(bytes, STATE_INDEX);
    put_le64(bytes + 8, STATE_TERM);
    bytes[16] = 'm';
    return bytes_make(bytes, sizeof bytes);
}

static struct old_log
old_log(void *context)
{
    struct old_log found;
    struct log_failure failure;
    const struct log_options options = {.disk = &member.log.table};
    (void)context;
    assert_true(member.has_log);
    assert_true(install_read_old_log(&options, member.abstains, &found, &failure));
    member.abstains = member.abstains || found.damaged;
    step();
    return found;
}

static void
make_log(void *context, const struct log_base *base)
{
    struct log_failure failure;
    const struct log_shape shape = {.salt = 7, .segment_bytes = SEGMENT_BYTES, .base = base};
    (void)context;
    sim_free(&member.new_log);
    sim_init(&member.new_log, &member.prng);
    assert_true(log_create(&member.new_log.table, &shape, &failure));
    step();
    member.log_waits = true;
    step();
}

static void
replace(void *context, enum install_part part)
{
    (void)context;
    if (!is_ready(NULL, part)) {
        return;
    }
    if (part == INSTALL_STATE) {
        member.state_index = 0;
        step();
        member.state_index = STATE_INDEX;
        member.state_waits = false;
    } else {
        member.has_log = false;
        step();
        sim_free(&member.log);
        sim_clone(&member.log, &member.new_log, &member.prng);
        member.has_log = true;
        member.log_waits = false;
    }
    step();
}

static void
finish(void *context)
{
    (void)context;
    member.finished = true;
}

static void
put_back(void *context)
{
    (void)context;
    member.put_back = true;
}

static const struct install_actions actions = {
    .is_ready = is_ready,
    .start = start,
    .old_log = old_log,
    .create_log = make_log,
    .replace = replace,
    .finish = finish,
    .put_back = put_back,
};

/* Creates a member with a log that ends at `last_index`. */
static void
set_up_member(uint64_t term, uint64_t vote, uint64_t last_index)
{
    struct log_failure failure;
    const struct log_base base = {.term = term,
                                  .vote = vote,
                                  .index = last_index,
                                  .index_term = 1,
                                  .manifest = bytes_text("before")};
    const struct log_shape shape = {.salt = 7, .segment_bytes = SEGMENT_BYTES, .base = &base};
    sim_free(&member.log);
    sim_free(&member.new_log);
    member = (struct member){.has_log = true, .state_waits = true, .steps_left = 1000};
    sim_init(&member.log, &member.prng);
    sim_init(&member.new_log, &member.prng);
    assert_true(log_create(&member.log.table, &shape, &failure));
}

static void
assert_installed(const char *name, uint64_t term, uint64_t vote)
{
    struct log_failure failure;
    const struct log_options options = {.disk = &member.log.table};
    struct log *log = log_open(&options, &failure);
    if (log == NULL) {
        fail_msg("%s: %s", name, failure.text);
        return;
    }
    const struct log_loaded *loaded = log_loaded(log);
    if (!member.finished || member.state_index != STATE_INDEX || loaded->term != term ||
        loaded->vote != vote || loaded->first_index != STATE_INDEX + 1 || loaded->count != 0 ||
        loaded->snapshot_term != STATE_TERM) {
        fail_msg("%s: state %llu, term %llu, vote %llu, log from %llu", name,
                 (unsigned long long)member.state_index, (unsigned long long)loaded->term,
                 (unsigned long long)loaded->vote, (unsigned long long)loaded->first_index);
    }
    log_free(log);
}

/* -- Cases ------------------------------------------------------------------------------------- */

static void
keeps_its_vote_and_acknowledged_entries(void **state)
{
    static const struct {
        const char *name;
        uint64_t term, vote, last_index;
        bool put_back;
        uint64_t then_term, then_vote;
    } cases[] = {
        {"its term is later than the state's", 6, 3, 5, false, 6, 3},
        {"its term is the state's", 4, 2, 5, false, 4, 2},
        {"its term is earlier than the state's", 3, 2, 5, false, 4, 0},
        {"its log ends with the state", 6, 3, 10, false, 6, 3},
        {"it has caught up", 6, 3, 11, true, 0, 0},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        set_up_member(cases[i].term, cases[i].vote, cases[i].last_index);
        install_run_steps(&actions);
        assert_int_equal(member.put_back, cases[i].put_back);
        if (!cases[i].put_back) {
            assert_installed(cases[i].name, cases[i].then_term, cases[i].then_vote);
        }
    }
}

/* Kills the process after `steps` steps of an installation, and starts it again. Returns false if
 * the installation has no more steps than that. */
static bool
is_killed_after(unsigned steps)
{
    set_up_member(6, 3, 5);
    member.steps_left = steps;
    if (setjmp(member.killed) == 0) {
        install_run_steps(&actions);
        return false;
    }
    member.steps_left = 1000;
    install_run_steps(&actions);
    return true;
}

static void
continues_after_a_crash_at_any_step(void **state)
{
    unsigned steps = 0;
    (void)state;
    while (is_killed_after(steps)) {
        assert_installed("killed", 6, 3);
        steps++;
    }
    assert_int_equal(steps, 7);
}

/* The log is damaged after the state was fetched, so the acknowledged entries are unknown. */
static void
abstains_if_its_log_is_damaged(void **state)
{
    (void)state;
    set_up_member(6, 3, 5);
    int file = sim_find(&member.log, "segment-0000");
    assert_true(file >= 0);
    memset(member.log.files[file].data, 0xff, LOG_BLOCK);
    install_run_steps(&actions);
    assert_true(member.abstains);
    assert_installed("damaged", 6, 3);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(keeps_its_vote_and_acknowledged_entries),
        cmocka_unit_test(continues_after_a_crash_at_any_step),
        cmocka_unit_test(abstains_if_its_log_is_damaged),
    };
    return cmocka_run_group_tests_name("consensus/install", tests, NULL, NULL);
}
