/* Reads the segments when the log is opened, and finds the end of the log. See log.h, "The end of
 * the log", which also explains good and bad records, sequences and the mark. Thread: the loop,
 * before it runs. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/assert.h"
#include "common/bytes.h"
#include "log_record.h"
#include "log_state.h"

static const char replace_text[] =
    "Data that this node has acknowledged is missing or changed: replace this member (the others "
    "have its data) and check the disk. Do not delete or copy files of the log";

/* -- Files ------------------------------------------------------------------------------------- */

struct listing {
    uint32_t numbers[QO_LOG_SEGMENTS_MAX];
    uint32_t count;
    bool too_many;
};

static void
list_name(void *arg, const char *name)
{
    struct listing *listing = arg;
    static const char prefix[] = "segment-";
    char *end;
    if (strncmp(name, prefix, sizeof prefix - 1) != 0) {
        return;
    }
    unsigned long number = strtoul(name + sizeof prefix - 1, &end, 10);
    if (*end != '\0' || number >= UINT32_MAX) {
        return;
    }
    if (listing->count == QO_LOG_SEGMENTS_MAX) {
        listing->too_many = true;
        return;
    }
    listing->numbers[listing->count++] = (uint32_t)number;
}

/* A segment that a crash has left without a valid header, or without its full size. */
struct leftover {
    struct log_segment segment;
    bool exists, has_size;
};

static bool
open_segment(struct log *log, uint32_t number, struct leftover *leftover,
             struct log_failure *failure_out)
{
    struct log_segment segment = {.number = number};
    char name[LOG_NAME_MAX];
    uint64_t size;
    log_segment_name(number, name);
    int error = log->disk->open(log->disk->context, name, &segment.file, &size);
    if (error == 0 && size == log->root.segment_bytes) {
        error = log->disk->read(log->disk->context, segment.file, 0, log->header, LOG_BLOCK);
        bool whole;
        segment.serial = log_header_decode(log->header, log->root.salt, size, &whole);
        segment.half = !whole;
    }
    if (error != 0) {
        return log_report(failure_out, FATAL_STORAGE, "cannot read %s of the log: %s", name,
                          strerror(error));
    }
    if (segment.serial != 0) {
        log->segments[log->count++] = segment;
        return true;
    }
    if (leftover->exists) {
        char other[LOG_NAME_MAX];
        log_segment_name(leftover->segment.number, other);
        return log_report_damage(
            failure_out, replace_text,
            "%s and %s of the log have no valid header (offset 0); a crash leaves at most one "
            "such file",
            other, name);
    }
    *leftover = (struct leftover){segment, true, size == log->root.segment_bytes};
    return true;
}

static int
compare_serials(const void *a, const void *b)
{
    const struct log_segment *left = a, *right = b;
    return (left->serial > right->serial) - (left->serial < right->serial);
}

static bool
open_segments(struct log *log, struct leftover *leftover, struct log_failure *failure_out)
{
    struct listing *listing = mem_zalloc(sizeof *listing);
    int error = log->disk->names(log->disk->context, list_name, listing);
    bool right = error == 0 && !listing->too_many;
    if (!right) {
        (void)log_report(failure_out, FATAL_STORAGE, "the log's directory cannot be read: %s",
                         error == 0 ? "too many segments" : strerror(error));
    }
    for (uint32_t i = 0; right && i < listing->count; i++) {
        right = open_segment(log, listing->numbers[i], leftover, failure_out);
    }
    mem_free(listing);
    if (!right) {
        return false;
    }
    qsort(log->segments, log->count, sizeof *log->segments, compare_serials);
    for (uint32_t i = 1; i < log->count; i++) {
        uint64_t before = log->segments[i - 1].serial, serial = log->segments[i].serial;
        if (serial != before + 1) {
            return log_report_damage(
                failure_out, replace_text,
                "segment %llu (segment-%04u) of the log is followed by %llu (segment-%04u): one is "
                "missing or duplicated",
                (unsigned long long)before, log->segments[i - 1].number, (unsigned long long)serial,
                log->segments[i].number);
        }
    }
    return log->count > 0 ||
           log_report_damage(failure_out, replace_text, "segment 1 of the log is missing");
}

