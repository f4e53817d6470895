/* access.list and audit.read, see reading.h. Thread: reader. */
#include <stdlib.h>

#include "apply/audit.h"
#include "common/assert.h"
#include "common/right.h"
#include "requests/handler.h"
#include "requests/reading.h"
#include "store/principals.h"
#include "wire/writer.h"

/* Bytes of a message that are kept free for the fields outside its list. */
enum { PAGE_END_ROOM = 512 };

static void
put_principal(struct buf *out, const struct principal *principal)
{
    char hex[2 * sizeof principal->tokens[0].bytes + 1];
    uint32_t newest = principal->tokens_count == 1 ? 1 : principal->newest_token;
    wire_put_map(out, 6);
    wire_put_key(out, "name");
    wire_put_text(out, principal->name);
    wire_put_grants(out, &(struct wire_grants){
                             .rights = principal->rights,
                             .roles_count = principal->roles_count,
                             .machines_count = principal->machines_count,
                             .roles = principal->roles,
                             .machines = principal->machines,
                         });
    wire_put_key(out, "tokens");
    wire_put_array(out, principal->tokens_count);
    for (uint32_t i = 0; i < principal->tokens_count; i++) {
        hash_hex(bytes_make(principal->tokens[i].bytes, sizeof principal->tokens[i].bytes), hex);
        wire_put_text(out, bytes_text(hex));
    }
    wire_put_key(out, "newest_token");
    if (newest == 0) {
        wire_put_nil(out);
    } else {
        const struct sha256 *token = &principal->tokens[newest - 1];
        hash_hex(bytes_make(token->bytes, sizeof token->bytes), hex);
        wire_put_text(out, bytes_text(hex));
    }
}

/* The cursor is the last name of the previous page. */
static void
read_access_list(struct reading *reading)
{
    const struct wire_request *wire = reading->wire;
    struct buf items = {0};
    struct bytes last = wire->cursor;
    uint32_t count = 0;
    bool more = false;
    const struct principal *principal = store_next_principal(reading->store, last);
    while (principal != NULL && !more) {
        size_t before = items.size;
        put_principal(&items, principal);
        more = count == wire->limit || items.size > QO_MESSAGE_MAX - PAGE_END_ROOM;
        if (more) {
            items.size = before;
        } else {
            count++;
            last = arena_copy(&reading->job->arena, principal->name);
        }
        principal_release(principal);
        principal = more ? NULL : store_next_principal(reading->store, last);
    }
    wire_put_result(reading->out, wire->msgid);
    wire_put_map(reading->out, 3);
    wire_put_key(reading->out, "enabled");
    wire_put_boolean(reading->out, store_access_on(reading->store));
    wire_put_key(reading->out, "principals");
    wire_put_array(reading->out, count);
    buf_append(reading->out, items.data, items.size);
    wire_put_key(reading->out, "cursor");
    wire_put_text(reading->out, more ? last : BYTES_NONE);
    buf_free(&items);
}

static void
put_record(struct buf *out, const struct audit *audit)
{
    wire_put_map(out, audit->has_capacities ? 7 : 5);
    wire_put_key(out, "number");
    wire_put_natural(out, audit->number);
    wire_put_key(out, "at");
    wire_put_integer(out, audit->at);
    wire_put_key(out, "principal");
    wire_put_text(out, audit->principal);
    wire_put_key(out, "method");
    wire_put_text(out, audit->method);
    wire_put_key(out, "target");
    wire_put_text(out, audit->target);
    if (audit->has_capacities) {
        wire_put_key(out, "capacity_before");
        wire_put_integer(out, audit->capacity_before);
        wire_put_key(out, "capacity");
        wire_put_integer(out, audit->capacity);
    }
}

static void
read_audit(struct reading *reading)
{
    const struct wire_request *wire = reading->wire;
    struct buf items = {0};
    struct audit_reader reader;
    uint64_t next = wire->has_from ? wire->from : 0;
    uint32_t count = 0;
    if (wire->descending && !wire->has_from) {
        next = UINT64_MAX;
    } else if (!wire->descending && next == 0) {
        next = 1;
    }
    audit_reader_open(&reader, reading->view, next, wire->descending);
    const struct audit *audit = audit_reader_next(&reader);
    while (audit != NULL && count < wire->limit &&
           items.size < QO_MESSAGE_MAX - 2 * PAGE_END_ROOM) {
        put_record(&items, audit);
        count++;
        next = wire->descending ? audit->number - 1 : audit->number + 1;
        audit = audit_reader_next(&reader);
    }
    next = wire->descending && audit == NULL ? 0 : next;
    audit_reader_close(&reader);
    wire_put_result(reading->out, wire->msgid);
    wire_put_map(reading->out, 2);
    wire_put_key(reading->out, "records");
    wire_put_array(reading->out, count);
    buf_append(reading->out, items.data, items.size);
    wire_put_key(reading->out, "next");
    wire_put_natural(reading->out, next);
    buf_free(&items);
}

HANDLER(WIRE_ACCESS_LIST) = {.read = read_access_list};
HANDLER(WIRE_AUDIT_READ) = {.read = read_audit};
