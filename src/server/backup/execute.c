/* See execute.h. Thread: main. */
#include "execute.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "apply/apply.h"
#include "common/arena.h"
#include "common/assert.h"
#include "common/moment.h"

/* A restore with --until may have to stop in the middle of an entry, at the requested event. So
 * once that event is fewer than NEAR_EVENTS events ahead, entries are executed one command at a
 * time. Before that, they are executed as a whole. This cannot overshoot, because no entry produces
 * NEAR_EVENTS events. */
enum { NEAR_EVENTS = 100000 };

/* In --until, a number below this one is the seq of an event. Any other number is a time in
 * microseconds since 1970; as a time, TIMES_BEGIN is in 1973. */
#define TIMES_BEGIN UINT64_C(100000000000000)

bool
restore_until_read(const char *text, struct restore_until *until)
{
    char *end;
    *until = (struct restore_until){0};
    if (moment_read(text, &until->time)) {
        return true;
    }
    errno = 0;
    bool is_index = text[0] == '@';
    text += is_index ? 1 : 0;
    uint64_t number = text[0] >= '0' && text[0] <= '9' ? strtoull(text, &end, 10) : 0;
    if (number == 0 || *end != '\0' || errno != 0 || number > INT64_MAX) {
        return false;
    }
    if (is_index) {
        until->index = number;
        return true;
    }
    until->seq = number < TIMES_BEGIN ? number : 0;
    until->time = number < TIMES_BEGIN ? 0 : (int64_t)number;
    return true;
}

struct execution {
    struct apply *apply;
    struct restore_until until;
    /* The index under which the last entry was executed. When an entry is split into single
     * commands, each of them needs its own index, so this index may be higher than in the original
     * log. That is allowed, since the restored cluster has a new log. */
    uint64_t index;
    struct arena results, commands;
    struct buf one; /* An entry with one command. */
    bool damaged;
};

static void
execute_step(struct execution *execution, uint64_t index, uint64_t term, struct bytes entry)
{
    struct apply_results results;
    execution->index = index > execution->index ? index : execution->index + 1;
    arena_reset(&execution->results);
    apply_execute(execution->apply, execution->index, term, entry, &execution->results, &results);
    apply_commit(execution->apply);
    QO_POST(apply_applied(execution->apply)->index == execution->index);
}

static bool
has_event(const struct execution *execution)
{
    return execution->until.seq > 0 && apply_applied(execution->apply)->seq >= execution->until.seq;
}

static bool
is_removal(const struct command *command)
{
    return command->kind == COMMAND_KEEP && command->keep->action == KEEP_REMOVE;
}

/* Reports whether the commands have the same results when each is in an entry of its own.
 * Forgetting and removing both skip orders that the same entry has changed (apply/forget.c,
 * apply/keep.c). A removal affects only ended orders, so only an amendment matters to it. */
static bool
can_split(struct execution *execution, const struct entry_header *header, struct cursor commands)
{
    struct command command;
    bool forgets = false, removes = false, amends = false;
    arena_reset(&execution->commands);
    for (uint32_t i = 0; i < header->count; i++) {
        if (!entry_next(&commands, &execution->commands, &command)) {
            return true; /* execute_commands() reports the damage. */
        }
        forgets = forgets || command.kind == COMMAND_FORGET ||
                  (command.kind == COMMAND_KEEP && command.keep->action == KEEP_FORGET);
        removes = removes || is_removal(&command);
        for (uint32_t at = 0; at < command.operations_count; at++) {
            amends = amends || command.operations[at].kind == OPERATION_AMEND;
        }
    }
    return !forgets && !(removes && amends);
}

/* Executes commands of an entry one by one, until the requested event exists. If `removals` is set,
 * executes only the removals; otherwise only the other commands. */
