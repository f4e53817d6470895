/* See prepared.h. Thread: one at a time. */
#include "requests/prepared.h"

#include "common/assert.h"
#include "requests/params.h"
#include "wire/writer.h"

static void
encode_named(struct buf *buf, const struct wire_request *wire, const struct named *named)
{
    bool traced = wire->trace.data != NULL;
    QO_PRE((named->count == 0) == (named->params.size == 0));
    wire_put_array(buf, 4);
    wire_put_natural(buf, 0);
    wire_put_natural(buf, wire->msgid);
    wire_put_text(buf, named->method);
    wire_put_array(buf, 1);
    wire_put_map(buf, named->count + (traced ? 2 : 1));
    wire_put_object(buf, named->params);
    wire_put_key(buf, "timeout_ms");
    wire_put_natural(buf, wire->timeout_ms);
    if (traced) {
        wire_put_key(buf, "trace");
        wire_put_text(buf, wire->trace);
    }
}

void
prepared_encode(struct buf *buf, const struct wire_request *wire, const struct named *named)
{
    if (named != NULL && named->method.data != NULL) {
        encode_named(buf, wire, named);
    } else {
        wire_encode_request(buf, wire);
    }
}

void
prepared_set_wait(struct prepared *prepared, uint32_t wait_ms)
{
    struct bytes params = prepared->named.params;
    struct bytes value, pair;
    QO_PRE(wait_ms <= prepared->wire.wait_ms);
    prepared->wire.wait_ms = wait_ms;
    if (!params_find(params, "wait_ms", &value, &pair)) {
        return; /* `named.params` is empty or has no `wait_ms` to update. */
    }
    struct buf changed = {0};
    const uint8_t *after = pair.data + pair.size;
    wire_put_object(&changed, bytes_make(params.data, (size_t)(pair.data - params.data)));
    wire_put_key(&changed, "wait_ms");
    wire_put_natural(&changed, wait_ms);
    wire_put_object(&changed, bytes_make(after, (size_t)(params.data + params.size - after)));
    prepared->named.params = arena_copy(&prepared->arena, buf_bytes(&changed));
    buf_free(&changed);
}
