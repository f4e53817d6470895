/* See losses.h. Thread: main. */
#include "flows/losses.h"

#include <stdio.h>
#include <string.h>

#include "tools/json.h"
#include "tools/text.h"

static bool
is_same_loss(json_t *one, json_t *other)
{
    static const char *const keys[] = {"line", "machine", "event", "effect", "code", "attribute"};
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        json_t *a = json_object_get(one, keys[i]), *b = json_object_get(other, keys[i]);
        if (a != b && !json_equal(a, b)) {
            return false;
        }
    }
    return true;
}

static json_t *
json_of_loss(uint32_t line, const struct lost_effect *lost)
{
    json_t *loss = json_object();
    json_set(loss, "line", json_natural(line));
    json_set(loss, "count", json_natural(1));
    json_set(loss, "machine", json_bytes(machine_name(lost->definition->machine)));
    json_set(loss, "event", json_bytes(definition_event_name(lost->definition, lost->event)));
    json_set(loss, "id", json_bytes(lost->id));
    json_set(loss, "effect", json_bytes(lost->effect));
    json_set(loss, "order", json_bytes(lost->order));
    json_set(loss, "code", json_text(error_code(lost->error)));
    if (lost->attribute.size > 0) {
        json_set(loss, "attribute", json_bytes(lost->attribute));
    }
    return loss;
}

void
losses_add(json_t *losses, uint32_t line, const struct lost_effect *lost)
{
    json_t *loss = json_of_loss(line, lost);
    for (size_t i = 0; i < json_array_size(losses); i++) {
        json_t *known = json_array_get(losses, i), *count = json_object_get(known, "count");
        if (is_same_loss(known, loss)) {
            (void)json_integer_set(count, json_integer_value(count) + 1);
            json_decref(loss);
            return;
        }
    }
    json_add(losses, loss);
}

/* Appends `before` and the string under `key`, if the loss has it. */
static void
put_field(struct buf *out, const char *before, json_t *loss, const char *key)
{
    const char *text = json_string_value(json_object_get(loss, key));
    if (text != NULL) {
        buf_format(out, "%s", before);
        text_show(out, bytes_text(text));
    }
}

static void
put_loss(struct buf *out, const char *path, json_t *loss)
{
    json_int_t count = json_integer_value(json_object_get(loss, "count"));
    const char *code = json_string_value(json_object_get(loss, "code"));
    text_show(out, bytes_text(path));
    buf_format(out, ":%lld: warning: %lld lost effect%s",
               json_integer_value(json_object_get(loss, "line")), count,
               count == 1 ? "" : "s, such as");
    put_field(out, ": ", loss, "order");
    put_field(out, " ", loss, "effect");
    put_field(out, ", sent by ", loss, "id");
    put_field(out, " ", loss, "event");
    put_field(out, ": ", loss, "code");
    put_field(out, " ", loss, "attribute");
    if (strcmp(code, error_code(QO_ALREADY_EXISTS)) == 0) {
        buf_format(out, "; to generate a new id each time, `set` the id's attribute to nil");
    }
    buf_format(out, "\n");
}

void
losses_print(const char *path, json_t *losses)
{
    for (size_t i = 0; i < json_array_size(losses); i++) {
        struct buf out = {0};
        put_loss(&out, path, json_array_get(losses, i));
        (void)fwrite(out.data, 1, out.size, stderr);
        buf_free(&out);
    }
}
