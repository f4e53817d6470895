/* See consent.h. Thread: main. */
#include "cli/consent.h"

#include "tools/text.h"

#include <stdio.h>
#include <string.h>

bool
consent_read(const struct ctl *ctl, uint32_t known, uint32_t *accepted_out)
{
    *accepted_out = 0;
    for (uint32_t i = 0; i < ctl->accepts_count; i++) {
        for (const char *rest = ctl->accepts[i]; *rest != '\0'; rest += strspn(rest, ", ")) {
            struct bytes name = bytes_make(rest, strcspn(rest, ", "));
            uint32_t bit = 1U << hazard_find(name);
            if ((bit & known) == 0) {
                struct buf names = {0};
                hazards_put_names(&names, known);
                fprintf(stderr, "--accept: invalid hazard kind '%.*s'; choose from %.*s.\n",
                        BYTES_FORMAT(name), BYTES_FORMAT(buf_bytes(&names)));
                buf_free(&names);
                return false;
            }
            *accepted_out |= bit;
            rest += name.size;
        }
    }
    return true;
}

int
consent_check(const struct hazards *found, uint32_t accepted)
{
    uint32_t missing = found->kinds & ~accepted;
    struct buf text = {0};
    if (missing == 0) {
        return EXIT_OK;
    }
    for (const struct hazard *hazard = found->first; hazard != NULL; hazard = hazard->next) {
        if ((missing >> hazard->kind & 1U) != 0) {
            buf_format(&text, "%-10s ", hazard_name(hazard->kind));
            text_show(&text, hazard->message);
            buf_format(&text, "\n");
        }
    }
    buf_format(&text, "Nothing was changed. If you intend this, add --accept ");
    hazards_put_names(&text, found->kinds);
    (void)fflush(stdout);
    fprintf(stderr, "%.*s\n", BYTES_FORMAT(buf_bytes(&text)));
    buf_free(&text);
    return EXIT_REFUSED;
}
