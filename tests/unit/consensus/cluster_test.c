/*
 * Goal: three members with real logs and links agree, keep acknowledged entries through kills and
 * restarts, limit their logs, and do not start on a disk that has lost something.
 *
 * Method: real processes on loopback, killed with SIGKILL and paused with SIGSTOP. The state of
 * each is a running hash of the delivered entries, so equal hashes mean equal histories.
 */
#include "support/test.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/assert.h"
#include "common/bytes.h"
#include "common/clock.h"
#include "common/directory.h"
#include "node.h"
#include "support/ports.h"

enum { MEMBERS = 3, ANSWER_MS = 30000, LEADER_MS = 60000 };
enum { WAIT_US = 120000000 };

struct cluster {
    char root[64];
    struct node nodes[MEMBERS];
};

static int
set_up(void **state)
{
    struct cluster *cluster = mem_zalloc(sizeof *cluster);
    (void)snprintf(cluster->root, sizeof cluster->root, "/tmp/quorder-cluster-XXXXXX");
    assert_non_null(mkdtemp(cluster->root));
    node_create_all(cluster->nodes, MEMBERS, cluster->root, ports_first());
    *state = cluster;
    return 0;
}

static int
tear_down(void **state)
{
    struct cluster *cluster = *state;
    for (size_t i = 0; i < MEMBERS; i++) {
        if (cluster->nodes[i].pid != 0) {
            node_signal(&cluster->nodes[i], SIGKILL);
        }
    }
    (void)tree_remove(cluster->root);
    mem_free(cluster);
    return 0;
}

static void
start_all(struct cluster *cluster)
{
    for (size_t i = 0; i < MEMBERS; i++) {
        if (cluster->nodes[i].pid == 0) {
            node_start(&cluster->nodes[i]);
        }
    }
}

static void
pause_ms(int ms)
{
    (void)poll(NULL, 0, ms);
}

static struct node_answer
status_of(struct node *node)
{
    struct node_answer answer;
    if (!node_ask(node, NODE_STATUS, 0, 0, ANSWER_MS, &answer)) {
        fail_msg("node %u does not answer", node->id);
    }
    return answer;
}

/* Waits for a leader that is ready. */
static struct node *
wait_for_leader(struct cluster *cluster)
{
    int64_t until_us = clock_monotonic_us() + (int64_t)LEADER_MS * 1000;
    while (clock_monotonic_us() < until_us) {
        for (size_t i = 0; i < MEMBERS; i++) {
            struct node *node = &cluster->nodes[i];
            if (node->pid != 0 && status_of(node).consensus.ready) {
                return node;
            }
        }
        pause_ms(10);
    }
    fail_msg("no leader within %d ms", LEADER_MS);
    return NULL;
}

static void
propose(struct node *node, uint32_t count, uint32_t size)
{
    struct node_answer answer;
    assert_true(node_ask(node, NODE_PROPOSE, count, size, WAIT_US / 1000, &answer));
    assert_int_equal(answer.status, QO_OK);
    assert_int_equal(answer.committed, count);
}

/* Waits until all running members have executed the same `count` entries. */
static void
expect_equal(struct cluster *cluster, uint64_t count)
{
    int64_t until_us = clock_monotonic_us() + WAIT_US;
    struct node_answer first = {0}, answer = {0};
    for (size_t i = 0; i < MEMBERS; i++) {
        if (cluster->nodes[i].pid == 0) {
            continue;
        }
        do {
            answer = status_of(&cluster->nodes[i]);
            pause_ms(5);
        } while (answer.executed_count < count && clock_monotonic_us() < until_us);
        assert_int_equal(answer.executed_count, count);
        first = first.executed_count == 0 ? answer : first;
        assert_int_equal(answer.hash, first.hash);
    }
}

/* Waits until the node has a snapshot. */
static struct node_answer
wait_for_snapshot(struct node *node)
{
    int64_t until_us = clock_monotonic_us() + WAIT_US;
    struct node_answer answer = status_of(node);
    while (answer.consensus.snapshot_index == 0 && clock_monotonic_us() < until_us) {
        pause_ms(20);
        answer = status_of(node);
    }
    assert_true(answer.consensus.snapshot_index > 0);
    assert_true(answer.executed_index >= answer.consensus.snapshot_index);
    return answer;
}

