/* See lines.h. Thread: main. */
#include "flows/explore/lines.h"

#include "flows/flow.h"
#include "machine/outline.h"
#include "tools/json.h"
#include "tools/times.h"
#include "tools/yaml.h"
#include "wire/writer.h"

#define SECOND_US INT64_C(1000000)
#define DAY_US (86400 * SECOND_US)

void
lines_add_text(json_t *flow, struct bytes text)
{
    struct buf line = {0};
    while (text.size > 0 && (text.data[0] == ' ' || text.data[0] == '\t')) {
        text = bytes_make(text.data + 1, text.size - 1);
    }
    buf_format(&line, "#> ");
    buf_append(&line, text.data, text.size);
    json_add(flow, json_bytes(buf_bytes(&line)));
    buf_free(&line);
}

/* Reports whether a line can have this duration: a number of up to six digits, with a unit. */
static bool
is_writable(int64_t us)
{
    return us > 0 && us % 1000 == 0 && us <= FLOW_WAIT_US_MAX &&
           strspn(machine_duration_text(us).text, "0123456789") <= 6;
}

static json_t *
json_of_time(int64_t time, int64_t now)
{
    char text[TIME_TEXT_SIZE] = "now";
    if (time > now && is_writable(time - now)) {
        (void)snprintf(text, sizeof text, "in %s", machine_duration_text(time - now).text);
    } else if (time != now) {
        time_to_short_text(time, text);
    }
    return json_text(text);
}

static void
put_attributes(struct buf *line, const struct machine *machine, struct bytes attributes,
               int64_t now)
{
    struct buf encoded = {0};
    wire_put_attributes(&encoded, attributes);
    json_t *map = json_of_messagepack(buf_bytes(&encoded)), *value = NULL;
    const char *name = NULL;
    void *next = NULL;
    json_object_foreach_safe(map, next, name, value)
    {
        uint16_t attribute = (uint16_t)machine_attribute_find(machine, bytes_text(name));
        if (machine_attribute_type(machine, attribute) == MACHINE_TIMESTAMP &&
            json_is_integer(value)) {
            json_set(map, name, json_of_time(json_integer_value(value), now));
        }
    }
    buf_format(line, " ");
    yaml_put_line(line, map);
    json_decref(map);
    buf_free(&encoded);
}

/* Appends an id or an actor. If a flow would not read it as such a word, appends it in a map. */
static void
put_name(struct buf *line, const char *key, struct bytes name)
{
    json_t *map = json_object();
    json_set(map, key, json_bytes(name));
    if (flow_is_plain_name(json_string_value(json_object_get(map, key)), strcmp(key, "id") == 0)) {
        buf_append(line, name.data, name.size);
    } else {
        yaml_put_line(line, map);
    }
    json_decref(map);
}

void
lines_add_command(json_t *flow, const struct trial_command *command, const struct situation *after)
{
    const struct situation_order *order = situation_find_id(after, command->id);
    const struct machine *machine = order->definition->machine;
    struct buf line = {0};
    put_name(&line, "id", command->id);
    buf_format(&line, " %.*s", BYTES_FORMAT(command->event));
    if (attributes_count(command->attributes) > 0) {
        put_attributes(&line, machine, command->attributes, after->now);
    }
    if (command->actor.data != NULL) {
        buf_format(&line, " by ");
        put_name(&line, "actor", command->actor);
    }
    buf_format(&line, " -> %.*s", BYTES_FORMAT(machine_state_name(machine, order->state)));
    lines_add_text(flow, buf_bytes(&line));
    buf_free(&line);
}

int64_t
lines_round_wait(int64_t us)
{
    return (us + 999) / 1000 * 1000;
}

void
lines_add_wait(json_t *flow, int64_t us)
{
    us = lines_round_wait(us);
    do {
        int64_t part = us > FLOW_WAIT_US_MAX ? FLOW_WAIT_US_MAX : us;
        if (part > 0 && !is_writable(part)) {
            part -= part % (part > DAY_US ? DAY_US : SECOND_US);
        }
        struct buf line = {0};
        buf_format(&line, "wait %s", part > 0 ? machine_duration_text(part).text : "0s");
        lines_add_text(flow, buf_bytes(&line));
        buf_free(&line);
        us -= part;
    } while (us > 0);
}