/* -- Records ----------------------------------------------------------------------------------- */

struct walk {
    struct log *log;
    struct log_failure *failure;
    /* The checksum seed and the contents of the current segment. */
    uint32_t seed;
    uint8_t *data;
    /* The state after the records that were read so far. */
    uint64_t expected;   /* Sequence of the next record, or 0 before the first one. */
    uint32_t chain;      /* Checksum of the last record. */
    bool shortened;      /* The first segments of the log were removed or recycled. */
    uint64_t base, last; /* The entries have the indexes `base` + 1 to `last`. */
    uint32_t tail;       /* The segment of the last good record. */
    uint64_t tail_at;    /* The offset at which that record ends. */
    /* Segment and offset of the first bad record after the last good one. The offset is 0 if there
     * is none. */
    uint32_t bad;
    uint64_t bad_at;
    /* Records with a valid checksum may follow the bad one. `any_seen` is true if there are such
     * records, and `durable_seen` is the highest value of their field `durable`. A record's
     * `durable` is the last sequence that was durable when the record was written. */
    uint64_t durable_seen;
    bool any_seen;
};

static struct bytes
bytes_from(const struct walk *walk, uint64_t at)
{
    return bytes_make(walk->data + at, (size_t)(walk->log->root.segment_bytes - at));
}

/* Returns whether offset `at` has a good record that is the successor of the last record read. */
static bool
is_next_record(const struct walk *walk, uint64_t at, struct log_record *record_out)
{
    bool chained = (walk->log->options.without & LOG_WITHOUT_CHAIN) == 0;
    return at < walk->log->root.segment_bytes &&
           log_record_decode(walk->seed, bytes_from(walk, at), record_out) &&
           (walk->expected == 0 || (record_out->sequence == walk->expected &&
                                    QO_IMPLIES(chained, record_out->previous == walk->chain)));
}

/* Copies the entry out of the segment's buffer, and replaces an earlier entry with its index. */
static void
keep_entry(struct walk *walk, const struct log_record *record)
{
    struct log *log = walk->log;
    uint64_t at = record->index - walk->base - 1;
    if (at >= log->loaded_capacity) {
        log->loaded_capacity = log->loaded_capacity == 0 ? 1024 : 2 * log->loaded_capacity;
        log->loaded_entries =
            mem_realloc(log->loaded_entries, log->loaded_capacity * sizeof *log->loaded_entries);
        log->loaded_memory =
            mem_realloc(log->loaded_memory, log->loaded_capacity * sizeof *log->loaded_memory);
    }
    QO_ASSERT(at <= log->loaded_used);
    if (at == log->loaded_used) {
        log->loaded_used++;
    } else {
        mem_free(log->loaded_memory[at]);
    }
    void *copy = memcpy(mem_alloc(record->data.size), record->data.data, record->data.size);
    log->loaded_memory[at] = copy;
    log->loaded_entries[at] =
        (struct log_entry){record->term, record->type, bytes_make(copy, record->data.size)};
    bool drops = (log->options.without & LOG_WITHOUT_DROPPING) == 0;
    if (drops || record->index > walk->last) {
        walk->last = record->index;
    }
}

/* Adds a good record to the log. Returns false if its index is impossible after the earlier
 * records. */
static bool
accept_record(struct walk *walk, uint32_t segment, uint64_t at, const struct log_record *record)
{
    struct log *log = walk->log;
    bool begins = walk->expected == 0;
    bool truncates = (record->flags & LOG_TRUNCATES) != 0;
    /* If the first segments were removed after a snapshot, the log begins with the first record
     * that is left. But a later record may be a truncation, written before the snapshot was taken,
     * whose index lies in the removed segments. It replaces all entries that were read so far, so
     * the log then begins with that record. */
    if (begins || (walk->shortened && truncates && record->index <= walk->base)) {
        walk->base = walk->last = record->index - 1;
    }
    bool drops = (log->options.without & LOG_WITHOUT_DROPPING) == 0;
    bool flag_right = truncates == (record->index <= walk->last) ||
                      (walk->shortened && record->index == walk->base + 1);
    if (record->index > walk->last + 1 || record->index <= walk->base || (drops && !flag_right)) {
        return log_report_damage(
            walk->failure, replace_text,
            "segment-%04u of the log, offset %llu: the record has index %llu, but follows index "
            "%llu",
            log->segments[segment].number, (unsigned long long)at,
            (unsigned long long)record->index, (unsigned long long)walk->last);
    }
    keep_entry(walk, record);
    walk->expected = record->sequence + 1;
    walk->chain = record->checksum;
    walk->tail = segment;
    walk->tail_at = at + log_record_bytes(record->data.size);
    walk->bad_at = 0;
    walk->durable_seen = 0;
    walk->any_seen = false;
    if (log->segments[segment].first_index == 0) {
        log->segments[segment].first_index = record->index;
    }
    return true;
}

