/* See names.h. Thread: any. */
#include "generate/names.h"

#include <ctype.h>
#include <stdio.h>

#include "common/assert.h"
#include "tools/json.h"

char *
arena_format_list(struct arena *arena, const char *format, va_list arguments)
{
    va_list copy;
    va_copy(copy, arguments);
    /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): va_copy() has initialised it. */
    int size = vsnprintf(NULL, 0, format, copy);
    va_end(copy);
    QO_ASSERT(size >= 0);
    char *text = arena_alloc(arena, (size_t)size + 1);
    (void)vsnprintf(text, (size_t)size + 1, format, arguments);
    return text;
}

char *
arena_format(struct arena *arena, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    char *text = arena_format_list(arena, format, arguments);
    va_end(arguments);
    return text;
}

const char **
names_alloc(struct arena *arena, uint32_t count)
{
    return (const char **)arena_zalloc(arena, count * sizeof(const char *));
}

bool
words_contain(const char *words, struct bytes word)
{
    while (*words != '\0') {
        size_t size = strcspn(words, " ");
        if (bytes_equal(bytes_make(words, size), word)) {
            return true;
        }
        words += size + (words[size] == ' ');
    }
    return false;
}

/* -- Spelling -------------------------------------------------------------------------------- */

static void
change_case(char *text, size_t size, int (*change)(int))
{
    for (size_t i = 0; i < size; i++) {
        text[i] = (char)change((unsigned char)text[i]);
    }
}

/* Returns the size of the first word. Words end at punctuation, and as in `orderId` or `XMLFile`.
 */
static size_t
word_size(const unsigned char *name)
{
    size_t size = 1;
    while (isalnum(name[size]) &&
           !(isupper(name[size]) && (islower(name[size - 1]) || islower(name[size + 1])))) {
        size++;
    }
    return size;
}

static void
spell_word(char *word, size_t size, enum name_style style, bool is_first)
{
    static const char initialisms[] = "api html http id ip json sku sms sql uri url uuid xml";
    bool is_go = style == STYLE_GO_PASCAL || style == STYLE_GO_CAMEL;
    bool is_capital = style == STYLE_PASCAL || style == STYLE_GO_PASCAL ||
                      (!is_first && (style == STYLE_CAMEL || style == STYLE_GO_CAMEL));
    change_case(word, size, tolower);
    if (style == STYLE_UPPER ||
        (is_go && is_capital && words_contain(initialisms, bytes_make(word, size)))) {
        change_case(word, size, toupper);
    } else if (is_capital) {
        change_case(word, 1, toupper);
    }
}

static const char *
spell(struct arena *arena, struct name_form form, const char *name)
{
    bool separates = form.style == STYLE_SNAKE || form.style == STYLE_UPPER;
    if (name[strspn(name, "_.:-")] == '\0') {
        name = "unnamed";
    }
    char *words = arena_zalloc(arena, 2 * strlen(name) + 1);
    size_t size = 0;
    for (name += strspn(name, "_.:-"); *name != '\0'; name += strspn(name, "_.:-")) {
        size_t more = word_size((const unsigned char *)name);
        if (size > 0 && (separates || form.style == STYLE_KEBAB)) {
            words[size++] = separates ? '_' : '-';
        }
        memcpy(words + size, name, more);
        spell_word(words + size, more, form.style, size == 0);
        size += more;
        name += more;
    }
    const char *prefix = form.prefix != NULL ? form.prefix : "";
    if (prefix[0] == '\0' && isdigit((unsigned char)words[0]) && form.style != STYLE_KEBAB) {
        /* Go exports only identifiers that begin with a capital. */
        prefix = form.style == STYLE_PASCAL || form.style == STYLE_GO_PASCAL ? "X" : "_";
    }
    return arena_format(arena, "%s%s%s", prefix, words, form.suffix != NULL ? form.suffix : "");
}

/* -- Scopes ---------------------------------------------------------------------------------- */

static const char *
key_of(const struct scope *scope, const char *text)
{
    if (!scope->ignores_case) {
        return text;
    }
    char *key = arena_format(scope->arena, "%s", text);
    change_case(key, strlen(key), tolower);
    return key;
}

static bool
is_reserved(const struct scope *scope, const char *identifier)
{
    return words_contain(key_of(scope, scope->reserved), bytes_text(key_of(scope, identifier)));
}

static bool
is_free(const struct scope *scope, const char *identifier)
{
    return !is_reserved(scope, identifier) &&
           json_object_get(scope->taken, key_of(scope, identifier)) == NULL;
}

const char *
scope_add(struct scope *scope, const char *wanted)
{
    const char *identifier =
        arena_format(scope->arena, "%s%s", wanted, is_reserved(scope, wanted) ? "_" : "");
    for (uint32_t number = 2; !is_free(scope, identifier); number++) {
        identifier = arena_format(scope->arena, "%s_%u", wanted, number);
    }
    json_set(scope->taken, key_of(scope, identifier), json_true());
    return identifier;
}

const char **
scope_add_all(struct scope *scope, struct name_form form, const char *const *names, uint32_t count)
{
    enum { EXACT, FREE, REST };
    const char **identifiers = names_alloc(scope->arena, count);
    for (int round = EXACT; round <= REST; round++) {
        for (uint32_t i = 0; i < count; i++) {
            if (names[i] == NULL || identifiers[i] != NULL) {
                continue;
            }
            const char *wanted = spell(scope->arena, form, names[i]);
            bool is_exact = strcmp(wanted + (wanted[0] == '_'), names[i]) == 0;
            if (round == REST || (is_free(scope, wanted) && (round == FREE || is_exact))) {
                identifiers[i] = scope_add(scope, wanted);
            }
        }
    }
    return identifiers;
}
