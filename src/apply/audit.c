/*
 * Writes and decodes the records of the audit log (apply/audit.h). Thread: state; any thread may
 * call audit_decode().
 *
 *   record  at:le64 principal:bytes8 method:bytes8 target:bytes8; an empty string means absent
 *   bytes8  a length of 8 bits, then that many bytes
 */
#include "apply/audit.h"

#include <stdio.h>

#include "common/assert.h"
#include "state.h"

/* Returns the string `machine@version` for the definition in the command. The command has either
 * stored this definition or found that it was already stored. */
static struct bytes
definition_target(const struct command_result *result, char out[QO_NAME_MAX + 16])
{
    const struct machine *machine = result->outcomes[0].definition->machine;
    (void)snprintf(out, QO_NAME_MAX + 16, "%.*s@%u", BYTES_FORMAT(machine_name(machine)),
                   machine_version(machine));
    return bytes_text(out);
}

void
audit_keep(struct apply *apply, uint32_t number, const struct command *command,
           const struct command_result *result)
{
    const struct caller *caller = command->caller;
    char text[QO_NAME_MAX + 16];
    QO_PRE(caller != NULL && caller->method.size > 0 && !result->failed);
    if (result->unaudited) {
        return;
    }
    struct bytes target =
        command->kind == COMMAND_DEFINITION ? definition_target(result, text) : caller->target;
    struct buf *out = &apply->encoded;
    buf_clear(out);
    buf_put_le64(out, (uint64_t)apply->applied.time);
    buf_put_bytes8(out, caller->principal);
    buf_put_bytes8(out, caller->method);
    buf_put_bytes8(out, target);
    store_put_audit(apply->store, ++apply->audits, buf_bytes(out));
    trail_add(apply, number, 0, TRAIL_AUDITED, hash_xxh64(buf_bytes(out)));
}

static struct bytes
present_or_none(struct bytes text)
{
    return text.size == 0 ? BYTES_NONE : text;
}

bool
audit_decode(struct bytes encoded, struct audit *audit)
{
    struct cursor cursor = cursor_of(encoded);
    audit->at = (int64_t)cursor_le64(&cursor);
    audit->principal = present_or_none(cursor_bytes8(&cursor));
    audit->method = cursor_bytes8(&cursor);
    audit->target = present_or_none(cursor_bytes8(&cursor));
    return cursor_done(&cursor);
}