/* Called with the offset `at` at which the good records of a segment end. Searches the rest of the
 * segment for records of later writes, and remembers their highest `durable`. Each write starts at
 * a block boundary, so only these offsets are checked. */
static void
scan_later_records(struct walk *walk, uint32_t segment, uint64_t at)
{
    if (walk->bad_at == 0) {
        walk->bad = segment;
        walk->bad_at = at;
    }
    for (at = log_round_up(at); at < walk->log->root.segment_bytes; at += LOG_BLOCK) {
        struct log_record record;
        if (log_record_plausible(bytes_from(walk, at), walk->expected) &&
            log_record_decode(walk->seed, bytes_from(walk, at), &record)) {
            walk->any_seen = true;
            if (record.durable > walk->durable_seen) {
                walk->durable_seen = record.durable;
            }
        }
    }
}

static bool
walk_log_segment(struct walk *walk, uint32_t segment)
{
    uint64_t at = LOG_BLOCK;
    struct log_record record;
    for (;;) {
        /* The next record follows immediately. If it belongs to a later write, it starts at the
         * next block boundary. */
        if (!is_next_record(walk, at, &record)) {
            uint64_t aligned = log_round_up(at);
            if (aligned == at || !is_next_record(walk, aligned, &record)) {
                break;
            }
            at = aligned;
        }
        if (!accept_record(walk, segment, at, &record)) {
            return false;
        }
        at = walk->tail_at;
    }
    if (walk->expected == 0) {
        return log_report_damage(
            walk->failure, replace_text,
            "segment-%04u of the log, offset %llu: the first record of the log is damaged",
            walk->log->segments[segment].number, (unsigned long long)at);
    }
    scan_later_records(walk, segment, at);
    return true;
}

static bool
read_segment(struct walk *walk, uint32_t segment)
{
    struct log *log = walk->log;
    int error = log->disk->read(log->disk->context, log->segments[segment].file, 0, walk->data,
                                (size_t)log->root.segment_bytes);
    if (error != 0) {
        return log_report(walk->failure, FATAL_STORAGE, "segment-%04u of the log: %s",
                          log->segments[segment].number, strerror(error));
    }
    walk->seed = log_seed(log, &log->segments[segment]);
    return walk_log_segment(walk, segment);
}

static bool
read_segments(struct walk *walk)
{
    void *memory;
    bool right = true;
    walk->data = log_blocks_alloc(walk->log->root.segment_bytes, &memory);
    for (uint32_t i = 0; right && i < walk->log->count; i++) {
        right = read_segment(walk, i);
    }
    mem_free(memory);
    walk->data = NULL;
    return right;
}

/* -- Checks ------------------------------------------------------------------------------------ */

static bool
check_walk_end(const struct walk *walk, uint64_t mark)
{
    const struct log *log = walk->log;
    unsigned without = log->options.without;
    uint64_t ends = walk->expected - 1;
    bool damaged = (without & LOG_WITHOUT_DURABLE) == 0 && walk->durable_seen >= walk->expected;
    damaged = damaged || ((without & LOG_WITHOUT_TEARING) != 0 && walk->any_seen);
    if (damaged) {
        return log_report_damage(
            walk->failure, replace_text,
            "segment-%04u of the log, offset %llu: record %llu is damaged, although it was durable "
            "(a later record confirms that up to %llu)",
            log->segments[walk->bad].number, (unsigned long long)walk->bad_at,
            (unsigned long long)walk->expected, (unsigned long long)walk->durable_seen);
    }
    if ((without & LOG_WITHOUT_MARK) == 0 && mark > ends) {
        return log_report_damage(
            walk->failure, replace_text,
            "segment-%04u of the log, offset %llu: the log ends with record %llu, but its mark "
            "shows that %llu was acknowledged",
            log->segments[walk->bad].number, (unsigned long long)walk->bad_at,
            (unsigned long long)ends, (unsigned long long)mark);
    }
    return true;
}

