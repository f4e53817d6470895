/* See tables/bounds.h. Thread: any. */
#include "tables/bounds.h"

#include "machine/outline.h"
#include "tools/times.h"

static json_t *
given_value(const struct machine *machine, uint16_t attribute, json_t *given)
{
    struct bytes name = machine_attribute_name(machine, attribute);
    return json_object_getn(given, (const char *)name.data, name.size);
}

static struct machine_bound
get_bound(const struct machine *machine, uint16_t attribute, bool is_max)
{
    return is_max ? machine_attribute_max(machine, attribute)
                  : machine_attribute_min(machine, attribute);
}

/* Returns the value of a bound as a new reference. Returns NULL if there is no bound, or if the
 * bound refers to another attribute and `given` has no value for that attribute. */
static json_t *
get_bound_value(const struct machine *machine, uint16_t attribute, struct machine_bound bound,
                json_t *given)
{
    if (!bound.given) {
        return NULL;
    }
    if (bound.attribute >= 0) {
        return json_incref(given_value(machine, (uint16_t)bound.attribute, given));
    }
    bool is_number = machine_attribute_type(machine, attribute) == MACHINE_NUMBER;
    return is_number ? json_real(bound.number) : json_integer(bound.integer);
}

static bool
is_beyond(json_t *value, json_t *bound, bool is_max)
{
    if (json_is_integer(value) && json_is_integer(bound)) {
        json_int_t a = json_integer_value(value), b = json_integer_value(bound);
        return is_max ? a > b : a < b;
    }
    double a = json_number_value(value), b = json_number_value(bound);
    return json_is_number(value) && json_is_number(bound) && (is_max ? a > b : a < b);
}

static void
put_number(struct buf *out, enum machine_type type, json_t *number)
{
    char time[TIME_TEXT_SIZE];
    if (type == MACHINE_TIMESTAMP) {
        time_to_short_text(json_integer_value(number), time);
        buf_format(out, "%s", time);
    } else if (json_is_integer(number)) {
        buf_format(out, "%lld", (long long)json_integer_value(number));
    } else {
        buf_format(out, "%.15g", json_real_value(number));
    }
}

/* Appends the value that violates the bound, as in ", not 99". For a map of counts, appends the
 * first count that violates it, as in ", not mug=99". Appends nothing if `value` is within the
 * bound. This happens if a rule of the event has computed the refused value, because `value` is
 * then the attribute's value before the event. */
static void
put_refused_value(struct buf *out, enum machine_type type, json_t *value, json_t *bound,
                  bool is_max)
{
    const char *name = NULL;
    json_t *count = NULL;
    if (is_beyond(value, bound, is_max)) {
        buf_format(out, ", not ");
        put_number(out, type, value);
    }
    json_object_foreach(value, name, count)
    {
        json_t *most = json_is_object(bound) ? json_object_get(bound, name) : bound;
        if (is_beyond(count, most, is_max)) {
            buf_format(out, ", not %s=%lld", name, (long long)json_integer_value(count));
            return;
        }
    }
}

void
bounds_explain(struct buf *out, const struct machine *machine, uint16_t attribute, bool is_max,
               json_t *given)
{
    enum machine_type type = machine_attribute_type(machine, attribute);
    struct machine_bound bound = get_bound(machine, attribute, is_max);
    if (!bound.given) {
        return; /* No bound is declared: the value was refused because it exceeds 64 bits. */
    }
    const char *words = type == MACHINE_TIMESTAMP ? (is_max ? "no later than" : "no earlier than")
                                                  : (is_max ? "at most" : "at least");
    json_t *value = get_bound_value(machine, attribute, bound, given);
    buf_format(out, "`%.*s` must be %s ", BYTES_FORMAT(machine_attribute_name(machine, attribute)),
               words);
    if (bound.attribute >= 0) {
        buf_format(out, "`%.*s`",
                   BYTES_FORMAT(machine_attribute_name(machine, (uint16_t)bound.attribute)));
    }
    if (json_is_number(value)) {
        buf_format(out, "%s", bound.attribute >= 0 ? " (" : "");
        put_number(out, type, value);
        buf_format(out, "%s", bound.attribute >= 0 ? ")" : "");
    }
    put_refused_value(out, type, given_value(machine, attribute, given), value, is_max);
    json_decref(value);
}

void
bounds_put_enum(struct buf *out, const struct machine *machine, uint16_t attribute)
{
    uint32_t count = machine_enum_count(machine, attribute);
    for (uint32_t i = 0; i < count; i++) {
        const char *separator = i == 0 ? "" : i + 1 == count ? " or " : ", ";
        buf_format(out, "%s%.*s", separator,
                   BYTES_FORMAT(machine_enum_value(machine, attribute, i)));
    }
}

json_t *
bounds_clamp(const struct machine *machine, uint16_t attribute, json_t *number, json_t *given)
{
    for (int is_max = 0; is_max <= 1; is_max++) {
        struct machine_bound bound = get_bound(machine, attribute, is_max != 0);
        json_t *value = get_bound_value(machine, attribute, bound, given);
        if (is_beyond(number, value, is_max != 0)) {
            json_t *inside = json_incref(value);
            json_decref(number);
            number = inside;
        }
        json_decref(value);
    }
    return number;
}
