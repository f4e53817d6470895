/* See window.h. Thread: any, one at a time. */
#include "window.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/assert.h"
#include "http/print.h"
#include "tools/results.h"

const struct frame frame_hidden = {.id = ""};

/* Copies a string to `*at`, and moves `*at` past the copy. */
static const char *
copy_text(char **at, const char *text)
{
    size_t size = strlen(text) + 1;
    const char *copy = memcpy(*at, text, size);
    *at += size;
    return copy;
}

struct frame *
frame_make(const struct qo_event *event)
{
    static const char at_key[] = "\"at\":";
    json_t *json = json_of_event(event);
    char *data = print_json(json);
    char head[128], shard[12];
    json_decref(json);
    (void)snprintf(shard, sizeof shard, "%u", event->shard);
    int head_size = snprintf(
        head, sizeof head, "id: %llu-%llu\nevent: %.32s\ndata: ", (unsigned long long)event->epoch,
        (unsigned long long)event->seq, event->kind);
    size_t data_size = strlen(data);
    size_t size = (size_t)head_size + data_size + 2;
    struct frame *frame = mem_alloc(sizeof *frame + size + strlen(event->id) +
                                    strlen(event->machine) + strlen(event->to) + strlen(shard) + 4);
    char *text = (char *)(frame + 1);
    memcpy(text, head, (size_t)head_size);
    memcpy(text + head_size, data, data_size);
    memcpy(text + head_size + data_size, "\n\n", 2);
    /* The search cannot match inside a string value, because quotes are escaped there. */
    const char *at = strstr(data, at_key);
    QO_ASSERT(at != NULL);
    uint32_t at_begin = (uint32_t)((size_t)head_size + (size_t)(at - data) + sizeof at_key - 1);
    char *rest = text + size;
    *frame = (struct frame){
        .seq = event->seq,
        .at_us = event->at_us,
        .at_begin = at_begin,
        .at_end = at_begin + (uint32_t)strspn(text + at_begin, "0123456789"),
        .size = (uint32_t)size,
        .text = text,
        .id = copy_text(&rest, event->id),
        .machine = copy_text(&rest, event->machine),
        .to = copy_text(&rest, event->to),
        .shard = copy_text(&rest, shard),
    };
    free(data);
    return frame;
}

json_t *
frame_read_attributes(const struct frame *frame)
{
    static const char key[] = "\"attributes\":";
    /* The first match is the event's own key "attributes": no nested object precedes that key, and
     * the search cannot match inside a string value, because quotes are escaped there. */
    const char *at = strstr(frame->text, key);
    QO_ASSERT(at != NULL);
    at += sizeof key - 1;
    json_t *attributes =
        json_loadb(at, frame->size - (size_t)(at - frame->text), JSON_DISABLE_EOF_CHECK, NULL);
    QO_POST(json_is_object(attributes));
    return attributes;
}

static void
remove_frame(struct window *window, uint64_t seq)
{
    const struct frame **place = &window->frames[seq % GATE_WINDOW_EVENTS];
    window->bytes -= *place == NULL ? 0 : (*place)->size;
    if (*place != &frame_hidden) {
        mem_free((void *)(uintptr_t)*place);
    }
    *place = NULL;
}

static void
remove_first(struct window *window)
{
    remove_frame(window, window->first_seq);
    window->first_seq++;
}

void
window_reset(struct window *window, uint64_t seq)
{
    while (window->first_seq < window->next_seq) {
        remove_first(window);
    }
    window->first_seq = seq;
    window->next_seq = seq;
    window->epoch = 0;
}

static void
append(struct window *window, const struct frame *frame)
{
    while (window->first_seq < window->next_seq &&
           (window->next_seq - window->first_seq == GATE_WINDOW_EVENTS ||
            window->bytes + frame->size > window->bytes_max)) {
        remove_first(window);
    }
    window->frames[window->next_seq % GATE_WINDOW_EVENTS] = frame;
    window->bytes += frame->size;
    window->next_seq++;
}

void
window_add(struct window *window, struct frame *frame)
{
    QO_PRE(frame->seq == window->next_seq);
    append(window, frame);
}

void
window_hide_until(struct window *window, uint64_t seq)
{
    while (window->next_seq < seq) {
        append(window, &frame_hidden);
    }
}

void
window_remove_before(struct window *window, uint64_t seq)
{
    /* Hidden events at the end stay, so that streams at these positions remain in the window. */
    seq = seq < window->next_seq ? seq : window->next_seq;
    while (seq > window->first_seq && window_at(window, seq - 1) == &frame_hidden) {
        seq--;
    }
    while (window->first_seq < seq) {
        remove_first(window);
    }
}

void
window_erase(struct window *window, const char *id)
{
    for (uint64_t seq = window->first_seq; seq < window->next_seq; seq++) {
        const struct frame *frame = window_at(window, seq);
        if (frame != NULL && strcmp(frame->id, id) == 0) {
            remove_frame(window, seq);
        }
    }
}