static void
keeps_acknowledged_entries_through_kills_and_restarts(void **state)
{
    struct cluster *cluster = *state;
    start_all(cluster);
    struct node *leader = wait_for_leader(cluster);
    propose(leader, 200, 100);
    expect_equal(cluster, 200);
    node_signal(leader, SIGKILL);
    propose(wait_for_leader(cluster), 200, 1000);
    expect_equal(cluster, 400);
    node_start(leader);
    expect_equal(cluster, 400);
    for (size_t i = 0; i < MEMBERS; i++) {
        node_signal(&cluster->nodes[i], SIGKILL);
    }
    start_all(cluster);
    (void)wait_for_leader(cluster);
    expect_equal(cluster, 400);
    assert_int_equal(status_of(leader).consensus.members_count, MEMBERS);
}

static void
names_the_leader_and_rejects_requests_elsewhere(void **state)
{
    struct cluster *cluster = *state;
    start_all(cluster);
    struct node *leader = wait_for_leader(cluster);
    propose(leader, 1, 8);
    expect_equal(cluster, 1);
    for (size_t i = 0; i < MEMBERS; i++) {
        struct node *node = &cluster->nodes[i];
        struct node_answer answer = status_of(node);
        assert_int_equal(answer.consensus.leader_id, leader->id);
        assert_string_equal(answer.consensus.leader_address,
                            answer.consensus.members[leader->id - 1].address);
        if (node != leader) {
            assert_true(node_ask(node, NODE_PROPOSE, 1, 8, ANSWER_MS, &answer));
            assert_int_equal(answer.status, QO_NOT_LEADER);
            assert_true(node_ask(node, NODE_READ, 1, 0, ANSWER_MS, &answer));
            assert_int_equal(answer.status, QO_NOT_LEADER);
        }
    }
}

/* Must fail in a build with -DQO_MUTANT=READ_WITHOUT_ROUND (tests/README.md). */
static void
reads_nothing_without_a_majority(void **state)
{
    struct cluster *cluster = *state;
    struct node_answer answer;
    start_all(cluster);
    struct node *leader = wait_for_leader(cluster);
    propose(leader, 10, 64);
    assert_true(node_ask(leader, NODE_READ, 1, 0, ANSWER_MS, &answer));
    assert_int_equal(answer.status, QO_OK);
    assert_true(answer.executed_count == 10 && answer.executed_index <= answer.index);
    for (size_t i = 0; i < MEMBERS; i++) {
        if (&cluster->nodes[i] != leader) {
            node_signal(&cluster->nodes[i], SIGSTOP);
        }
    }
    bool answered = node_ask(leader, NODE_READ, 1, 0, 3000, &answer);
    for (size_t i = 0; i < MEMBERS; i++) {
        if (&cluster->nodes[i] != leader) {
            node_signal(&cluster->nodes[i], SIGCONT);
        }
    }
    if (answered) {
        assert_int_not_equal(answer.status, QO_OK);
    }
    propose(wait_for_leader(cluster), 10, 64);
    expect_equal(cluster, 20);
}

static void
serves_all_reads_without_a_log_entry(void **state)
{
    struct cluster *cluster = *state;
    struct node_answer before, answer;
    start_all(cluster);
    struct node *leader = wait_for_leader(cluster);
    before = status_of(leader);
    assert_true(node_ask(leader, NODE_READ, 1, 0, ANSWER_MS, &answer));
    assert_int_equal(answer.status, QO_OK);
    assert_int_equal(answer.consensus.last_index, before.consensus.last_index);
}

static void
leads_alone_at_once(void **state)
{
    struct cluster *cluster = *state;
    char root[128];
    struct node *node = &cluster->nodes[0];
    (void)snprintf(root, sizeof root, "%s/alone", cluster->root);
    assert_int_equal(mkdir(root, 0700), 0);
    node_create_all(node, 1, root, 20996);
    node->log_bytes_max = 1u << 16;
    for (uint64_t round = 1; round <= 4; round++) {
        struct node_answer answer;
        node_start(node);
        assert_ptr_equal(wait_for_leader(cluster), node);
        propose(node, 100, 1024);
        assert_true(node_ask(node, NODE_READ, 1, 0, ANSWER_MS, &answer));
        assert_int_equal(answer.status, QO_OK);
        assert_int_equal(answer.executed_count, 100 * round);
        assert_int_equal(answer.leaderships, 1);
        (void)wait_for_snapshot(node);
        node_signal(node, SIGKILL);
    }
}