static bool
check_snapshot(const struct walk *walk)
{
    const struct log_root *root = &walk->log->root;
    uint64_t snapshot = root->snapshot_index;
    if (walk->base > snapshot || walk->last < snapshot) {
        return log_report_damage(
            walk->failure, replace_text,
            "the log has the indexes %llu to %llu, but its snapshot ends at %llu",
            (unsigned long long)walk->base + 1, (unsigned long long)walk->last,
            (unsigned long long)snapshot);
    }
    uint64_t term = snapshot == walk->base
                        ? root->snapshot_term
                        : walk->log->loaded_entries[snapshot - walk->base - 1].term;
    return term == root->snapshot_term ||
           log_report_damage(walk->failure, replace_text,
                             "the log has term %llu at index %llu, its snapshot has %llu",
                             (unsigned long long)term, (unsigned long long)snapshot,
                             (unsigned long long)root->snapshot_term);
}

/* A segment that a crash has left without a valid header is reused as the next segment to be
 * prepared. If it does not have its full size, it is removed instead. */
static bool
reuse_leftover(struct log *log, const struct leftover *leftover, struct log_failure *failure_out)
{
    if (leftover->exists && leftover->has_size) {
        log->blank = leftover->segment;
        log->has_blank = true;
    } else if (leftover->exists) {
        char name[LOG_NAME_MAX];
        log_segment_name(leftover->segment.number, name);
        int error = log->disk->remove(log->disk->context, name, leftover->segment.file);
        if (error != 0) {
            return log_report(failure_out, FATAL_STORAGE, "cannot remove %s: %s", name,
                              strerror(error));
        }
    }
    return true;
}

/* Each segment has two copies of its header. If one of them is invalid or outdated, this function
 * writes both again. Without this repair, a crash during the next write of the header could leave
 * only the outdated copy, whose serial number may belong to another segment by then. */
static bool
repair_headers(struct log *log, struct log_failure *failure_out)
{
    for (uint32_t i = 0; i < log->count; i++) {
        struct log_segment *segment = &log->segments[i];
        if (!segment->half) {
            continue;
        }
        log_header_encode(log->header, log->root.salt, segment->serial, log->root.segment_bytes);
        int error = log->disk->write(log->disk->context, segment->file, 0, log->header, LOG_BLOCK);
        if (error != 0) {
            return log_report(failure_out, FATAL_STORAGE,
                              "cannot write segment-%04u of the log: %s", segment->number,
                              strerror(error));
        }
        segment->half = false;
    }
    return true;
}

bool
log_recover(struct log *log, uint64_t mark, struct log_failure *failure_out)
{
    struct leftover leftover = {.exists = false};
    if (!open_segments(log, &leftover, failure_out)) {
        return false;
    }
    struct walk walk = {.log = log, .failure = failure_out, .tail_at = LOG_BLOCK};
    walk.shortened = log->segments[0].serial != 1;
    if (!walk.shortened) {
        walk.expected = 1;
        walk.base = walk.last = log->root.base_index;
    }
    if (!read_segments(&walk) || !check_walk_end(&walk, mark) || !check_snapshot(&walk) ||
        !repair_headers(log, failure_out) || !reuse_leftover(log, &leftover, failure_out)) {
        return false;
    }
    QO_POST(walk.last >= walk.base && walk.last >= log->root.snapshot_index);
    log->active = walk.tail;
    log->position = log_round_up(walk.tail_at);
    log->sequence = log->durable = walk.expected - 1;
    log->chain = walk.chain;
    log->index = walk.last;
    log->next_index = walk.last + 1;
    log->loaded.first_index = walk.base + 1;
    log->loaded.entries = log->loaded_entries;
    log->loaded.count = (size_t)(walk.last - walk.base);
    return true;
}
