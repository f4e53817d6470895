/* See new_names.h. Thread: main. */
#include "files/new_names.h"

#include <locale.h>
#include <stdio.h>
#include <wctype.h>

#include "calls.h"
#include "cli/pages.h"
#include "tables/values.h"
#include "tools/json.h"
#include "tools/results.h"
#include "tools/text.h"

enum { WARNINGS_MAX = 20 };

struct comparison {
    json_t *lines;
    json_t *similar; /* For the folded form of each name in `lines`: another name, or null. */
    locale_t locale; /* 0 if the system has no C.UTF-8. Then only ASCII is folded. */
    struct buf folded;
};

/* Returns a key that ignores case, width, spaces, invisible characters and leading zeros. It is
 * valid until the next call. */
static const char *
fold_name(struct comparison *comparison, const char *name)
{
    struct buf narrow = {0}, *out = &comparison->folded;
    struct bytes text = value_half_width(bytes_text(name), &narrow);
    buf_clear(out);
    for (size_t at = 0; at < text.size;) {
        bool is_hidden = false;
        wint_t one = text_next(text, &at, &is_hidden);
        if (!is_hidden && one != ' ' && one != 0xa0 && (one != '0' || out->size > 0)) {
            one = comparison->locale != 0 ? towlower_l(one, comparison->locale) : towlower(one);
            text_put_json_escape(out, one);
        }
    }
    buf_put_u8(out, '\0');
    buf_free(&narrow);
    return (const char *)out->data;
}

/* Compares the names with all resources of the kind. Returns false if a read has failed. */
static bool
compare_with_cluster(struct comparison *comparison, struct ctl *ctl, const char *kind)
{
    struct qo_request *request = qo_request_new("resource.list", QO_EFFECT_NONE);
    (void)qo_request_set_text(request, "kind", kind);
    (void)qo_request_set_integer(request, "limit", QO_LIMIT_MAX);
    bool is_read = true, has_more = true;
    while (has_more && json_object_size(comparison->lines) > 0) {
        struct qo_result *result = ctl_look_up(ctl, request);
        is_read = result != NULL;
        json_t *page = is_read ? json_of_key(result, "resources") : NULL;
        for (size_t i = 0; i < json_array_size(page); i++) {
            json_t *name = json_object_get(json_array_get(page, i), "name");
            const char *folded = fold_name(comparison, json_string_value(name));
            (void)json_object_del(comparison->lines, json_string_value(name));
            if (json_object_get(comparison->similar, folded) != NULL) {
                json_set(comparison->similar, folded, json_incref(name));
            }
        }
        has_more = is_read && pages_continue(request, result);
        json_decref(page);
        qo_result_free(result);
    }
    qo_request_free(request);
    return is_read;
}

static void
warn_of_similar_names(struct comparison *comparison)
{
    const char *name = NULL;
    json_t *line = NULL;
    uint32_t count = 0;
    json_object_foreach(comparison->lines, name, line)
    {
        const char *folded = fold_name(comparison, name);
        const char *other = json_string_value(json_object_get(comparison->similar, folded));
        if (other == NULL) {
            json_set(comparison->similar, folded, json_text(name));
        } else if (count++ < WARNINGS_MAX) {
            fprintf(stderr, "line %lld: warning: '%s' is new, and is not the same as '%s'.\n",
                    (long long)json_integer_value(line), name, other);
        }
    }
    if (count > WARNINGS_MAX) {
        fprintf(stderr, "In all, %u new names resemble another one.\n", count);
    }
}

void
new_names_report(struct ctl *ctl, const char *kind, json_t *lines)
{
    struct comparison comparison = {
        .lines = lines, .similar = json_object(), .locale = newlocale(LC_CTYPE_MASK, "C.UTF-8", 0)};
    const char *name = NULL;
    json_t *line = NULL;
    json_object_foreach(lines, name, line)
    {
        json_set(comparison.similar, fold_name(&comparison, name), json_null());
    }
    if (compare_with_cluster(&comparison, ctl, kind)) {
        size_t count = json_object_size(lines);
        void *first = json_object_iter(lines);
        warn_of_similar_names(&comparison);
        if (count > 0 && ctl->book != NULL) {
            fprintf(stderr, "%zu %s new to the cluster, first '%s' in line %lld.\n", count,
                    count == 1 ? "item is" : "items are", json_object_iter_key(first),
                    (long long)json_integer_value(json_object_iter_value(first)));
        }
    } else {
        fprintf(stderr, "Not checking for new names, because '%s' cannot be listed.\n", kind);
    }
    if (comparison.locale != 0) {
        freelocale(comparison.locale);
    }
    json_decref(comparison.similar);
    buf_free(&comparison.folded);
}