static void
catches_up_in_limited_messages(void **state)
{
    struct cluster *cluster = *state;
    start_all(cluster);
    struct node *leader = wait_for_leader(cluster);
    struct node *slow = &cluster->nodes[leader->id % MEMBERS];
    node_signal(slow, SIGKILL);
    /* The slow member will need 15 messages of QO_APPEND_BYTES_MAX for these entries. That is about
     * four times the bytes that may be in flight to it (QO_PEER_WINDOW_BYTES_MAX). */
    propose(leader, 60, 1u << 20);
    node_start(slow);
    expect_equal(cluster, 60);
}

/* Proposes entries until both members have a snapshot of at least `index`. Returns the number of
 * entries. */
static uint32_t
propose_until_snapshot(struct node *leader, struct node *other, uint64_t index)
{
    uint32_t count = 0;
    while (wait_for_snapshot(leader).consensus.snapshot_index < index ||
           wait_for_snapshot(other).consensus.snapshot_index < index) {
        assert_true(count < 1000);
        propose(leader, 1, 8);
        count++;
    }
    return count;
}

static void
limits_the_log_and_reports_a_member_that_needs_a_rebuild(void **state)
{
    struct cluster *cluster = *state;
    for (size_t i = 0; i < MEMBERS; i++) {
        cluster->nodes[i].log_bytes_max = 1u << 16;
    }
    start_all(cluster);
    struct node *leader = wait_for_leader(cluster);
    struct node *lost = &cluster->nodes[leader->id % MEMBERS];
    node_signal(lost, SIGKILL);
    for (int i = 0; i < 6; i++) { /* Each iteration writes more than log_bytes_max. */
        propose(leader, 100, 1024);
        (void)wait_for_snapshot(leader);
    }
    struct node_answer answer = status_of(leader);
    assert_true(answer.consensus.log_bytes < 614400);
    /* After this, the other member does not have the entries that the lost member needs either. */
    struct node *other = &cluster->nodes[lost->id % MEMBERS];
    uint32_t count = 600 + propose_until_snapshot(leader, other, 300);
    node_start(lost);
    bool shown = false;
    int64_t until_us = clock_monotonic_us() + WAIT_US;
    while (!shown && clock_monotonic_us() < until_us) {
        answer = status_of(wait_for_leader(cluster));
        shown = answer.consensus.members[lost->id - 1].needs_rebuild;
        pause_ms(20);
    }
    assert_true(shown);
    assert_true(status_of(lost).executed_count < count);
    /* After a restart from the checkpoint, old entries are not delivered again. This comes last,
     * because the restarted log still has old entries on disk: as leader this node could bring the
     * lost member up to date. */
    node_signal(lost, SIGKILL);
    node_signal(other, SIGKILL);
    node_start(other);
    expect_equal(cluster, count);
    propose(wait_for_leader(cluster), 1, 8);
}

static void
keeps_entries_in_the_log_while_the_client_has_no_room(void **state)
{
    struct cluster *cluster = *state;
    struct node_answer answer;
    start_all(cluster);
    struct node *leader = wait_for_leader(cluster);
    struct node *blocked = &cluster->nodes[leader->id % MEMBERS];
    assert_true(node_ask(blocked, NODE_ROOM, 0, 0, ANSWER_MS, &answer));
    propose(leader, 100, 512);
    answer = status_of(leader);
    uint64_t last = answer.consensus.last_index;
    int64_t until_us = clock_monotonic_us() + WAIT_US;
    do { /* The blocked member still stores and acknowledges entries. */
        answer = status_of(leader);
        pause_ms(10);
    } while (answer.consensus.members[blocked->id - 1].match_index < last &&
             clock_monotonic_us() < until_us);
    assert_true(answer.consensus.members[blocked->id - 1].match_index >= last);
    assert_int_equal(status_of(blocked).executed_count, 0);
    assert_true(node_ask(blocked, NODE_ROOM, 1, 0, ANSWER_MS, &answer));
    expect_equal(cluster, 100);
}

/* -- Directories ------------------------------------------------------------------------------- */

struct saved_file {
    char path[300];
    uint8_t *bytes;
    size_t size;
};

