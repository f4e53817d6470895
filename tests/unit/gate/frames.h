/* Makes frames for the tests of the feed, from events that libquorder has decoded. */
#ifndef TESTS_UNIT_GATE_FRAMES_H
#define TESTS_UNIT_GATE_FRAMES_H

#include "feed/window.h"
#include "results/decode.h"
#include "support/test.h"
#include "tools/json.h"

/* Takes ownership of `json`, which has the keys of an event. */
static inline struct frame *
frame_of_json(json_t *json)
{
    struct buf packed = {0};
    struct arena arena = {0};
    struct qo_event *event = NULL;
    assert_true(json_to_messagepack(json, &packed));
    const struct body *body = body_copy(&arena, buf_bytes(&packed));
    const struct wire_page page = {.elements = body->raw, .count = 1};
    assert_true(decode_events(&arena, body, &page, &event));
    struct frame *frame = frame_make(event);
    arena_free(&arena);
    buf_free(&packed);
    json_decref(json);
    return frame;
}

#endif
