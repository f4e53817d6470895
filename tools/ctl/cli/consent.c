/* See consent.h. Thread: main. */
#include "cli/consent.h"

#include "calls.h"
#include "cli/failures.h"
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

static void
put_hazard(struct buf *out, const char *kind, struct bytes message)
{
    buf_format(out, "%-10s ", kind);
    text_show(out, message);
    buf_format(out, "\n");
}

void
consent_print(const struct hazards *found, uint32_t accepted)
{
    uint32_t missing = found->kinds & ~accepted;
    struct buf text = {0};
    for (const struct hazard *hazard = found->first; hazard != NULL; hazard = hazard->next) {
        if ((missing >> hazard->kind & 1U) != 0) {
            put_hazard(&text, hazard_name(hazard->kind), hazard->message);
        }
    }
    buf_format(&text, "Nothing was changed. If you intend this, add --accept ");
    hazards_put_names(&text, found->kinds);
    (void)fflush(stdout);
    fprintf(stderr, "%.*s\n", BYTES_FORMAT(buf_bytes(&text)));
    buf_free(&text);
}

int
consent_check(const struct ctl *ctl, const struct hazards *found, uint32_t accepted)
{
    if ((found->kinds & ~accepted) == 0) {
        return EXIT_OK;
    }
    consent_print(found, accepted);
    const struct hazard *first = found->first;
    while ((accepted >> first->kind & 1U) != 0) {
        first = first->next;
    }
    struct buf why = {0};
    buf_append(&why, first->message.data, first->message.size);
    buf_put_u8(&why, 0);
    const struct qo_failure failure = {.code = QO_CODE_NEEDS_CONSENT,
                                       .message = "The command has a hazard that is not accepted.",
                                       .kind = hazard_name(first->kind),
                                       .why = (const char *)why.data};
    int status = ctl_report_in_json(ctl, QO_OUTCOME_REFUSED, &failure, NULL);
    buf_free(&why);
    return status;
}

struct qo_result *
consent_call(struct ctl *ctl, struct qo_request *request, uint32_t accepted)
{
    /* `accept` is sent only on demand, because a member of the last release rejects it. */
    struct qo_result *result = ctl_call(ctl, request);
    if (result == NULL || qo_result_code(result) != QO_CODE_NEEDS_CONSENT || accepted == 0) {
        return result;
    }
    const char *names[HAZARD_KINDS];
    size_t count = 0;
    for (enum hazard_kind kind = 0; kind < HAZARD_KINDS; kind++) {
        if ((accepted >> kind & 1U) != 0) {
            names[count++] = hazard_name(kind);
        }
    }
    qo_result_free(result);
    (void)qo_request_set_texts(request, "accept", names, count);
    return ctl_call(ctl, request);
}

void
consent_print_refusal(const struct ctl *ctl, const struct qo_failure *failure)
{
    struct buf text = {0};
    put_hazard(&text, failure->kind, bytes_text(failure->why));
    fprintf(stderr, "%.*s%sIf you intend this, add --accept %s\n", BYTES_FORMAT(buf_bytes(&text)),
            ctl->has_changed ? "" : "Nothing was changed. ", failure->kind);
    buf_free(&text);
}
