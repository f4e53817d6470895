/* See shop.h. tests/bench/postgres_shop does the same work in PostgreSQL. Thread: main. */
#include "shop.h"

#include <stdio.h>

#include "common/assert.h"
#include "op.h"
#include "shop_machine.h"
#include "wire/writer.h"

enum { LINES_MAX = 3, CUSTOMERS = 30000, TOTAL_CENTS = 1999 };

/* Line n of a basket buys n + 1 units. */
struct basket {
    uint32_t customer;
    uint32_t lines_count;
    uint32_t articles[LINES_MAX];
};

struct bytes
shop_source(void)
{
    return bytes_make(shop_machine, sizeof shop_machine);
}

struct bytes
shop_event(enum shop_step step)
{
    static const char *const events[] = {"create", "pay", "ship", "deliver"};
    QO_PRE(step < SHOP_STEPS);
    return bytes_text(events[step]);
}

struct bytes
shop_state(enum shop_step step)
{
    static const char *const states[] = {"CREATED", "PAID", "SHIPPED", "DELIVERED"};
    QO_PRE(step < SHOP_STEPS);
    return bytes_text(states[step]);
}

struct bytes
shop_article_name(const struct shop *shop, uint32_t article, char out[SHOP_NAME_SIZE])
{
    (void)snprintf(out, SHOP_NAME_SIZE, "%s-%u", shop->prefix, article);
    return bytes_text(out);
}

/* Each line picks from its own part of the articles, so the articles of a basket are distinct. */
static struct basket
make_basket(const struct shop *shop, uint64_t life)
{
    uint64_t random = ~shop->seed ^ (life << 16);
    uint32_t count = shop->articles_count;
    struct basket basket = {.customer = (uint32_t)(op_random(&random) % CUSTOMERS),
                            .lines_count = count < LINES_MAX ? count : LINES_MAX};
    for (uint32_t line = 0; line < basket.lines_count; line++) {
        uint32_t first = line * count / basket.lines_count;
        uint32_t end = (line + 1) * count / basket.lines_count;
        basket.articles[line] = first + (uint32_t)(op_random(&random) % (end - first));
    }
    return basket;
}

static void
put_new_order(const struct shop *shop, uint64_t life, struct buf *out)
{
    struct basket basket = make_basket(shop, life);
    char name[SHOP_NAME_SIZE];
    (void)snprintf(name, sizeof name, "c-%u", basket.customer);
    wire_put_map(out, 5);
    wire_put_key(out, "customer_id");
    wire_put_text(out, bytes_text(name));
    wire_put_key(out, "total_cents");
    wire_put_natural(out, TOTAL_CENTS);
    wire_put_key(out, "currency");
    wire_put_key(out, "EUR");
    wire_put_key(out, "goods");
    wire_put_map(out, basket.lines_count);
    for (uint32_t line = 0; line < basket.lines_count; line++) {
        wire_put_text(out, shop_article_name(shop, basket.articles[line], name));
        wire_put_natural(out, line + 1);
    }
    wire_put_key(out, "address");
    wire_put_map(out, 3);
    wire_put_key(out, "street");
    wire_put_key(out, "Example Street 12");
    wire_put_key(out, "city");
    wire_put_key(out, "Sampletown");
    wire_put_key(out, "zip");
    wire_put_key(out, "12345");
}

void
shop_put_attributes(const struct shop *shop, uint64_t life, enum shop_step step,
                    struct bytes reference, struct buf *out)
{
    if (step == SHOP_CREATE) {
        put_new_order(shop, life, out);
    } else if (step == SHOP_DELIVER) {
        wire_put_map(out, 0);
    } else {
        wire_put_map(out, 1);
        wire_put_text(out, bytes_text(step == SHOP_PAY ? "payment_id" : "tracking_id"));
        wire_put_text(out, reference);
    }
}

void
shop_confirm(struct shop *shop, uint64_t life, enum shop_step step)
{
    if (step != SHOP_CREATE && step != SHOP_SHIP) {
        return;
    }
    struct basket basket = make_basket(shop, life);
    for (uint32_t line = 0; line < basket.lines_count; line++) {
        struct article *article = &shop->articles[basket.articles[line]];
        int64_t units = (int64_t)line + 1;
        if (step == SHOP_CREATE) {
            article->held += units;
        } else {
            article->held -= units;
            article->capacity -= units;
        }
    }
}

void
shop_allow(struct shop *shop, uint64_t life, enum shop_step step)
{
    if (step != SHOP_CREATE && step != SHOP_SHIP) {
        return;
    }
    struct basket basket = make_basket(shop, life);
    for (uint32_t line = 0; line < basket.lines_count; line++) {
        struct article *article = &shop->articles[basket.articles[line]];
        *(step == SHOP_CREATE ? &article->maybe_reserved : &article->maybe_shipped) += line + 1;
    }
    shop->unconfirmed++;
}

bool
shop_explains(const struct article *expected, const struct article *found)
{
    int64_t shipped = expected->capacity - found->capacity;
    int64_t reserved = found->held - expected->held + shipped;
    return shipped >= 0 && shipped <= expected->maybe_shipped && reserved >= 0 &&
           reserved <= expected->maybe_reserved;
}