static void
execute_commands(struct execution *execution, const struct journal_entry *entry,
                 const struct entry_header *header, struct cursor commands, bool removals)
{
    struct entry_header alone = *header;
    struct command command;
    alone.count = 1;
    arena_reset(&execution->commands);
    for (uint32_t i = 0; i < header->count && !has_event(execution); i++) {
        if (!entry_next(&commands, &execution->commands, &command)) {
            execution->damaged = true;
            return;
        }
        if (is_removal(&command) == removals) {
            entry_begin(&execution->one);
            entry_add(&execution->one, &command);
            entry_end(&execution->one, &alone);
            execute_step(execution, entry->index, entry->term, buf_bytes(&execution->one));
        }
    }
}

static bool
execute_entry(void *context, const struct journal_entry *entry)
{
    struct execution *execution = context;
    struct entry_header header;
    struct cursor commands;
    uint64_t seq = apply_applied(execution->apply)->seq;
    if (entry->bytes.data == NULL) {
        return true; /* One of Raft's own entries. */
    }
    if (!entry_open(entry->bytes, &header, &commands)) {
        execution->damaged = true;
        return false;
    }
    if (execution->until.index > 0 && entry->index > execution->until.index) {
        return false;
    }
    if (execution->until.time > 0 && header.time > execution->until.time) {
        return false;
    }
    if (execution->until.seq > 0 && seq + NEAR_EVENTS > execution->until.seq &&
        can_split(execution, &header, commands)) {
        /* A removal takes effect at the end of its entry, wherever it is listed (apply/keep.c). */
        execute_commands(execution, entry, &header, commands, false);
        execute_commands(execution, entry, &header, commands, true);
    } else {
        execute_step(execution, entry->index, entry->term, entry->bytes);
    }
    return !execution->damaged && !has_event(execution);
}

/* Returns whether the log reaches the requested event, entry or time. */
static bool
check_reached(const struct execution *execution, const struct series *series, char *why_out)
{
    char time[MOMENT_TEXT_SIZE];
    const struct applied_point *point = apply_applied(execution->apply);
    int64_t last = series->time > point->time ? series->time : point->time;
    moment_to_text(last, time);
    if (execution->damaged) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX, "%.400s has an entry that cannot be executed",
                       series->directory);
    } else if (point->seq < execution->until.seq) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX,
                       "the backup ends with event %" PRIu64 ": omit --until to restore all of it",
                       point->seq);
    } else if (point->index < execution->until.index) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX,
                       "the backup ends with log entry %" PRIu64
                       ", and the other members have more: use a newer copy of the backup",
                       point->index);
    } else if (execution->until.time > last) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX,
                       "the backup ends at %s: omit --until to restore all of it", time);
    } else {
        return true;
    }
    return false;
}

/* Adds a hint to the error message: the value of --until that restores everything before the
 * damage, the gap in the log, or the next epoch. */
static void
append_last_event(const struct execution *execution, char *why_out)
{
    size_t size = strlen(why_out);
    uint64_t seq = apply_applied(execution->apply)->seq;
    if (seq > 0) {
        (void)snprintf(why_out + size, ARCHIVE_WHY_MAX - size,
                       ". `--until %" PRIu64 "` restores everything before that", seq);
    }
}

bool
execute_log(struct store *store, const struct series *series, struct restore_until until,
            char *why_out)
{
    struct execution execution = {.until = until, .index = store_applied(store)->index};
    execution.apply = apply_open(store, NULL);
    uint64_t epoch = store_applied(store)->epoch;
    bool right = has_event(&execution) || series_walk(series, epoch, execution.index + 1,
                                                      execute_entry, &execution, why_out);
    if (right && until.seq == 0 && until.index == 0) {
        /* An event or an entry is a position in this epoch. A time, or the end, may be later. */
        right = series_check_epoch(series, epoch, until.time, why_out);
    }
    if (!right) {
        append_last_event(&execution, why_out);
    }
    right = right && check_reached(&execution, series, why_out);
    apply_close(execution.apply);
    arena_free(&execution.results);
    arena_free(&execution.commands);
    buf_free(&execution.one);
    return right;
}
