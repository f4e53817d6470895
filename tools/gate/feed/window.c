/* See window.h. Thread: any, one at a time. */
#include "window.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/assert.h"
#include "common/hash.h"
#include "owners/answers.h"
#include "tools/print.h"
#include "tools/results.h"
#include "wire/reader.h"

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

/* Appends the list for `frame->resources`. */
static void
list_resources(const struct qo_event *event, struct buf *out)
{
    struct qo_value value = {0};
    (void)qo_event_value(event, "levels", &value);
    struct wire_reader levels = wire_reader_of(bytes_make(value.raw, value.raw_size));
    for (uint32_t kinds = wire_read_map(&levels); kinds > 0; kinds--) {
        struct bytes kind = wire_read_text(&levels);
        buf_append(out, kind.data, kind.size);
        buf_put_u8(out, 0);
        for (uint32_t names = wire_read_map(&levels); names > 0; names--) {
            struct bytes name = wire_read_text(&levels);
            (void)wire_skip(&levels, NULL);
            buf_append(out, kind.data, kind.size);
            buf_put_u8(out, '/');
            buf_append(out, name.data, name.size);
            buf_put_u8(out, 0);
        }
    }
    buf_put_u8(out, 0);
}

struct frame *
frame_make(const struct qo_event *event)
{
    char head[128], shard[12];
    struct buf text = {0}, offsets = {0}, resources = {0};
    struct qo_value map = {0}, flag = {0};
    (void)snprintf(shard, sizeof shard, "%u", event->shard);
    int head_size = snprintf(
        head, sizeof head, "id: %llu-%llu\nevent: %.32s\ndata: ", (unsigned long long)event->epoch,
        (unsigned long long)event->seq, event->kind);
    buf_append(&text, head, (size_t)head_size);
    (void)qo_event_value(event, NULL, &map);
    (void)print_messagepack(
        &text, bytes_make(map.raw, map.raw_size),
        (struct print_options){.times = time_keys_of("Event"), .offsets = &offsets});
    buf_append(&text, "\n\n", 2);
    list_resources(event, &resources);
    struct frame *frame =
        mem_alloc(sizeof *frame + offsets.size + text.size + resources.size + strlen(event->id) +
                  strlen(event->machine) + strlen(event->to) + strlen(shard) + 4);
    char *copy = (char *)frame->time_offsets + offsets.size, *rest = copy + text.size;
    *frame = (struct frame){
        .seq = event->seq,
        .size = (uint32_t)text.size,
        .times_count = (uint32_t)(offsets.size / sizeof frame->time_offsets[0]),
        .text = memcpy(copy, text.data, text.size),
        .id = copy_text(&rest, event->id),
        .machine = copy_text(&rest, event->machine),
        .to = copy_text(&rest, event->to),
        .shard = copy_text(&rest, shard),
        .owners = "",
        .is_shortened = qo_event_value(event, "shortened", &flag) && flag.boolean,
    };
    frame->resources = memcpy(rest, resources.data, resources.size);
    if (offsets.size > 0) {
        memcpy(frame->time_offsets, offsets.data, offsets.size);
    }
    buf_free(&resources);
    buf_free(&offsets);
    buf_free(&text);
    return frame;
}

static void
add_owner(struct buf *list, const struct qo_event *event, const char *owner, const json_t *visible)
{
    buf_append(list, owner, strlen(owner) + 1);
    owner_put_event(list, event, visible);
    buf_put_u8(list, 0);
}

static void
add_former_owners(struct buf *list, const struct qo_event *event)
{
    struct qo_value value = {0};
    json_t *owners = qo_event_value(event, "former_owners", &value) ? json_of_value(&value) : NULL;
    for (size_t i = 0; i < json_array_size(owners); i++) {
        const char *owner = json_string_value(json_array_get(owners, i));
        buf_append(list, owner, strlen(owner) + 1);
        owner_put_gone(list, event);
        buf_put_u8(list, 0);
    }
    json_decref(owners);
}

struct frame *
frame_make_owned(const struct qo_event *event, const char *owner)
{
    struct buf list = {0};
    struct qo_value value = {0};
    json_t *owners = qo_event_value(event, "owners", &value) ? json_of_value(&value) : NULL;
    for (void *at = json_object_iter(owners); at != NULL; at = json_object_iter_next(owners, at)) {
        add_owner(&list, event, json_object_iter_key(at), json_object_iter_value(at));
    }
    json_decref(owners);
    add_former_owners(&list, event);
    if (owner != NULL) {
        add_owner(&list, event, owner, NULL);
    }
    buf_put_u8(&list, 0);
    struct frame *frame =
        mem_alloc(sizeof *frame + list.size + strlen(event->id) + strlen(event->machine) + 2);
    char *rest = (char *)frame->time_offsets + list.size;
    *frame = (struct frame){.seq = event->seq, .size = (uint32_t)list.size};
    frame->owners = memcpy(frame->time_offsets, list.data, list.size);
    frame->id = copy_text(&rest, event->id);
    frame->machine = copy_text(&rest, event->machine);
    buf_free(&list);
    return frame;
}

const char *
frame_next_owner(const char *owner)
{
    const char *text = owner + strlen(owner) + 1;
    return text + strlen(text) + 1;
}

const char *
frame_text_for(const struct frame *frame, const char *owner)
{
    for (const char *one = frame->owners; *one != '\0'; one = frame_next_owner(one)) {
        if (strcmp(one, owner) == 0) {
            return one + strlen(one) + 1;
        }
    }
    return NULL;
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
    memset(window->buckets, 0, sizeof window->buckets); /* A restore reuses sequence numbers. */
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

static uint64_t *
bucket_of(struct window *window, const char *id)
{
    return &window->buckets[hash_xxh64(bytes_text(id)) % GATE_WINDOW_BUCKETS];
}

void
window_add(struct window *window, struct frame *frame)
{
    QO_PRE(frame->seq == window->next_seq && frame->seq != 0);
    uint64_t *bucket = bucket_of(window, frame->id);
    frame->earlier_seq = *bucket;
    *bucket = frame->seq;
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
    uint64_t *link = bucket_of(window, id);
    while (*link != 0 && *link >= window->first_seq) {
        struct frame *frame = (struct frame *)(uintptr_t)window_at(window, *link);
        if (strcmp(frame->id, id) == 0) {
            *link = frame->earlier_seq;
            remove_frame(window, frame->seq);
        } else {
            link = &frame->earlier_seq;
        }
    }
}
