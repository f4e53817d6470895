/* Handles access.put, access.remove and access.set. Thread: loop. */
#include <stdlib.h>

#include "apply/entry.h"
#include "common/assert.h"
#include "common/right.h"
#include "requests/handler.h"
#include "requests/writes.h"
#include "wire/writer.h"

/* Encodes a list for the log: each item is preceded by its size. An empty list becomes zero bytes
 * with a non-NULL pointer, because BYTES_NONE means that the request has omitted the list. */
static struct bytes
encode_list(struct arena *arena, const struct wire_texts *items)
{
    struct buf list = {0};
    (void)buf_reserve(&list, 1);
    for (uint32_t i = 0; i < items->count; i++) {
        buf_put_bytes8(&list, items->items[i]);
    }
    struct bytes copy = arena_copy(arena, buf_bytes(&list));
    buf_free(&list);
    return copy;
}

static struct bytes
encode_names(struct arena *arena, const struct wire_names *names)
{
    return names->present ? encode_list(arena, &names->names) : BYTES_NONE;
}

static int
compare_hashes(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct sha256));
}

/* Encodes the hashes of tokens, sorted and without duplicates. The request contains only these
 * hashes, not the tokens. Returns false if one of them is not a SHA-256 hash in hexadecimal. */
static bool
encode_tokens(struct arena *arena, const struct wire_names *names, struct bytes *tokens_out)
{
    struct sha256 hashes[QO_PRINCIPAL_TOKENS_MAX];
    struct bytes items[QO_PRINCIPAL_TOKENS_MAX];
    uint32_t count = 0;
    QO_PRE(names->names.count <= QO_PRINCIPAL_TOKENS_MAX);
    for (uint32_t i = 0; i < names->names.count; i++) {
        if (!hash_from_hex(names->names.items[i], hashes[i].bytes, sizeof hashes[i].bytes)) {
            return false;
        }
    }
    qsort(hashes, names->names.count, sizeof hashes[0], compare_hashes);
    for (uint32_t i = 0; i < names->names.count; i++) {
        if (count == 0 || compare_hashes(items[count - 1].data, hashes[i].bytes) != 0) {
            items[count++] = bytes_make(hashes[i].bytes, sizeof hashes[i].bytes);
        }
    }
    const struct wire_texts list = {items, count};
    *tokens_out = names->present ? encode_list(arena, &list) : BYTES_NONE;
    return true;
}

static bool
read_rights(const struct wire_names *names, uint64_t *rights_out)
{
    for (uint32_t i = 0; i < names->names.count; i++) {
        enum right right = right_of_name(names->names.items[i]);
        if (right == RIGHT_NONE) {
            return false;
        }
        *rights_out |= right;
    }
    return true;
}

/* Returns the name of the parameter that is invalid, or NULL. */
static const char *
read_change(struct node *node, uint8_t change, const struct wire_request *wire,
            struct access *access)
{
    struct arena *arena = &node->arena;
    bool reserved = bytes_equal(wire->name, bytes_text(ACCESS_ROOT)) ||
                    bytes_equal(wire->name, bytes_text("timer"));
    if (change == ACCESS_SET) {
        *access = (struct access){.change = ACCESS_SET, .on = wire->enabled};
        /* Access control cannot be turned on through a node without the cluster's secret. The
         * tokens of the built-in administrator `root` are made with this secret, so such a node
         * could not check them. Once access control was on, hello_check_secret() would end the
         * node's process. */
        return wire->enabled && node->options.secret.size == 0 ? "enabled" : NULL;
    }
    *access = (struct access){
        .change = change,
        .name = wire->name,
        .has_rights = wire->may.present,
        .roles = encode_names(arena, &wire->roles),
        .machines = encode_names(arena, &wire->machines),
    };
    return reserved                                                ? "name"
           : !read_rights(&wire->may, &access->rights)             ? "may"
           : !encode_tokens(arena, &wire->tokens, &access->tokens) ? "tokens"
                                                                   : NULL;
}

static void
write_change(struct node *node, struct request *request, const struct wire_request *wire)
{
    struct access access;
    const char *field = read_change(node, (uint8_t)request->handler->action, wire, &access);
    if (field != NULL) {
        request_refuse_field(node, request, field,
                             strcmp(field, "name") == 0  ? "`root` and `timer` are reserved."
                             : strcmp(field, "may") == 0 ? "`may` has an unknown permission."
                             : strcmp(field, "enabled") == 0
                                 ? "This node has no secret_file, which "
                                   "access control needs."
                                 : "`tokens` must be SHA-256 digests in "
                                   "hex.");
        return;
    }
    if (access.change == ACCESS_SET) {
        struct bytes state = bytes_text(access.on ? "on" : "off");
        buf_append(&request->target, state.data, state.size);
    }
    const struct command command = {.kind = COMMAND_ACCESS, .access = &access};
    write_commands(node, request, &command, 1);
}

HANDLER(WIRE_ACCESS_PUT) = {
    .start = write_change, .put_result = write_put_changed, .action = ACCESS_PUT};
HANDLER(WIRE_ACCESS_REMOVE) = {
    .start = write_change, .put_result = write_put_changed, .action = ACCESS_REMOVE};
HANDLER(WIRE_ACCESS_SET) = {
    .start = write_change, .put_result = write_put_changed, .action = ACCESS_SET};
