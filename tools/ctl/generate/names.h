/*
 * names: turns the names of a definition into valid and distinct identifiers.
 *
 * Thread: any. Memory: all returned strings and arrays are in the arena.
 */
#ifndef CTL_GENERATE_NAMES_H
#define CTL_GENERATE_NAMES_H

#include <jansson.h>
#include <stdarg.h>

#include "common/arena.h"

enum name_style {
    STYLE_PASCAL,    /* OrderId */
    STYLE_CAMEL,     /* orderId */
    STYLE_GO_PASCAL, /* OrderID */
    STYLE_GO_CAMEL,  /* orderID */
    STYLE_SNAKE,     /* order_id */
    STYLE_UPPER,     /* ORDER_ID */
    STYLE_KEBAB,     /* order-id, for files */
};

/* The spelling of a group of identifiers. `prefix` and `suffix` may be NULL. */
struct name_form {
    enum name_style style;
    const char *prefix, *suffix;
};

/* A set of identifiers that must differ from each other. */
struct scope {
    struct arena *arena;
    json_t *taken;        /* An object whose keys are the identifiers. */
    const char *reserved; /* Words that are separated by spaces. */
    bool ignores_case;    /* For identifiers that become the names of files. */
};

/* Returns `wanted` if it is free. Appends `_` to a reserved word, and `_2`, `_3` and so on to an
 * identifier that is taken. */
const char *scope_add(struct scope *scope, const char *wanted);
/* Returns an identifier for each name that is not NULL. If names compete for an identifier, a name
 * that is already spelled like it wins, and otherwise the first one. */
const char **scope_add_all(struct scope *scope, struct name_form form, const char *const *names,
                           uint32_t count);

/* Whether `word` is one of `words`, which are separated by spaces. */
bool words_contain(const char *words, struct bytes word);
/* Returns an array of `count` NULL pointers. */
const char **names_alloc(struct arena *arena, uint32_t count);

char *arena_format(struct arena *arena, const char *format, ...)
    __attribute__((format(printf, 2, 3), returns_nonnull));
char *arena_format_list(struct arena *arena, const char *format, va_list arguments)
    __attribute__((format(printf, 2, 0), returns_nonnull));

#endif