static struct saved_file
save_file(const struct node *node, const char *name)
{
    struct saved_file file;
    struct stat found;
    (void)snprintf(file.path, sizeof file.path, "%s/%s", node->directory, name);
    int fd = open(file.path, O_RDONLY | O_CLOEXEC);
    assert_true(fd >= 0 && fstat(fd, &found) == 0 && found.st_size > 0);
    file.size = (size_t)found.st_size;
    file.bytes = mem_alloc(file.size);
    assert_int_equal(pread(fd, file.bytes, file.size, 0), found.st_size);
    (void)close(fd);
    return file;
}

static void
write_file(const struct saved_file *file)
{
    int fd = open(file->path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    assert_int_equal(pwrite(fd, file->bytes, file->size, 0), (ssize_t)file->size);
    (void)close(fd);
}

static void
flip_bits(const struct saved_file *file, size_t from)
{
    for (size_t i = from; i < from + 2048 && i < file->size; i += 16) {
        file->bytes[i + 8 < file->size ? i + 8 : i] ^= 1;
    }
}

/* Writes the file with flipped bits at `from`. Some files contain their data twice; if `from` is 0,
 * the second copy is damaged too. Leaves `file` unchanged in memory. */
static void
damage(const struct saved_file *file, size_t from)
{
    size_t half = from == 0 && file->size > 4096 ? file->size / 2 : 0;
    for (int times = 0; times < 2; times++) { /* The second time restores the bytes. */
        flip_bits(file, from);
        if (half != 0) {
            flip_bits(file, half);
        }
        if (times == 0) {
            write_file(file);
        }
    }
}

/* Returns whether the node runs without its log and waits for another member's state. Kills the
 * node, and removes the file that keeps it from voting. */
static bool
waits_for_a_rebuild(struct node *node)
{
    struct node_answer answer;
    char abstains[300];
    bool waits = node_ask(node, NODE_STATUS, 0, 0, 10000, &answer) &&
                 answer.consensus.needs_rebuild && answer.consensus.leader_id == 0;
    node_signal(node, SIGKILL);
    (void)snprintf(abstains, sizeof abstains, "%s/silent", node->directory);
    return unlink(abstains) == 0 && waits;
}

static void
does_not_continue_on_a_disk_that_has_lost_something(void **state)
{
    enum { NOTHING, REMOVED, FLIPPED };
    /* In `exit_status`, REBUILDS means that the node must keep running. In these cases its stored
     * vote is still readable, so the node can fetch another member's state. */
    enum { REBUILDS = 0 };
    enum { IN_THE_MIDDLE = 3 * 4096 }; /* Later blocks of the log show that this one was stored. */
    static const struct {
        int what;
        const char *name;
        size_t from;
        uint64_t claims;
        int exit_status;
    } cases[] = {
        {REMOVED, "identity", 0, 0, FATAL_DIRECTORY},
        {REMOVED, "boot", 0, 0, FATAL_CORRUPT},
        {REMOVED, "log/vote", 0, 0, FATAL_DIRECTORY},
        {REMOVED, "log/manifest", 0, 0, FATAL_DIRECTORY},
        {REMOVED, "log/mark", 0, 0, FATAL_DIRECTORY},
        {REMOVED, "log/segment-0000", 0, 0, REBUILDS},
        {FLIPPED, "identity", 0, 0, FATAL_CORRUPT},
        {FLIPPED, "boot", 0, 0, FATAL_CORRUPT},
        {FLIPPED, "log/vote", 0, 0, FATAL_CORRUPT},
        {FLIPPED, "log/manifest", 0, 0, REBUILDS},
        {FLIPPED, "log/mark", 0, 0, REBUILDS},
        /* raft_uv, libraft's own log, would remove this block and all later ones, and start. */
        {FLIPPED, "log/segment-0000", IN_THE_MIDDLE, 0, REBUILDS},
        {NOTHING, "boot", 0, 1000, FATAL_CORRUPT},
        {NOTHING, "boot", 0, 2, FATAL_CORRUPT},
    };
    struct cluster *cluster = *state;
    start_all(cluster);
    /* Entries are proposed one at a time, because several could otherwise share one write. So each
     * entry has its own blocks, and the log continues after the block IN_THE_MIDDLE. */
    struct node *node = &cluster->nodes[wait_for_leader(cluster)->id % MEMBERS];
    for (uint64_t count = 1; count <= 20; count++) {
        propose(wait_for_leader(cluster), 1, 100);
        expect_equal(cluster, count);
    }
    node_signal(node, SIGKILL);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct saved_file file = save_file(node, cases[i].name);
        if (cases[i].what == REMOVED) {
            assert_int_equal(unlink(file.path), 0);
        } else if (cases[i].what == FLIPPED) {
            damage(&file, cases[i].from);
        }
        node->claim_applied = cases[i].claims;
        node_start(node);
        bool rebuilds = cases[i].exit_status == REBUILDS;
        int status = rebuilds && waits_for_a_rebuild(node) ? REBUILDS : node_wait(node);
        if (status != cases[i].exit_status) {
            fail_msg("case %zu: exit status %d, not %d", i, status, cases[i].exit_status);
        }
        if (cases[i].what != NOTHING) {
            write_file(&file);
        }
        mem_free(file.bytes);
    }
    node->claim_applied = 0;
    node_start(node); /* All files are restored. */
    expect_equal(cluster, 20);
}

