/* See row_id.h. Thread: any; pure. */
#include "send/row_id.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/hash.h"
#include "machine/lineage.h"
#include "machine/outline.h"

#define PREFIX "send"
#define RUN_MAX UINT64_C(0xffffffffffff)

/* The check covers this much of each attribute. Stored request ids depend on it. */
enum { CHECKED_BYTES = 1023 };

uint32_t
row_id_origin(const struct record *record)
{
    struct buf text = {0};
    struct bytes state = record->state >= 0
                             ? machine_state_name(record->machine, (uint16_t)record->state)
                             : bytes_text("");
    buf_format(&text, "%" PRId64 " %.*s %s", record->entered_us, BYTES_FORMAT(state),
               record->id != NULL ? record->id : "");
    uint32_t hash = (uint32_t)hash_xxh64(buf_bytes(&text));
    buf_free(&text);
    return hash;
}

uint32_t
row_id_check(const struct machine *latest, const struct machine *machine, uint16_t event,
             json_t *attributes)
{
    struct buf text = {0};
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        struct bytes name = machine_attribute_name(machine, i);
        json_t *value = json_object_getn(attributes, (const char *)name.data, name.size);
        if (value != NULL && !json_is_null(value) && machine_event_sets(machine, event, i) &&
            !lineage_is_personal(latest, name)) {
            char *json = json_dumps(value, JSON_ENCODE_ANY | JSON_COMPACT | JSON_SORT_KEYS);
            size_t end = text.size + CHECKED_BYTES;
            buf_format(&text, "%.*s=%s\n", BYTES_FORMAT(name), json);
            text.size = text.size < end ? text.size : end;
            free(json);
        }
    }
    uint32_t hash = text.size > 0 ? (uint32_t)(hash_xxh64(buf_bytes(&text)) % UINT32_MAX) + 1 : 0;
    buf_free(&text);
    return hash;
}

void
row_id_format(const struct row_id *id, char out[QO_REQUEST_ID_MAX + 1])
{
    char check[sizeof "-ffffffff"] = "";
    if (id->check != 0) {
        (void)snprintf(check, sizeof check, "-%x", id->check);
    }
    (void)snprintf(out, QO_REQUEST_ID_MAX + 1, PREFIX "-%" PRIx64 "-%" PRIx64 "-%x-%x%s",
                   id->run & RUN_MAX, (uint64_t)id->time_us, id->origin, id->ordinal, check);
}

const char *
row_id_parse(const char *text, struct row_id *out)
{
    uint64_t parts[5] = {0};
    if (text == NULL || strncmp(text, PREFIX, strlen(PREFIX)) != 0) {
        return NULL;
    }
    text += strlen(PREFIX);
    for (size_t i = 0; i < 5 && text[0] == '-' && isxdigit((unsigned char)text[1]); i++) {
        char *end = NULL;
        parts[i] = strtoull(text + 1, &end, 16);
        text = end;
    }
    if (parts[0] > RUN_MAX || parts[3] == 0 || (parts[2] | parts[3] | parts[4]) > UINT32_MAX) {
        return NULL;
    }
    *out = (struct row_id){parts[0], (int64_t)parts[1], (uint32_t)parts[2], (uint32_t)parts[3],
                           (uint32_t)parts[4]};
    return text;
}
