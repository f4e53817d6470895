/*
 * Writes random definitions with all keywords of rules, such as `when` and `set`
 * (docs/reference/rules.md). Each test includes this file once, so all functions are static
 * inline. Include support/test.h first.
 */
#ifndef MACHINE_AUTHOR_H
#define MACHINE_AUTHOR_H

#include <stdio.h>
#include <string.h>

#include "common/arena.h"
#include "support/seed.h"

/* The states of two random generators: `content` for the content of a definition, `order` for the
 * sequence of its keys and list elements (0: not shuffled). */
struct author {
    uint64_t content, order;
    struct arena *arena;
    bool daring; /* Timeouts may send an event with random conditions and actions. */
};

static inline const char *text(struct author *author, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static inline const char *
text(struct author *author, const char *format, ...)
{
    char out[8192];
    va_list arguments;
    va_start(arguments, format);
    int size = vsnprintf(out, sizeof out, format, arguments);
    va_end(arguments);
    assert_true(size >= 0 && (size_t)size < sizeof out);
    return (const char *)arena_copy(author->arena, bytes_make(out, (size_t)size + 1)).data;
}

static inline bool
chance(struct author *author, uint32_t percent)
{
    return seed_below(&author->content, 100) < percent;
}

static inline const char *
one_of(struct author *author, const char *const *words, size_t count)
{
    return words[seed_below(&author->content, count)];
}
#define ONE_OF(author, ...)                                                                        \
    one_of(author, (const char *const[]){__VA_ARGS__},                                             \
           sizeof((const char *const[]){__VA_ARGS__}) / sizeof(const char *))

/* -- Maps and sets --------------------------------------------------------------------------- */

enum { PARTS_MAX = 24 };
struct parts {
    const char *list[PARTS_MAX];
    uint32_t count;
};

static inline void
add(struct parts *parts, const char *part)
{
    assert_true(parts->count < PARTS_MAX);
    parts->list[parts->count++] = part;
}

/* Joins the parts between brackets. Shuffles them if `author->order` is not 0. */
static inline const char *
joined(struct author *author, const char *open, struct parts *parts, const char *close)
{
    const char *out = open;
    for (uint32_t i = parts->count; author->order != 0 && i > 1; i--) {
        uint32_t other = (uint32_t)seed_below(&author->order, i);
        const char *last = parts->list[i - 1];
        parts->list[i - 1] = parts->list[other];
        parts->list[other] = last;
    }
    for (uint32_t i = 0; i < parts->count; i++) {
        out = text(author, "%s%s%s", out, i == 0 ? "" : ", ", parts->list[i]);
    }
    return text(author, "%s%s", out, close);
}

/* Selects some of the words, none twice. */
static inline const char *
some_of(struct author *author, const char *const *words, size_t count, uint32_t percent)
{
    struct parts parts = {.count = 0};
    for (size_t i = 0; i < count; i++) {
        if (chance(author, percent)) {
            add(&parts, words[i]);
        }
    }
    return joined(author, "[", &parts, "]");
}
#define SOME_OF(author, percent, ...)                                                              \
    some_of(author, (const char *const[]){__VA_ARGS__},                                            \
            sizeof((const char *const[]){__VA_ARGS__}) / sizeof(const char *), percent)

/* -- Expressions ----------------------------------------------------------------------------- */

static inline const char *
integer(struct author *author, uint32_t depth)
{
    if (depth == 0 || chance(author, 60)) {
        return ONE_OF(author, "tries", "cents", "total", "until", "now", "7", "-3", "30m", "0");
    }
    const char *left = integer(author, depth - 1);
    return text(author, "(%s %s %s)", left, ONE_OF(author, "+", "-"), integer(author, depth - 1));
}

static inline const char *
condition(struct author *author, uint32_t depth)
{
    const char *left, *sign;
    switch (seed_below(&author->content, depth == 0 ? 5 : 8)) {
    case 0:
        left = integer(author, 2);
        sign = ONE_OF(author, "=", "!=", "<", "<=", ">", ">=");
        return text(author, "%s %s %s", left, sign, integer(author, 2));
    case 1:
        return ONE_OF(author, "paid", "true", "weight >= 1.25", "tries < weight", "back = items",
                      "items - back = back");
    case 2:
        return ONE_OF(author, "driver = nil", "list != nil", "actor = driver", "id != note");
    case 3:
        return ONE_OF(author, "colour = RED", "BLUE != colour", "colour = shade");
    case 4:
        return "driver = \\\"x y\\\"";
    case 5:
        return text(author, "not %s", condition(author, 0));
    default:
        left = condition(author, depth - 1);
        sign = ONE_OF(author, "and", "or");
        return text(author, "(%s %s %s)", left, sign, condition(author, depth - 1));
    }
}

/* -- Entries --------------------------------------------------------------------------------- */

static inline const char *
sets(struct author *author)
{
    struct parts parts = {.count = 0};
    if (chance(author, 50)) {
        add(&parts, text(author, "tries: \"%s\"", integer(author, 2)));
    }
    if (chance(author, 20)) {
        add(&parts, text(author, "cents: \"%s\"", integer(author, 1)));
    }
    if (chance(author, 50)) {
        add(&parts, text(author, "driver: %s", ONE_OF(author, "nil", "id", "actor", "colour")));
    }
    if (chance(author, 50)) {
        add(&parts, text(author, "colour: %s", ONE_OF(author, "nil", "RED", "BLUE")));
    }
    if (chance(author, 30)) {
        add(&parts, text(author, "paid: \"%s\"", condition(author, 1)));
    }
    if (chance(author, 30)) {
        add(&parts, text(author, "back: %s", ONE_OF(author, "items", "items - back", "nil")));
    }
    return joined(author, "{", &parts, "}");
}

static inline const char *
effect(struct author *author)
{
    struct parts parts = {.count = 0}, with = {.count = 0};
    if (chance(author, 50)) {
        add(&parts, text(author, "order: %s", ONE_OF(author, "driver", "list", "note")));
        add(&parts, text(author, "event: %s", ONE_OF(author, "stop", "pay")));
    } else {
        add(&parts, text(author, "create: %s", ONE_OF(author, "parcel", "m")));
        add(&parts, text(author, "id: %s", ONE_OF(author, "driver", "note")));
    }
    if (chance(author, 50)) {
        add(&parts, text(author, "optional: %s", ONE_OF(author, "true", "false")));
    }
    if (chance(author, 40)) {
        add(&parts, text(author, "with: %s", SOME_OF(author, 50, "items", "tries", "note")));
    } else if (chance(author, 50)) {
        add(&with, text(author, "a: \"%s\"", integer(author, 1)));
        add(&with, text(author, "b: %s", ONE_OF(author, "nil", "id", "items")));
        add(&parts, text(author, "with: %s", joined(author, "{", &with, "}")));
    }
    return joined(author, "{", &parts, "}");
}

/* An event, and also `create`, has one or more entries, which are alternative rules. Adds the
 * keywords that are valid both in the entry of an event and in an entry of `create`. */
static inline void
add_rule(struct author *author, struct parts *parts)
{
    if (chance(author, 30)) {
        add(parts, text(author, "requires: %s", SOME_OF(author, 40, "driver", "note", "back")));
    }
    if (chance(author, 30)) {
        add(parts, text(author, "accepts: %s", SOME_OF(author, 40, "until", "note", "colour")));
    }
    if (chance(author, 40)) {
        add(parts, text(author, "set: %s", sets(author)));
    }
    if (chance(author, 20)) {
        add(parts, text(author, "%s: {%s: %s}", ONE_OF(author, "supplies", "supplies", "sets"),
                        ONE_OF(author, "stock", "shelf"), ONE_OF(author, "items", "back")));
    }
    if (chance(author, 30)) {
        const char *first = effect(author);
        add(parts, chance(author, 50) ? text(author, "then: [%s]", first)
                                      : text(author, "then: [%s, %s]", first, effect(author)));
    }
}

static inline const char *
entry(struct author *author, const char *from, const char *to, bool when)
{
    struct parts parts = {.count = 0};
    if (from != NULL) {
        add(&parts, text(author, "from: %s", from));
    }
    if (to != NULL) {
        add(&parts, text(author, "to: %s", to));
    } else if (from != NULL && chance(author, 50)) {
        add(&parts, "restart: true");
    }
    if (when) {
        add(&parts, text(author, "when: \"%s\"", condition(author, 2)));
    }
    if (from != NULL && chance(author, 20)) {
        add(&parts, text(author, "spends: %s", SOME_OF(author, 60, "stock", "driver")));
    }
    if (from != NULL && chance(author, 20)) {
        add(&parts, text(author, "roles: %s", SOME_OF(author, 60, "clerk", "driver")));
    }
    add_rule(author, &parts);
    return joined(author, "{", &parts, "}");
}

/* -- The whole definition -------------------------------------------------------------------- */

static inline const char *
attributes(struct author *author)
{
    struct parts parts = {.count = 0};
    const char *indexed = ONE_OF(author, "", ", indexed: true");
    add(&parts, "items: {type: counts, required: true}");
    add(&parts, text(author, "back: {type: counts%s}", ONE_OF(author, "", ", max: items")));
    add(&parts, text(author, "driver: {type: string%s}", indexed));
    add(&parts, text(author, "until: {type: timestamp%s}", ONE_OF(author, "", ", min: 0")));
    add(&parts, text(author, "tries: {type: integer%s}", indexed));
    add(&parts, "total: {type: integer, required: true}");
    add(&parts, text(author, "cents: {type: integer%s}", ONE_OF(author, "", ", max: total")));
    add(&parts, text(author, "weight: {type: number%s}", ONE_OF(author, "", ", max: 2.5")));
    add(&parts, text(author, "paid: {type: boolean%s}", ONE_OF(author, "", ", personal: true")));
    add(&parts, text(author, "note: {type: string%s}", ONE_OF(author, "", ", unique: true")));
    add(&parts, "list: {type: list}");
    add(&parts, text(author, "colour: {type: enum, values: %s}",
                     SOME_OF(author, 100, "RED", "BLUE", "GREEN")));
    add(&parts, text(author, "shade: {type: enum, values: %s}", SOME_OF(author, 100, "RED", "X")));
    return joined(author, "{", &parts, "}");
}

static inline const char *
states(struct author *author)
{
    struct parts parts = {.count = 0};
    const char *time = ONE_OF(author, "after: 90m", "at: until", "at: until + 4h");
    for (char name = 'A'; name <= 'C'; name++) {
        struct parts state = {.count = 0}, timeout = {.count = 0};
        add(&state, text(author, "holds: %s", SOME_OF(author, 50, "stock", "driver")));
        if (chance(author, 50)) {
            add(&timeout, time);
            add(&timeout, author->daring ? "event: late" : "event: lapse");
            add(&state, text(author, "timeout: %s", joined(author, "{", &timeout, "}")));
        }
        add(&parts, text(author, "%c: %s", name, joined(author, "{", &state, "}")));
    }
    add(&parts, "Z: {final: true}");
    if (author->daring) {
        const char *held = SOME_OF(author, 20, "stock", "driver");
        add(&parts, text(author, "D: {holds: %s, has: %s}", held,
                         SOME_OF(author, 15, "driver", "tries", "colour", "note")));
    }
    return joined(author, "{", &parts, "}");
}

static inline const char *
events(struct author *author)
{
    struct parts parts = {.count = 0};
    add(&parts, "lapse: {from: [A, B, C], to: Z}");
    if (author->daring) {
        const char *early = entry(author, "[A, B]", "C", true);
        add(&parts, text(author, "late: [%s, %s]", early,
                         entry(author, "[A, B, C]", ONE_OF(author, "Z", "D"), false)));
        add(&parts, "end: {from: D, to: Z}");
    }
    add(&parts, text(author, "go: [%s, %s]", entry(author, "A", "B", false),
                     entry(author, "B", "C", false)));
    const char *first = entry(author, SOME_OF(author, 100, "A", "C"), "B", true);
    const char *second = entry(author, "A", ONE_OF(author, "C", "Z"), true);
    add(&parts, text(author, "maybe: [%s, %s, %s]", first, second,
                     entry(author, SOME_OF(author, 100, "A", "B", "C"), NULL, false)));
    if (chance(author, 60)) {
        const char *when = entry(author, NULL, ONE_OF(author, "A", "B"), true);
        add(&parts, text(author, "create: [%s, %s]", when, entry(author, NULL, "A", false)));
    }
    return joined(author, "{", &parts, "}");
}

static inline const char *
definition_text(struct author *author)
{
    struct parts parts = {.count = 0};
    add(&parts, "machine: m");
    add(&parts, "version: 1");
    add(&parts, "initial: A");
    add(&parts, text(author, "attributes: %s", attributes(author)));
    add(&parts, ONE_OF(author, "resources: {stock: items, driver: driver}",
                       "resources: {driver: driver, stock: items}"));
    add(&parts, text(author, "states: %s", states(author)));
    add(&parts, text(author, "events: %s", events(author)));
    return joined(author, "{", &parts, "}\n");
}

#endif
