/* See wire/cut.h. Thread: any, one at a time per cutter. */
#include "wire/cut.h"

#include "common/assert.h"
#include "common/limits.h"
#include "token.h"

static bool
is_array(uint8_t first)
{
    return (first & 0xf0) == 0x90 || first == 0xdc || first == 0xdd;
}

enum wire_cut
wire_cut(struct wire_cutter *cutter, struct bytes available, size_t *message_size_out)
{
    size_t size_max = cutter->size_max == 0 ? QO_MESSAGE_MAX : cutter->size_max;
    if (available.size == 0) {
        return WIRE_CUT_NEED_MORE;
    }
    if (cutter->next == 0) {
        if (!is_array(available.data[0])) {
            return WIRE_CUT_MALFORMED;
        }
        cutter->owed = 1;
    }
    while (cutter->owed > 0) {
        struct wire_token token;
        uint64_t size;
        enum token_end end =
            token_read(bytes_make(available.data + cutter->next, available.size - cutter->next),
                       &token, &size);
        if (end == TOKEN_WRONG) {
            return WIRE_CUT_MALFORMED;
        }
        /* This cannot overflow: a token adds less than 2^34, and the total is checked against
         * `size_max` after every token. */
        uint64_t owed = cutter->owed - 1 + (end == TOKEN_WHOLE ? token_children(&token) : 0);
        if (cutter->next + size + owed > size_max) {
            return WIRE_CUT_TOO_LARGE;
        }
        if (end == TOKEN_CUT_OFF) {
            /* The next call reads the head of this token again: at most nine bytes. */
            return WIRE_CUT_NEED_MORE;
        }
        cutter->next += size;
        cutter->owed = owed;
    }
    *message_size_out = cutter->next;
    QO_POST(*message_size_out > 0 && *message_size_out <= size_max);
    *cutter = (struct wire_cutter){.size_max = cutter->size_max};
    return WIRE_CUT_MESSAGE;
}
