/*
 * Writes and reads the records of the audit log (apply/audit.h). Thread: state; any thread may use
 * a reader.
 *
 *   record  at:le64 principal:bytes8 method:bytes8 target:bytes8 [others:le64 [capacities]]
 *   capacities  before:le64 after:le64; only in the series AUDIT_CAPACITIES
 *   bytes8  a length of 8 bits, then that many bytes; an empty string means absent
 *
 * `others` counts the earlier records of the other series, so the number of a record is its serial
 * plus `others`. It is omitted at the end of a record if it is 0, as it always is below LEVEL_7.
 */
#include "apply/audit.h"

#include <stdio.h>

#include "cluster/cluster.h"
#include "common/assert.h"
#include "common/level.h"
#include "state.h"
#include "wire/methods.h"

/* Returns the string `machine@version` for the definition in the command. The command has either
 * stored this definition or found that it was already stored. */
static struct bytes
definition_target(const struct command_result *result, char out[QO_NAME_MAX + 16])
{
    const struct machine *machine = result->outcomes[0].definition->machine;
    (void)snprintf(out, QO_NAME_MAX + 16, "%.*s@%u", BYTES_FORMAT(machine_name(machine)),
                   machine_version(machine));
    return bytes_text(out);
}

/* Frequent commands have their own series: one undo could otherwise displace the whole log. */
static enum audit_series
choose_series(const struct apply *apply, const struct command *command)
{
    if (command->kind == COMMAND_RESOURCE && apply->applied.level >= FEATURE_CAPACITY_AUDIT) {
        return AUDIT_CAPACITIES;
    }
    return bytes_equal(command->caller->method, wire_method_name(WIRE_ORDER_BATCH)) ? AUDIT_BATCHES
                                                                                    : AUDIT_GENERAL;
}

void
audit_keep(struct apply *apply, uint32_t number, const struct command *command,
           const struct command_result *result)
{
    const struct caller *caller = command->caller;
    char text[QO_NAME_MAX + 16];
    QO_PRE(caller != NULL && caller->method.size > 0 && !result->failed);
    if (result->unaudited) {
        return;
    }
    struct bytes target =
        command->kind == COMMAND_DEFINITION ? definition_target(result, text) : caller->target;
    struct buf *out = &apply->encoded;
    buf_clear(out);
    buf_put_le64(out, (uint64_t)apply->applied.time);
    buf_put_bytes8(out, caller->principal);
    buf_put_bytes8(out, caller->method);
    buf_put_bytes8(out, target);
    const enum audit_series series = choose_series(apply, command);
    uint64_t others = 0;
    for (enum audit_series other = 0; other < AUDIT_SERIES; other++) {
        others += other != series ? apply->audits[other] : 0;
    }
    if (others > 0 || series == AUDIT_CAPACITIES) {
        buf_put_le64(out, others);
    }
    if (series == AUDIT_CAPACITIES) {
        buf_put_le64(out, (uint64_t)result->capacity_before);
        buf_put_le64(out, (uint64_t)command->capacity);
    }
    store_put_audit(apply->store, series, ++apply->audits[series], buf_bytes(out));
    trail_add(apply, number, 0, TRAIL_AUDITED, hash_xxh64(buf_bytes(out)));
}

/* -- Reading ------------------------------------------------------------------------------- */

static struct bytes
present_or_none(struct bytes text)
{
    return text.size == 0 ? BYTES_NONE : text;
}

static void
decode_head(struct audit_head *head, enum audit_series series)
{
    struct cursor cursor = cursor_of(buf_bytes(&head->encoded));
    struct audit *audit = &head->audit;
    audit->at = (int64_t)cursor_le64(&cursor);
    audit->principal = present_or_none(cursor_bytes8(&cursor));
    audit->method = cursor_bytes8(&cursor);
    audit->target = present_or_none(cursor_bytes8(&cursor));
    audit->number = head->serial + (cursor_done(&cursor) ? 0 : cursor_le64(&cursor));
    audit->has_capacities = series == AUDIT_CAPACITIES;
    if (audit->has_capacities) {
        audit->capacity_before = (int64_t)cursor_le64(&cursor);
        audit->capacity = (int64_t)cursor_le64(&cursor);
    }
    if (!cursor_done(&cursor)) {
        qo_fatal(FATAL_CORRUPT, "audit record %llu is corrupt", (unsigned long long)head->serial);
    }
}

/* Loads the first record of the series whose serial is at least `from`. */
static const struct audit_head *
load_head(struct audit_reader *reader, enum audit_series series, uint64_t from)
{
    struct audit_head *head = &reader->heads[series];
    buf_clear(&head->encoded);
    head->serial = store_view_get_audit(reader->view, series, from, &head->encoded);
    if (head->serial != 0) {
        decode_head(head, series);
    }
    return head;
}

/* Returns the serial of the last record whose number is at most `number`, or 0. This is a binary
 * search. A serial is never greater than the number of its record. */
static uint64_t
find_serial(struct audit_reader *reader, enum audit_series series, uint64_t number)
{
    uint64_t serial = 0;
    for (uint64_t bit = UINT64_C(1) << 63u; bit != 0; bit >>= 1u) {
        if ((serial | bit) <= number) {
            const struct audit_head *head = load_head(reader, series, serial | bit);
            serial |= head->serial != 0 && head->audit.number <= number ? bit : 0;
        }
    }
    return serial;
}

/* Moves to the record with this serial, or else to the next one in the reader's direction. */
static void
move_head(struct audit_reader *reader, enum audit_series series, uint64_t serial)
{
    /* Serials have no gaps, so if this one is missing, all older ones are missing too. */
    if (serial == 0 ||
        (load_head(reader, series, serial)->serial != serial && reader->descending)) {
        reader->heads[series].serial = 0;
    }
}

void
audit_reader_open(struct audit_reader *reader, struct store_view *view, uint64_t from,
                  bool descending)
{
    *reader = (struct audit_reader){.view = view, .descending = descending};
    for (enum audit_series series = 0; series < AUDIT_SERIES; series++) {
        move_head(reader, series,
                  descending ? find_serial(reader, series, from)
                             : find_serial(reader, series, from > 0 ? from - 1 : 0) + 1);
    }
}

const struct audit *
audit_reader_next(struct audit_reader *reader)
{
    struct audit_head *next = reader->returned;
    if (next != NULL) {
        move_head(reader, (enum audit_series)(next - reader->heads),
                  reader->descending ? next->serial - 1 : next->serial + 1);
    }
    next = NULL;
    for (struct audit_head *head = reader->heads; head < reader->heads + AUDIT_SERIES; head++) {
        if (head->serial != 0 &&
            (next == NULL || (head->audit.number > next->audit.number) == reader->descending)) {
            next = head;
        }
    }
    reader->returned = next;
    return next != NULL ? &next->audit : NULL;
}

void
audit_reader_close(struct audit_reader *reader)
{
    for (enum audit_series series = 0; series < AUDIT_SERIES; series++) {
        buf_free(&reader->heads[series].encoded);
    }
}