static void
does_not_start_on_an_emptied_log(void **state)
{
    struct cluster *cluster = *state;
    char path[300];
    start_all(cluster);
    propose(wait_for_leader(cluster), 20, 100);
    struct node *node = &cluster->nodes[0];
    node_signal(node, SIGKILL);
    (void)snprintf(path, sizeof path, "%s/log", node->directory);
    (void)tree_remove(path);
    assert_int_equal(mkdir(path, 0700), 0);
    node_start(node);
    assert_int_equal(node_wait(node), FATAL_DIRECTORY);
    propose(wait_for_leader(cluster), 20, 100); /* The other two still work. */
}

static enum qo_error
describe_start(struct node *node, uint64_t index)
{
    struct node_answer answer;
    assert_true(node_ask(node, NODE_DESCRIBE, (uint32_t)index, 0, ANSWER_MS, &answer));
    return answer.status;
}

static void
wait_until_described(struct node *node, uint64_t index)
{
    int64_t until_us = clock_monotonic_us() + WAIT_US;
    while (describe_start(node, index) != QO_OK && clock_monotonic_us() < until_us) {
        pause_ms(5);
    }
    assert_int_equal(describe_start(node, index), QO_OK);
}

/* The node's state contains a change of members. After the restart, libraft learns only from a
 * leader that the change was committed. Until then, the node must not offer its state to another
 * member, because it would describe the members before the change. */
static void
offers_no_state_after_a_restart_without_a_leader(void **state)
{
    struct cluster *cluster = *state;
    struct node_answer answer;
    start_all(cluster);
    struct node *leader = wait_for_leader(cluster);
    struct node *node = &cluster->nodes[leader->id % MEMBERS];
    struct node *demoted = &cluster->nodes[node->id % MEMBERS];
    assert_true(
        node_ask(leader, NODE_ASSIGN, demoted->id, CONSENSUS_STANDBY, WAIT_US / 1000, &answer));
    assert_int_equal(answer.status, QO_OK);
    propose(leader, 10, 8);
    expect_equal(cluster, 10);
    answer = status_of(node);
    uint64_t index = answer.executed_index;
    wait_until_described(node, index);
    for (size_t i = 0; i < MEMBERS; i++) {
        node_signal(&cluster->nodes[i], SIGKILL);
    }
    node->claim_applied = index; /* As if its store had been flushed up to `index`. */
    node->claim_term = answer.executed_term;
    node_start(node);
    assert_int_equal(describe_start(node, index), QO_UNAVAILABLE);
    start_all(cluster);
    wait_until_described(node, index);
}

/* The state ends before the log starts, so the entries in between are missing on this disk. */
static void
does_not_start_if_entries_are_missing(void **state)
{
    struct cluster *cluster = *state;
    for (size_t i = 0; i < MEMBERS; i++) {
        cluster->nodes[i].log_bytes_max = 1u << 16;
    }
    start_all(cluster);
    struct node *node = wait_for_leader(cluster);
    propose(node, 200, 1024);
    (void)wait_for_snapshot(node);
    node_signal(node, SIGKILL);
    node->claim_applied = 2;
    node_start(node);
    assert_int_equal(node_wait(node), FATAL_CORRUPT);
    node->claim_applied = 0;
    struct saved_file manifest = save_file(node, "log/manifest");
    damage(&manifest, 0); /* Damages both copies in the file. */
    mem_free(manifest.bytes);
    node_start(node);
    assert_true(waits_for_a_rebuild(node));
}

