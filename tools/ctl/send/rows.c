/* See rows.h. Thread: main. */
#include "send/rows.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/assert.h"

static void
pack_string(struct buf *out, const char *text)
{
    text = text != NULL ? text : "";
    buf_append(out, text, strlen(text) + 1);
}

static const char *
unpack_string(const char **at)
{
    const char *text = *at;
    *at += strlen(text) + 1;
    return text;
}

/* Returns the size of the text. `value` may be NULL. */
static uint32_t
pack_json(struct buf *out, json_t *value)
{
    size_t before = out->size;
    char *text = value != NULL ? json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY) : NULL;
    QO_ASSERT(text != NULL || value == NULL); /* The input is valid UTF-8 (tools/input.h). */
    pack_string(out, text);
    free(text);
    return (uint32_t)(out->size - before);
}

static json_t *
unpack_json(const char **at)
{
    const char *text = unpack_string(at);
    return text[0] != '\0' ? json_loads(text, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL) : NULL;
}

#define UNDONE_SUFFIX "u"

/* Reads the id that row_carry_id() has written. */
static void
read_carried_id(struct row *row, struct record *record)
{
    struct row_id id;
    char *end = NULL;
    const char *rest = row_id_parse(record->refused_id, &id);
    if (rest != NULL && rest[0] == '+') {
        row->siblings = (uint32_t)strtoul(rest + 1, &end, 10);
        row->is_carried = end > rest + 1 && (end[0] == '\0' || strcmp(end, UNDONE_SUFFIX) == 0);
    }
    if (row->is_carried) {
        row->was_undone = end[0] != '\0';
        if (row->was_undone) {
            (void)record_reject(record,
                                "the row was sent and then undone; to resend it, " ROW_ADVICE);
        } else if (id.run != 0) {
            /* Without its run, the row looks the same as an equal one that was booked. */
            (void)record_reject(record,
                                "the row was refused with --run, which no longer exists; if "
                                "the order's history does not have it, " ROW_ADVICE);
        }
        row->id.run = id.run;
        row->id.origin = id.origin;
        row->id.ordinal = id.ordinal;
    } else if (record->refused_id[0] != '\0') {
        (void)record_reject(record, "`" RECORD_REFUSED_ID "` is invalid; restore its value");
    }
}

static void
reject_copied_id(struct rows *rows, struct record *record)
{
    char key[QO_ID_MAX + sizeof record->refused_id + 1];
    (void)snprintf(key, sizeof key, "%s %s", record->refused_id, record->id);
    uint64_t line = seen_add(&rows->carried, key, record->line);
    if (line != 0) {
        (void)record_reject(record,
                            "line %llu has the same `" RECORD_REFUSED_ID
                            "`; delete this row, or clear that cell if the row is new",
                            (unsigned long long)line);
    }
}

void
row_carry_id(const struct row *row, struct record *record)
{
    char id[QO_REQUEST_ID_MAX + 1];
    if (record->refused_id[0] == '\0') {
        row_id_format(&row->id, id);
        (void)snprintf(record->refused_id, sizeof record->refused_id, "%s+%u%s", id, row->siblings,
                       row->match == MATCH_UNDONE || row->was_undone ? UNDONE_SUFFIX : "");
    }
}

/* A plain date covers its day. A whole minute covers its seconds, which spreadsheets drop. */
static int64_t
find_period_end(const struct record *record)
{
    if (record->entered_day.alone) {
        return date_next_day(record->entered_day);
    }
    return record->entered_us + (record->entered_us % MINUTE_US == 0 ? MINUTE_US : 1);
}

static struct row
pack_row(struct rows *rows, struct record *record, bool keeps_source)
{
    struct row row = {.id = {.time_us = record->entered_us, .origin = row_id_origin(record)},
                      .line = record->line,
                      .until_us = find_period_end(record),
                      .offset = rows->text.size,
                      .state = record->state};
    read_carried_id(&row, record);
    if (row.is_carried && record->problem == NULL) {
        reject_copied_id(rows, record);
    }
    row.is_valid = record->problem == NULL;
    row.has_values = json_object_size(record->attributes) > 0;
    /* The user may have no right to read the order of another machine. */
    pack_string(&rows->text, record->is_foreign ? "" : record->id);
    pack_string(&rows->text, record->request_id);
    pack_string(&rows->text, record->problem);
    pack_string(&rows->text, row.is_carried ? "" : record->refused_id);
    row.size = pack_json(&rows->text, row.is_valid ? record->attributes : NULL);
    (void)pack_json(&rows->text, keeps_source ? record->source : NULL);
    buf_put_le32(&rows->text, (uint32_t)record->money_notes.size);
    buf_append(&rows->text, record->money_notes.data, record->money_notes.size);
    return row;
}

struct record
rows_record(const struct rows *rows, const struct row *row)
{
    const char *at = rows_order(rows, row);
    const char *id = unpack_string(&at);
    const char *request_id = unpack_string(&at);
    const char *problem = unpack_string(&at);
    struct record record = {.line = row->line,
                            .id = memcpy(mem_alloc(strlen(id) + 1), id, strlen(id) + 1),
                            .machine = rows->machine,
                            .state = row->state,
                            .entered_us = row->id.time_us};
    (void)snprintf(record.request_id, sizeof record.request_id, "%s", request_id);
    (void)snprintf(record.refused_id, sizeof record.refused_id, "%s", unpack_string(&at));
    record.attributes = unpack_json(&at);
    record.source = unpack_json(&at);
    buf_append(&record.money_notes, at + sizeof(uint32_t), get_le32((const uint8_t *)at));
    if (record.attributes == NULL) {
        (void)record_reject(&record, "%s", row->is_valid ? "the attributes are invalid" : problem);
    }
    return record;
}

const char *
rows_order(const struct rows *rows, const struct row *row)
{
    return (const char *)rows->text.data + row->offset;
}

const char *
rows_request_id(const struct rows *rows, const struct row *row)
{
    const char *at = rows_order(rows, row);
    (void)unpack_string(&at);
    return at;
}

static void
link_rows(struct rows *rows)
{
    struct seen orders = {0};
    /* For the first row of each order, the index of its last row so far. */
    size_t *last = mem_alloc((rows->count + 1) * sizeof *last);
    for (size_t i = 0; i < rows->count; i++) {
        uint64_t first = seen_add(&orders, rows_order(rows, &rows->list[i]), i + 1);
        if (first != 0) {
            rows->list[last[first - 1]].next = &rows->list[i];
        }
        rows->list[i].is_first = first == 0;
        last[first != 0 ? first - 1 : i] = i;
    }
    mem_free(last);
    seen_free(&orders);
}

void
rows_read(struct rows *rows, struct records *records, bool keeps_source)
{
    struct record record;
    size_t capacity = 0;
    while (records_next(records, &record)) {
        if (rows->count == capacity) {
            capacity = capacity * 2 + QO_IDS_MAX;
            rows->list = mem_realloc(rows->list, capacity * sizeof *rows->list);
        }
        rows->machine = record.machine;
        rows->has_created = rows->has_created || record.created_us != 0;
        rows->has_entered = rows->has_entered || record.entered_us != 0;
        rows->list[rows->count++] = pack_row(rows, &record, keeps_source);
        record_release(&record);
    }
    link_rows(rows);
}

void
rows_free(struct rows *rows)
{
    mem_free(rows->list);
    seen_free(&rows->carried);
    buf_free(&rows->text);
}
