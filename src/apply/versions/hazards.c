/* See apply/hazards.h. Thread: any; pure. */
#include "apply/hazards.h"

#include "common/arena.h"
#include "common/attributes.h"
#include "machine/changes.h"
#include "machine/lineage.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

/* Enough for each message, so none is cut within a character. */
enum { HAZARD_MESSAGE_SIZE = 512 };

const char *
hazard_name(enum hazard_kind kind)
{
    static const char *const names[HAZARD_KINDS] = {
        "timeout",  "enters", "stock",  "values",  "rules",     "replaced", "refused", "outdated",
        "consumer", "effect", "owners", "erasure", "retention", "stuck",    "stale",   "minutes",
        "spends",   "filter", "hold",   "backlog", "expired",   "open"};
    return names[kind];
}

enum hazard_kind
hazard_find(struct bytes name)
{
    enum hazard_kind kind = 0;
    while (kind < HAZARD_KINDS && !bytes_equal(name, bytes_text(hazard_name(kind)))) {
        kind++;
    }
    return kind;
}

uint32_t
hazards_allowed_by(uint32_t accepted)
{
    return (accepted & 1U << HAZARD_ENTERS) != 0 ? accepted | 1U << HAZARD_RULES : accepted;
}

const struct hazard *
hazard_new(struct arena *arena, enum hazard_kind kind, const char *format, ...)
{
    char text[HAZARD_MESSAGE_SIZE];
    struct hazards hazards = {.arena = arena};
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    hazards_add(&hazards, kind, "%s", text);
    return hazards.first;
}

void
hazards_add(struct hazards *hazards, enum hazard_kind kind, const char *format, ...)
{
    char text[HAZARD_MESSAGE_SIZE];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);

    hazards->kinds |= 1U << kind;
    struct bytes message = bytes_text(text);
    struct hazard **end = &hazards->first;
    for (uint32_t count = 0; *end != NULL; end = &(*end)->next) {
        if ((*end)->kind == kind &&
            (++count > QO_HAZARD_REASONS_MAX || bytes_equal((*end)->message, message))) {
            return;
        }
    }
    *end = arena_alloc(hazards->arena, sizeof **end);
    **end = (struct hazard){NULL, kind, arena_copy(hazards->arena, message)};
}

/* An integer keeps its value if its attribute becomes a `number`. */
static bool
is_value_kept(const struct attribute *old, const struct attribute *now)
{
    uint8_t number[9];
    if (old->type != VALUE_INTEGER || now->type != VALUE_NUMBER) {
        return bytes_equal(old->value, now->value);
    }
    value_put_number(number, (double)value_integer(old->value));
    return bytes_equal(bytes_make(number, sizeof number), now->value);
}

uint32_t
hazards_of_values(struct hazards *hazards, struct order_side before, struct order_side after)
{
    const struct machine *latest = lineage_newer(before.machine, after.machine);
    struct attributes_iterator iterator = attributes_begin(before.attributes);
    struct attribute old;
    uint32_t kept = 0;
    while (attributes_next(&iterator, &old)) {
        struct attribute now;
        if (!attributes_find(after.attributes, lineage_name_in(latest, after.attributes, old.name),
                             &now)) {
            hazards_add(hazards, HAZARD_VALUES, "the value of `%.*s` is dropped",
                        BYTES_FORMAT(old.name));
        } else if (!is_value_kept(&old, &now)) {
            hazards_add(hazards, HAZARD_VALUES, "the value of `%.*s` is replaced",
                        BYTES_FORMAT(now.name));
        } else {
            kept++;
        }
    }
    return kept;
}

static void
add_stock(struct hazards *hazards, const struct machine *machine, const struct machine_use *use,
          int64_t more)
{
    struct bytes kind = machine_kind_name(machine, use->kind);
    const char *verb = more < 0 ? "releases" : "newly holds";
    if (hazards->names_resources) {
        hazards_add(hazards, HAZARD_STOCK, "the order %s %" PRId64 " of `%.*s/%.*s`", verb,
                    more < 0 ? -more : more, BYTES_FORMAT(kind), BYTES_FORMAT(use->name));
    } else {
        hazards_add(hazards, HAZARD_STOCK, "the order %s `%.*s`", verb, BYTES_FORMAT(kind));
    }
}

static int
compare_held(const struct machine *before, const struct machine_use *old,
             const struct machine *after, const struct machine_use *now)
{
    int order =
        bytes_compare(machine_kind_name(before, old->kind), machine_kind_name(after, now->kind));
    return order != 0 ? order : bytes_compare(old->name, now->name);
}