static void
rejects_a_member_of_another_cluster(void **state)
{
    struct cluster *cluster = *state;
    struct node *stranger = &cluster->nodes[2];
    struct consensus_identity identity = {
        .cluster_id = "other", .node_id = 3, .shards = 16, .epoch = 1, .members_count = MEMBERS};
    char text[CONSENSUS_TEXT_MAX];
    struct node_answer answer = {0};
    /* Node 1 is started first, because its status has the addresses of all members. */
    node_start(&cluster->nodes[0]);
    answer = status_of(&cluster->nodes[0]);
    for (uint32_t i = 0; i < MEMBERS; i++) {
        identity.members[i].id = i + 1;
        (void)snprintf(identity.members[i].address, sizeof identity.members[i].address, "%s",
                       answer.consensus.members[i].address);
    }
    (void)tree_remove(stranger->directory);
    assert_true(consensus_init_directory(stranger->directory, &identity, text));
    start_all(cluster);
    struct node *leader = wait_for_leader(cluster);
    assert_ptr_not_equal(leader, stranger);
    propose(leader, 100, 100);
    pause_ms(1500); /* Much longer than a member needs to connect. */
    answer = status_of(leader);
    assert_false(answer.consensus.members[2].reachable);
    assert_int_equal(answer.consensus.members[2].match_index, 0);
    answer = status_of(stranger);
    assert_true(answer.executed_count == 0 && answer.consensus.leader_id == 0);
}

static void
creates_a_directory_only_once(void **state)
{
    struct cluster *cluster = *state;
    struct consensus_identity identity = {
        .cluster_id = "test", .node_id = 1, .shards = 16, .epoch = 1, .members_count = 1};
    char text[CONSENSUS_TEXT_MAX] = "", path[300];
    identity.members[0].id = 1;
    (void)snprintf(identity.members[0].address, sizeof identity.members[0].address, "a:1");
    assert_false(consensus_init_directory(cluster->nodes[0].directory, &identity, text));
    assert_non_null(strstr(text, "each node needs a new directory"));
    (void)snprintf(path, sizeof path, "%s/fresh", cluster->root);
    identity.node_id = 2;
    assert_false(consensus_init_directory(path, &identity, text));
    identity.node_id = 1;
    identity.cluster_id[0] = 'T';
    assert_false(consensus_init_directory(path, &identity, text));
    assert_int_not_equal(access(path, F_OK), 0);
    identity.cluster_id[0] = 't';
    assert_int_equal(mkdir(path, 0700), 0); /* An empty directory is accepted too. */
    assert_true(consensus_init_directory(path, &identity, text));
    assert_false(consensus_init_directory(path, &identity, text));
}

/* A process that is killed while it creates a directory leaves a complete one, or one that the next
 * attempt can use. */
static void
creates_a_directory_completely_or_not_at_all(void **state)
{
    struct cluster *cluster = *state;
    unsigned complete = 0, absent = 0;
    struct consensus_identity identity = {
        .cluster_id = "test", .node_id = 1, .shards = 16, .epoch = 1, .members_count = 1};
    identity.members[0].id = 1;
    (void)snprintf(identity.members[0].address, sizeof identity.members[0].address, "127.0.0.1:%u",
                   20995u);
    for (int64_t kill_us = 0; complete < 3; kill_us += kill_us < 20000 ? 1000 : 20000) {
        char path[300], text[CONSENSUS_TEXT_MAX];
        struct consensus_identity read;
        (void)snprintf(path, sizeof path, "%s/fresh-%u", cluster->root, complete);
        int64_t until_us = clock_monotonic_us() + kill_us;
        pid_t child = fork();
        assert_true(child >= 0);
        if (child == 0) {
            _exit(consensus_init_directory(path, &identity, text) ? 0 : 1);
        }
        int left_us = (int)(until_us - clock_monotonic_us());
        pause_ms(left_us > 0 ? left_us / 1000 : 0);
        (void)kill(child, SIGKILL);
        (void)waitpid(child, NULL, 0);
        if (!consensus_read_identity(path, &read)) {
            absent++;
            continue;
        }
        assert_int_equal(read.node_id, 1);
        struct node node = {.id = 1};
        struct node_answer answer;
        (void)snprintf(node.directory, sizeof node.directory, "%.190s", path);
        node_start(&node);
        assert_true(node_ask(&node, NODE_STATUS, 0, 0, ANSWER_MS, &answer));
        assert_int_equal(answer.consensus.members_count, 1);
        node_signal(&node, SIGKILL);
        complete++;
    }
    assert_true(absent > 0);
}

