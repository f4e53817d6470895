/* See outages.h. Thread: loop; write_file() on a thread of libuv's pool. */
#include "timeouts/outages.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "common/assert.h"
#include "common/clock.h"
#include "common/level.h"
#include "common/log.h"
#include "consensus/parcels.h"
#include "timeouts/grace.h"

enum { STATE_BYTES = 32, AT_WALL = 4, AT_STATE = 12, FILE_BYTES = AT_STATE + STATE_BYTES };

struct outages {
    struct grace grace; /* On the clock of node_now_us(). */
    bool is_new_cluster;
    int64_t next_us; /* When the state is sent again. */
    int file;        /* -1 if it could not be opened. */
    bool is_writing; /* The pool's thread reads `content`. */
    uint8_t content[FILE_BYTES];
    uv_work_t work;
};

/* Members have no common monotonic clock, so the state has an age instead of a time. */
static void
encode_state(const struct grace *grace, int64_t now_us, uint8_t out[STATE_BYTES])
{
    put_le64(out, grace->term);
    put_le64(out + 8, (uint64_t)(now_us - grace->writable_us));
    put_le64(out + 16, (uint64_t)grace->left_us);
    put_le64(out + 24, (uint64_t)grace->spent_us);
}

/* Limits a received duration, so that sums cannot overflow. */
static int64_t
decode_duration(const uint8_t *at)
{
    const uint64_t us = get_le64(at), max = INT64_MAX / 8;
    return (int64_t)(us < max ? us : max);
}

static struct grace
decode_state(const uint8_t state[STATE_BYTES], int64_t encoded_us)
{
    return (struct grace){.term = get_le64(state),
                          .writable_us = encoded_us - decode_duration(state + 8),
                          .left_us = decode_duration(state + 16),
                          .spent_us = decode_duration(state + 24)};
}

/* -- The file ---------------------------------------------------------------------------------- */

static uint32_t
checksum_of(const uint8_t content[FILE_BYTES])
{
    return hash_crc32c(bytes_make(content + AT_WALL, FILE_BYTES - AT_WALL));
}

/* Converts a past time of the wall clock, which may have been set back since. */
static int64_t
monotonic_of(const struct node *node, int64_t wall_us)
{
    int64_t age_us = clock_wall_us() - wall_us;
    return node_now_us(node) - (age_us > 0 ? age_us : 0);
}

static struct grace
read_file(const struct node *node, int file)
{
    uint8_t content[FILE_BYTES];
    if (pread(file, content, FILE_BYTES, 0) != FILE_BYTES ||
        get_le32(content) != checksum_of(content)) {
        return (struct grace){.writable_us = monotonic_of(node, node->view->time)};
    }
    return decode_state(content + AT_STATE, monotonic_of(node, decode_duration(content + AT_WALL)));
}

static void
write_file(uv_work_t *work)
{
    const struct outages *outages = work->data;
    ssize_t written = pwrite(outages->file, outages->content, FILE_BYTES, 0);
    (void)written; /* A full disk is reported elsewhere. */
}

static void
end_write(uv_work_t *work, int status)
{
    (void)status;
    ((struct outages *)work->data)->is_writing = false;
}

static void
save_state(struct node *node, int64_t now_us)
{
    struct outages *outages = node->outages;
    if (outages->is_writing) {
        return;
    }
    put_le64(outages->content + AT_WALL, (uint64_t)clock_wall_us());
    encode_state(&outages->grace, now_us, outages->content + AT_STATE);
    put_le32(outages->content, checksum_of(outages->content));
    outages->is_writing = true;
    outages->work.data = outages;
    int failed = uv_queue_work(&node->loop, &outages->work, write_file, end_write);
    QO_ASSERT(failed == 0);
}

struct outages *
outages_open(struct node *node)
{
    char path[QO_PATH_MAX + 16];
    struct outages *outages = mem_zalloc(sizeof *outages);
    (void)snprintf(path, sizeof path, "%s/writable", node->options.directory);
    outages->file = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    uv_update_time(&node->loop); /* Opening the store may have taken seconds. */
    outages->grace = read_file(node, outages->file);
    outages->is_new_cluster = node->identity->boot == 1 && node->identity->joined_index == 0;
    return outages;
}

/* -- Members ----------------------------------------------------------------------------------- */

void
outages_parcel(struct node *node, struct bytes body)
{
    if (body.size >= STATE_BYTES) {
        const struct grace other = decode_state(body.data, node_now_us(node));
        grace_merge(&node->outages->grace, &other);
    }
}

void
outages_tell(struct node *node, uint32_t member)
{
    uint8_t state[STATE_BYTES];
    encode_state(&node->outages->grace, node_now_us(node), state);
    bool sent = member != node->identity->node_id &&
                consensus_send_parcel(node->consensus, member, PARCEL_OUTAGE,
                                      bytes_make(state, sizeof state));
    (void)sent;
}

/* A leader of an earlier release sends no state, so its followers assume that it can write.
 * Otherwise the next failover would count as an outage. Level 1 may also mean "unknown". */
static void
trust_older_leader(struct node *node, const struct consensus_status *status, int64_t now_us)
{
    uint8_t level = consensus_level_of(node->consensus, status->leader_id);
    if (status->leader_id != 0 && level > LEVEL_1 && level < LEVEL_9) {
        grace_merge(&node->outages->grace,
                    &(struct grace){.term = status->term, .writable_us = now_us});
    }
}

static void
advance_as_leader(struct node *node, int64_t now_us)
{
    struct grace *grace = &node->outages->grace;
    /* A manual clock stands still during an outage. */
    int64_t max_us = node->options.clock != 0 ? 0 : node->options.timeout_grace_ms * INT64_C(1000);
    if (node->outages->is_new_cluster && grace->term == 0) {
        grace->writable_us = now_us;
    }
    if (grace_advance(grace, node->view->term, now_us, max_us) > 0 && grace->left_us > 0) {
        log_line(LOG_INFO, "timeouts_delayed",
                 "for_ms=%lld text=\"the cluster could not write, so delayed events go first\"",
                 (long long)grace->left_us / 1000);
    }
    engine_delay_timeouts(node->engine, grace->left_us > 0);
}

void
outages_tick(struct node *node, int64_t now_us)
{
    struct outages *outages = node->outages;
    if (node->view->ready && !node->disk_low) {
        advance_as_leader(node, now_us);
    }
    if (now_us >= outages->next_us) {
        struct consensus_status status;
        consensus_status(node->consensus, &status);
        outages->next_us = now_us + QO_OUTAGE_TELL_MS * INT64_C(1000);
        trust_older_leader(node, &status, now_us);
        for (uint32_t i = 0; i < status.members_count; i++) {
            outages_tell(node, status.members[i].id);
        }
        save_state(node, now_us);
    }
}
