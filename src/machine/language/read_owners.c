/* See read.h: `owners`. Thread: any. */
#include <stdlib.h>

#include "read.h"

enum { OWNER_IS, OWNER_SEES, OWNER_WORDS };
static const struct vocabulary owner_vocabulary = {"an owner", {"is", "sees"}};

static uint8_t
read_is(struct draft *draft, struct pair is)
{
    uint16_t index = 0;
    if ((is.value->kind == NODE_TEXT && bytes_equal(is.value->text, bytes_text("id"))) ||
        !read_index(draft, &draft->attributes, is.value, read_blame(is), &index)) {
        return OWNER_IS_ID;
    }
    if (!attribute_can_name_owner(&draft->definition.attributes[index])) {
        (void)DRAFT_ERROR(draft, is.value,
                          "`is` needs `id`, or an attribute with `type: string` and `indexed: "
                          "true`: change the declaration of `%s`",
                          QUOTE(is.value->text));
    }
    return (uint8_t)index;
}

static void
read_owner(struct draft *draft, const struct node *key)
{
    const struct draft_name name = {key->text, key, key->next};
    struct pair pairs[OWNER_WORDS];
    if (!read_name(draft, key, key, "a role") ||
        !read_is_map(draft, &name, "an owner", "{is: customer_id, sees: [address]}")) {
        return;
    }
    words_read(draft, name.value, &owner_vocabulary, OWNER_WORDS, pairs);
    if (words_need(draft, name.value, &owner_vocabulary, pairs, OWNER_IS)) {
        struct definition *definition = &draft->definition;
        struct definition_owner *owner = &definition->owners[definition->owners_count++];
        owner->role = key->text;
        owner->attribute = read_is(draft, pairs[OWNER_IS]);
        read_set(draft, pairs[OWNER_SEES], &owner->sees);
    }
}

void
read_owners(struct draft *draft, struct pair owners)
{
    struct definition *definition = &draft->definition;
    if (owners.key == NULL) {
        return;
    }
    const struct node *key =
        read_map(draft, owners, MACHINE_OWNERS_MAX, "{customer: {is: customer_id}}");
    for (; key != NULL; key = key->next->next) {
        if (read_first_use(draft, owners.value, key)) {
            read_owner(draft, key);
        }
    }
    qsort(definition->owners, definition->owners_count, sizeof definition->owners[0],
          bytes_compare_items);
}