struct machine_uses
hazards_of_stock(struct hazards *hazards, struct order_side before, struct order_side after,
                 struct arena *scratch)
{
    const struct machine_uses old =
        machine_holds(before.machine, before.state, before.attributes, scratch);
    const struct machine_uses now =
        machine_holds(after.machine, after.state, after.attributes, scratch);
    struct machine_use *needs = arena_alloc(scratch, now.count * sizeof *needs);
    uint32_t needs_count = 0;
    for (uint32_t i = 0, k = 0; i < old.count || k < now.count;) {
        int order = i == old.count ? 1
                    : k == now.count
                        ? -1
                        : compare_held(before.machine, &old.list[i], after.machine, &now.list[k]);
        int64_t more = (order >= 0 ? now.list[k].count : 0) - (order <= 0 ? old.list[i].count : 0);
        if (more < 0) {
            add_stock(hazards, before.machine, &old.list[i], more);
        } else if (more > 0) {
            add_stock(hazards, after.machine, &now.list[k], more);
            needs[needs_count] = now.list[k];
            needs[needs_count++].count = more;
        }
        i += order <= 0;
        k += order >= 0;
    }
    return (struct machine_uses){needs, needs_count};
}

void
hazards_add_timeout(struct hazards *hazards, struct order_side after, uint32_t timeout)
{
    struct bytes event = machine_event_name(
        after.machine, machine_timeout(after.machine, after.state, timeout).event);
    struct bytes state = machine_state_name(after.machine, after.state);
    hazards_add(hazards, HAZARD_TIMEOUT,
                "the timeout `%.*s` of `%.*s` fires at once, unless timeouts are paused",
                BYTES_FORMAT(event), BYTES_FORMAT(state));
}

void
hazards_put_names(struct buf *out, uint32_t kinds)
{
    const char *separator = "";
    for (enum hazard_kind kind = 0; kind < HAZARD_KINDS; kind++) {
        if ((kinds >> kind & 1U) != 0) {
            buf_format(out, "%s%s", separator, hazard_name(kind));
            separator = ",";
        }
    }
}

bool
period_is_shorter(int64_t period_us, int64_t before_us)
{
    return period_us > 0 && (before_us == 0 || period_us < before_us);
}

static void
add_shorter_period(struct hazards *hazards, const struct machine *from, const struct machine *to,
                   int64_t (*declared)(const struct machine *machine, struct bytes *text_out),
                   const char *harm)
{
    struct bytes old, now;
    int64_t old_us = declared(from, &old);
    if (period_is_shorter(declared(to, &now), old_us)) {
        hazards_add(hazards, HAZARD_RETENTION,
                    "version %u of `%.*s` %s after %.*s%s%.*s, also for existing orders",
                    machine_version(to), BYTES_FORMAT(machine_name(to)), harm, BYTES_FORMAT(now),
                    old_us == 0 ? "" : " instead of ",
                    BYTES_FORMAT(old_us == 0 ? bytes_text("") : old));
    }
}

/* Reports whether earlier versions have the attribute of `to`, but none as a personal one. */
static bool
becomes_personal(const struct machine *to, uint16_t attribute)
{
    bool exists = false;
    struct bytes name = machine_attribute_name(to, attribute);
    for (const struct machine *old = lineage_before(to); old != NULL; old = lineage_before(old)) {
        int32_t same = lineage_find(to, LINEAGE_ATTRIBUTE, old, name);
        if (same >= 0 && machine_attribute_personal(old, (uint16_t)same)) {
            return false;
        }
        exists = exists || same >= 0;
    }
    return exists;
}

static void
add_erased_attributes(struct hazards *hazards, const struct machine *to)
{
    struct bytes period;
    for (uint16_t i = 0; machine_forget(to, &period) > 0 && i < machine_attribute_count(to); i++) {
        if (machine_attribute_personal(to, i) && becomes_personal(to, i)) {
            hazards_add(hazards, HAZARD_RETENTION,
                        "version %u of `%.*s` makes `%.*s` personal, so `forget` erases it from "
                        "existing orders",
                        machine_version(to), BYTES_FORMAT(machine_name(to)),
                        BYTES_FORMAT(machine_attribute_name(to, i)));
        }
    }
}

void
hazards_of_upload(struct hazards *hazards, const struct machine *from, const struct machine *to)
{
    add_shorter_period(hazards, from, to, machine_keep, "removes data");
    add_shorter_period(hazards, from, to, machine_forget, "erases personal data");
    add_erased_attributes(hazards, to);
    if (changes_affect_owners(from, to)) {
        hazards_add(
            hazards, HAZARD_OWNERS,
            "version %u of `%.*s` changes `owners`, and so who may see and change existing orders",
            machine_version(to), BYTES_FORMAT(machine_name(to)));
    }
}

void
hazards_of_source(struct hazards *hazards, struct bytes place,
                  const struct machine_findings *findings)
{
    static const enum hazard_kind kinds[MACHINE_HARMS] = {[MACHINE_STUCK] = HAZARD_STUCK,
                                                          [MACHINE_STALE] = HAZARD_STALE,
                                                          [MACHINE_MINUTES] = HAZARD_MINUTES,
                                                          [MACHINE_SPENDS] = HAZARD_SPENDS};
    for (enum machine_harm harm = 0; harm < MACHINE_HARMS; harm++) {
        const struct machine_error *found = &findings->harms[harm];
        if (found->line != 0) {
            hazards_add(hazards, kinds[harm], "%.*s%u: %s", BYTES_FORMAT(place), found->line,
                        found->why);
        }
    }
}
