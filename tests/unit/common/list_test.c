/*
 * Goal: a list keeps its items in sequence, in both directions, through every operation.
 * Method: random operations on two lists, compared with two arrays.
 */
#include "support/test.h"

#include <string.h>

#include "common/list.h"
#include "support/seed.h"

enum { ITEMS = 12, ROUNDS = 20000 };

struct item {
    int owner; /* The index of its list, or -1. */
    struct list_link link;
};

struct model {
    struct list list;
    struct item *items[ITEMS];
    uint32_t count;
};

static void
compare(const struct model *model)
{
    uint32_t at = 0;
    LIST_EACH (struct item, item, &model->list, link) {
        assert_true(at < model->count && item == model->items[at]);
        at++;
    }
    assert_true(at == model->count && at == model->list.count);
    for (struct list_link *link = model->list.last; link != NULL; link = link->previous) {
        assert_ptr_equal(LIST_ITEM(link, struct item, link), model->items[--at]);
    }
    assert_int_equal(at, 0);
}

static void
insert_item(struct model *model, struct item *item, uint32_t at)
{
    list_insert(&model->list, &item->link, at < model->count ? &model->items[at]->link : NULL);
    memmove(&model->items[at + 1], &model->items[at], (model->count - at) * sizeof item);
    model->items[at] = item;
    model->count++;
}

/* Removes the item while it iterates over the list. */
static void
remove_item(struct model *model, const struct item *unwanted)
{
    model->count = 0;
    LIST_EACH (struct item, item, &model->list, link) {
        if (item == unwanted) {
            list_remove(&model->list, &item->link);
            *item = (struct item){.owner = -1};
        } else {
            model->items[model->count++] = item;
        }
    }
}

static void
keeps_the_sequence(void **state)
{
    struct item items[ITEMS];
    struct model models[2] = {0};
    uint64_t seed = seed_init();
    (void)state;
    for (int i = 0; i < ITEMS; i++) {
        items[i] = (struct item){.owner = -1};
    }
    for (int round = 0; round < ROUNDS; round++) {
        struct item *item = &items[seed_below(&seed, ITEMS)];
        int side = (int)seed_below(&seed, 2);
        struct model *model = &models[side], *other = &models[1 - side];
        if (seed_below(&seed, 10) == 0) {
            list_move(&model->list, &other->list);
            for (uint32_t i = 0; i < other->count; i++) {
                other->items[i]->owner = side;
                model->items[model->count++] = other->items[i];
            }
            other->count = 0;
        } else if (item->owner < 0) {
            item->owner = side;
            insert_item(model, item, (uint32_t)seed_below(&seed, model->count + 1));
        } else {
            uint32_t count = models[item->owner].count;
            model = &models[item->owner];
            remove_item(model, item);
            assert_int_equal(model->count, count - 1);
        }
        compare(&models[0]);
        compare(&models[1]);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(keeps_the_sequence)};
    return cmocka_run_group_tests_name("common/list", tests, NULL, NULL);
}
