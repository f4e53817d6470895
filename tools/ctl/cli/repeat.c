/* See repeat.h. Thread: any. */
#include "cli/repeat.h"

#include <string.h>

#include "common/assert.h"
#include "tools/text.h"

void
repeat_put_command(const struct ctl *ctl, const char *request_id, struct buf *out)
{
    for (int i = 0; i < ctl->argc; i++) {
        if (i > 0) {
            buf_put_u8(out, ' ');
        }
        text_quote(out, ctl->line[i]);
        if (i == 0 && !ctl->given[KEY_REQUEST_ID] && request_id != NULL) {
            buf_format(out, " --request-id ");
            text_quote(out, request_id);
        }
    }
}

/* Returns how many words of the command line, beginning with number `word`, belong to --encoding or
 * --refused: 0, 1 or 2. */
static int
count_words_to_omit(const struct ctl *ctl, int word)
{
    const char *const values[] = {ctl->refused_path, ctl->encoding};
    const char *equals = strchr(ctl->line[word], '=');
    for (size_t i = 0; i < sizeof values / sizeof values[0]; i++) {
        if (values[i] != NULL && values[i] == ctl->line[word + 1]) {
            return 2;
        }
        if (values[i] != NULL && equals != NULL && values[i] == equals + 1) {
            return 1;
        }
    }
    return 0;
}

void
repeat_put_import(const struct ctl *ctl, struct buf *out)
{
    QO_PRE(ctl->refused_path != NULL);
    for (int i = 0; i < ctl->argc; i++) {
        int omitted = count_words_to_omit(ctl, i);
        if (omitted > 0) {
            i += omitted - 1;
            continue;
        }
        bool is_file = ctl->line[i] == ctl->arguments[0];
        buf_append(out, " ", i > 0 ? 1 : 0);
        buf_append(out, "./", is_file && ctl->refused_path[0] == '-' ? 2 : 0);
        text_quote(out, is_file ? ctl->refused_path : ctl->line[i]);
    }
}
