/* See stock.h. Thread: main. */
#include "stock.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/assert.h"
#include "wire/reader.h"

#define KIND "stock"
#define FULL_CAPACITY INT64_C(1000000000000)
enum { NAMES_MAX = 100, DIFFERENCES_SHOWN = 10 };

/* Decodes the list `resources` of resource.get. */
static bool
decode_articles(struct bytes list, uint32_t count, struct article *articles)
{
    struct wire_reader reader = wire_reader_of(list);
    if (wire_read_array(&reader) != count) {
        return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        for (uint32_t pairs = wire_read_map(&reader); pairs > 0 && !reader.failed; pairs--) {
            struct bytes key = wire_read_text(&reader);
            if (bytes_equal(key, bytes_text("capacity"))) {
                articles[i].capacity = wire_read_integer(&reader);
            } else if (bytes_equal(key, bytes_text("held"))) {
                articles[i].held = wire_read_integer(&reader);
            } else {
                (void)wire_skip(&reader, NULL);
            }
        }
    }
    return wire_reader_done(&reader);
}

/* Reads `count` articles with one request, starting at `first`. */
static bool
read_some_articles(const struct shop *shop, struct qo_client *client, uint32_t first,
                   uint32_t count, struct article *articles)
{
    char texts[NAMES_MAX][SHOP_NAME_SIZE];
    const char *names[NAMES_MAX] = {0};
    for (uint32_t i = 0; i < count; i++) {
        (void)shop_article_name(shop, first + i, texts[i]);
        names[i] = texts[i];
    }
    struct qo_request *request = qo_request_new("resource.get", QO_EFFECT_NONE);
    (void)qo_request_set_text(request, "kind", KIND);
    (void)qo_request_set_texts(request, "names", names, count);
    struct qo_result *result = qo_call(client, request);
    const struct qo_failure *failure = qo_result_failure(result);
    struct qo_value list;
    bool is_read = failure == NULL && qo_result_value(result, "resources", &list) &&
                   decode_articles(bytes_make(list.raw, list.raw_size), count, articles + first);
    if (!is_read) {
        fprintf(stderr, "quorder-bench: cannot read the stock: %s\n",
                failure != NULL ? failure->message : "malformed response");
    }
    qo_result_free(result);
    qo_request_free(request);
    return is_read;
}

static bool
read_articles(const struct shop *shop, struct qo_client *client, struct article *articles)
{
    for (uint32_t first = 0; first < shop->articles_count; first += NAMES_MAX) {
        uint32_t left = shop->articles_count - first;
        if (!read_some_articles(shop, client, first, left < NAMES_MAX ? left : NAMES_MAX,
                                articles)) {
            return false;
        }
    }
    return true;
}

static bool
fill_article(struct qo_client *client, const char *name, struct article *article)
{
    struct qo_request *request = qo_request_new("resource.put", QO_EFFECT_WRITE);
    (void)qo_request_set_text(request, "kind", KIND);
    (void)qo_request_set_text(request, "name", name);
    (void)qo_request_set_integer(request, "capacity", FULL_CAPACITY);
    struct qo_result *result = qo_call(client, request);
    const struct qo_failure *failure = qo_result_failure(result);
    bool is_filled = failure == NULL;
    if (is_filled) {
        article->capacity = FULL_CAPACITY;
    } else {
        fprintf(stderr, "quorder-bench: cannot fill " KIND "/%s: %s\n", name, failure->message);
    }
    qo_result_free(result);
    qo_request_free(request);
    return is_filled;
}

bool
stock_prepare(struct shop *shop, struct qo_client *client)
{
    if (!read_articles(shop, client, shop->articles)) {
        return false;
    }
    for (uint32_t i = 0; i < shop->articles_count; i++) {
        char name[SHOP_NAME_SIZE];
        struct article *article = &shop->articles[i];
        (void)shop_article_name(shop, i, name);
        /* Those orders could be shipped or expire during the load, and the check would fail. */
        if (article->held != 0) {
            fprintf(stderr,
                    "quorder-bench: orders of another run still hold " KIND
                    "/%s; use another --prefix\n",
                    name);
            return false;
        }
        if (article->capacity < FULL_CAPACITY / 2 && !fill_article(client, name, article)) {
            return false;
        }
    }
    return true;
}

bool
stock_check(const struct shop *shop, struct qo_client *client)
{
    struct article *found = mem_zalloc(shop->articles_count * sizeof *found);
    bool is_read = read_articles(shop, client, found);
    uint32_t wrong = 0;
    for (uint32_t i = 0; is_read && i < shop->articles_count; i++) {
        const struct article *expected = &shop->articles[i];
        if (shop_explains(expected, &found[i])) {
            continue;
        }
        wrong++;
        if (wrong <= DIFFERENCES_SHOWN) {
            char name[SHOP_NAME_SIZE];
            (void)shop_article_name(shop, i, name);
            fprintf(stderr,
                    "quorder-bench: " KIND "/%s has capacity %" PRId64 " with %" PRId64
                    " held, but the receipts add up to %" PRId64 " with %" PRId64 " held%s\n",
                    name, found[i].capacity, found[i].held, expected->capacity, expected->held,
                    shop->unconfirmed > 0 ? "; the ops without a receipt cannot explain this" : "");
        }
    }
    if (wrong > DIFFERENCES_SHOWN) {
        fprintf(stderr, "quorder-bench: the stock of %u items is wrong\n", wrong);
    }
    mem_free(found);
    return is_read && wrong == 0;
}