static void
is_opened_by_one_process_at_a_time(void **state)
{
    struct cluster *cluster = *state;
    node_start(&cluster->nodes[0]);
    (void)status_of(&cluster->nodes[0]);
    struct node second = cluster->nodes[0];
    second.pid = 0;
    node_start(&second);
    assert_int_equal(node_wait(&second), FATAL_DIRECTORY);
}

static enum qo_error
change(struct node *leader, enum node_command_kind kind, uint32_t id, enum consensus_role role)
{
    struct node_answer answer;
    assert_true(node_ask(leader, kind, id, (uint32_t)role, WAIT_US / 1000, &answer));
    return answer.status;
}

/* Reduces three members to one, which continues alone. The process of a removed member exits
 * whenever it is started. */
static void
changes_its_members(void **state)
{
    struct cluster *cluster = *state;
    start_all(cluster);
    struct node *leader = wait_for_leader(cluster);
    struct node *first = &cluster->nodes[leader == &cluster->nodes[0] ? 1 : 0];
    struct node *second = &cluster->nodes[leader == &cluster->nodes[2] ? 1 : 2];
    propose(leader, 20, 100);
    assert_int_equal(change(leader, NODE_ASSIGN, first->id, CONSENSUS_STANDBY), QO_OK);
    assert_int_equal(change(leader, NODE_ASSIGN, first->id, CONSENSUS_STANDBY), QO_ALREADY_EXISTS);
    assert_int_equal(status_of(leader).consensus.members[first->id - 1].role, CONSENSUS_STANDBY);
    assert_int_equal(change(leader, NODE_REMOVE, leader->id, 0), QO_BAD_REQUEST);
    propose(leader, 20, 100);
    expect_equal(cluster, 40);
    assert_int_equal(change(leader, NODE_ASSIGN, first->id, CONSENSUS_VOTER), QO_OK);
    node_signal(second, SIGKILL); /* The majority now needs the vote that was just restored. */
    propose(leader, 20, 100);
    assert_int_equal(change(leader, NODE_REMOVE, second->id, 0), QO_OK);
    node_start(second);
    /* The other members notify it of its removal. */
    assert_int_equal(node_wait(second), FATAL_REMOVED);
    assert_int_equal(change(leader, NODE_REMOVE, first->id, 0), QO_OK);
    assert_int_equal(node_wait(first), FATAL_REMOVED);
    node_start(first);
    assert_int_equal(node_wait(first), FATAL_REMOVED);
    propose(leader, 20, 100);
    node_signal(leader, SIGKILL);
    node_start(leader);
    propose(wait_for_leader(cluster), 20, 100);
    expect_equal(cluster, 100);
    assert_int_equal(status_of(leader).consensus.members_count, 1);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(keeps_acknowledged_entries_through_kills_and_restarts,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(names_the_leader_and_rejects_requests_elsewhere, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(reads_nothing_without_a_majority, set_up, tear_down),
        cmocka_unit_test_setup_teardown(serves_all_reads_without_a_log_entry, set_up, tear_down),
        cmocka_unit_test_setup_teardown(leads_alone_at_once, set_up, tear_down),
        cmocka_unit_test_setup_teardown(catches_up_in_limited_messages, set_up, tear_down),
        cmocka_unit_test_setup_teardown(limits_the_log_and_reports_a_member_that_needs_a_rebuild,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(keeps_entries_in_the_log_while_the_client_has_no_room,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(does_not_continue_on_a_disk_that_has_lost_something, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(does_not_start_on_an_emptied_log, set_up, tear_down),
        cmocka_unit_test_setup_teardown(does_not_start_if_entries_are_missing, set_up, tear_down),
        cmocka_unit_test_setup_teardown(offers_no_state_after_a_restart_without_a_leader, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(rejects_a_member_of_another_cluster, set_up, tear_down),
        cmocka_unit_test_setup_teardown(changes_its_members, set_up, tear_down),
        cmocka_unit_test_setup_teardown(creates_a_directory_only_once, set_up, tear_down),
        cmocka_unit_test_setup_teardown(creates_a_directory_completely_or_not_at_all, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(is_opened_by_one_process_at_a_time, set_up, tear_down),
    };
    return cmocka_run_group_tests_name("consensus/cluster", tests, NULL, NULL);
}
