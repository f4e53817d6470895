/*
 * Encodes and decodes the records of refused operations; see apply/refusals.h. Thread: state;
 * decoding: any. In the format below, bytes8 and bytes16 are strings preceded by their length in 8
 * or 16 bits.
 *
 *   refusal  at:le64 id:bytes8 event:bytes8 actor:bytes16 request_id:bytes8 outcome
 *            (origin:le16 effect:bytes8?)?
 *   outcome  error:le32 definition:le16 state:le16 event:le16 why:u8 version:le64 seq:le64
 *            available:le64 limit:le64 at:le64
 *            what:bytes8 state:bytes8 event:bytes8 attribute:bytes16 when:bytes16 held_by:bytes8
 *            resource:bytes16 order:bytes8 field:bytes8, and if forbidden: count:le32 role:bytes8*
 *
 * An absent field is stored as an empty string. So an actor that was sent as an empty string is
 * decoded as absent. For all other fields, the empty string is not a valid value. If the error is
 * request_id_reused, the outcome's numbers `definition`, `event` and `at` describe the first use of
 * the request id.
 *
 * If another order has refused an effect, the outcome describes that order. From LEVEL_5 on,
 * `origin` then has the number of the definition of the order `id`. From LEVEL_7 on, there are
 * also records of optional effects. Only they have `effect`, the event of the effect.
 */
#include "apply/refusals.h"

#include "common/assert.h"
#include "common/level.h"
#include "orders/orders.h"
#include "state.h"

static struct bytes
optional_text(const char *text)
{
    return text == NULL ? BYTES_NONE : bytes_text(text);
}

static void
encode_outcome(struct buf *out, const struct outcome *outcome)
{
    bool reused = outcome->error == QO_REQUEST_ID_REUSED;
    const struct definition *of = reused ? outcome->receipt.definition : outcome->of;
    buf_put_le32(out, (uint32_t)outcome->error);
    buf_put_le16(out, of == NULL ? RECORD_NONE : of->number);
    buf_put_le16(out, outcome->of_state);
    buf_put_le16(out, reused ? outcome->receipt.event : outcome->of_event);
    buf_put_u8(out, (uint8_t)outcome->why);
    buf_put_le64(out, outcome->version);
    buf_put_le64(out, outcome->seq);
    buf_put_le64(out, (uint64_t)outcome->available);
    buf_put_le64(out, outcome->limit);
    buf_put_le64(out, (uint64_t)outcome->receipt.at);
    buf_put_bytes8(out, optional_text(outcome->what));
    buf_put_bytes8(out, outcome->state);
    buf_put_bytes8(out, outcome->event);
    buf_put_bytes16(out, outcome->attribute);
    buf_put_bytes16(out, outcome->when);
    buf_put_bytes8(out, outcome->held_by);
    buf_put_bytes16(out, outcome->resource);
    buf_put_bytes8(out, outcome->order);
    buf_put_bytes8(out, optional_text(outcome->field));
    if (outcome->error == QO_FORBIDDEN) {
        buf_put_le32(out, outcome->roles_count);
        for (uint32_t i = 0; i < outcome->roles_count; i++) {
            buf_put_bytes8(out, outcome->roles[i]);
        }
    }
}

static void
put_refusal(struct apply *apply, const struct refusal *refusal)
{
    struct buf *out = &apply->encoded;
    buf_clear(out);
    buf_put_le64(out, (uint64_t)apply->applied.time);
    buf_put_bytes8(out, refusal->id);
    buf_put_bytes8(out, refusal->event);
    buf_put_bytes16(out, refusal->actor);
    buf_put_bytes8(out, refusal->request_id);
    encode_outcome(out, &refusal->outcome);
    if (refusal->outcome.origin != NULL && apply->applied.level >= FEATURE_REFUSAL_DETAILS) {
        buf_put_le16(out, refusal->outcome.origin->number);
    }
    if (refusal->effect.data != NULL) {
        buf_put_bytes8(out, refusal->effect);
    }
    store_put_refusal(apply->store, ++apply->refusals, buf_bytes(out));
    refused_ids_note(apply, apply->refusals, refusal->id);
}

void
refusal_keep(struct apply *apply, const struct operation *operation, struct bytes request_id,
             const struct outcome *outcome)
{
    /* The orders that a migration leaves would displace all refusals of applications. A hazard
     * is a question to an operator, and its message is never stored. */
    if (apply->applied.level < FEATURE_STORED_REFUSALS || operation->kind == OPERATION_MIGRATE ||
        outcome->error == QO_NEEDS_CONSENT) {
        return;
    }
    struct bytes event = operation->kind == OPERATION_CREATE  ? bytes_text("create")
                         : operation->kind == OPERATION_AMEND ? bytes_text("@amend")
                                                              : operation->event;
    const struct refusal refusal = {.id = operation->id,
                                    .event = event,
                                    .actor = operation->actor,
                                    .request_id = request_id,
                                    .outcome = *outcome};
    put_refusal(apply, &refusal);
}

void
refusal_keep_effect(struct apply *apply, struct bytes id, const struct refused_effect *refused)
{
    const struct effect_loss *loss = refused->loss;
    QO_PRE(loss != NULL && loss->outcome.origin != NULL);
    if (apply->applied.level < FEATURE_LOST_EFFECTS) {
        return;
    }
    const struct refusal refusal = {.id = id,
                                    .event =
                                        definition_event_name(loss->outcome.origin, loss->event),
                                    .effect = refused->event,
                                    .actor = loss->actor,
                                    .request_id = loss->request_id,
                                    .outcome = loss->outcome};
    put_refusal(apply, &refusal);
}

/* -- Reading ------------------------------------------------------------------------------- */

static struct bytes
present_or_none(struct bytes text)
{
    return text.size == 0 ? BYTES_NONE : text;
}

/* Returns a NUL-terminated copy, or NULL for an empty string. */
static const char *
terminated_string(struct bytes text, struct arena *arena)
{
    if (text.size == 0) {
        return NULL;
    }
    char *copy = arena_alloc(arena, text.size + 1);
    memcpy(copy, text.data, text.size);
    copy[text.size] = '\0';
    return copy;
}

static void
decode_roles(struct cursor *cursor, struct arena *arena, struct outcome *outcome)
{
    uint32_t count = cursor_le32(cursor);
    if (cursor->failed || count > (size_t)(cursor->end - cursor->at)) {
        cursor->failed = true;
        return;
    }
    struct bytes *roles = arena_alloc(arena, (count + 1) * sizeof roles[0]);
    for (uint32_t i = 0; i < count; i++) {
        roles[i] = cursor_bytes8(cursor);
    }
    outcome->roles = roles;
    outcome->roles_count = count;
}

static void
decode_outcome(struct cursor *cursor, const struct registry *registry, struct arena *arena,
               struct outcome *outcome)
{
    outcome->error = (enum qo_error)cursor_le32(cursor);
    uint16_t definition = cursor_le16(cursor);
    outcome->of =
        definition == RECORD_NONE ? NULL : registry_get(registry, REGISTRY_PUBLISHED, definition);
    outcome->of_state = cursor_le16(cursor);
    outcome->of_event = cursor_le16(cursor);
    outcome->why = (enum machine_why)cursor_u8(cursor);
    outcome->version = cursor_le64(cursor);
    outcome->seq = cursor_le64(cursor);
    outcome->available = (int64_t)cursor_le64(cursor);
    outcome->limit = cursor_le64(cursor);
    outcome->receipt.at = (int64_t)cursor_le64(cursor);
    outcome->receipt.definition = outcome->of;
    outcome->receipt.event = outcome->of_event;
    outcome->what = terminated_string(cursor_bytes8(cursor), arena);
    outcome->state = present_or_none(cursor_bytes8(cursor));
    outcome->event = present_or_none(cursor_bytes8(cursor));
    outcome->attribute = present_or_none(cursor_bytes16(cursor));
    outcome->when = present_or_none(cursor_bytes16(cursor));
    outcome->held_by = present_or_none(cursor_bytes8(cursor));
    outcome->resource = present_or_none(cursor_bytes16(cursor));
    outcome->order = present_or_none(cursor_bytes8(cursor));
    outcome->field = terminated_string(cursor_bytes8(cursor), arena);
    if (outcome->error == QO_FORBIDDEN) {
        decode_roles(cursor, arena, outcome);
    }
}

bool
refusal_decode(struct bytes encoded, const struct registry *registry, struct arena *arena,
               struct refusal *refusal)
{
    struct cursor cursor = cursor_of(encoded);
    *refusal = (struct refusal){.at = (int64_t)cursor_le64(&cursor)};
    refusal->id = cursor_bytes8(&cursor);
    refusal->event = cursor_bytes8(&cursor);
    refusal->actor = present_or_none(cursor_bytes16(&cursor));
    refusal->request_id = present_or_none(cursor_bytes8(&cursor));
    decode_outcome(&cursor, registry, arena, &refusal->outcome);
    struct outcome *outcome = &refusal->outcome;
    if (!cursor.failed && cursor.at < cursor.end) {
        outcome->origin = registry_get(registry, REGISTRY_PUBLISHED, cursor_le16(&cursor));
    }
    if (!cursor.failed && cursor.at < cursor.end) {
        refusal->effect = cursor_bytes8(&cursor);
    }
    bool by_effect = outcome->origin != NULL || outcome->order.data != NULL;
    refusal->definition = by_effect ? outcome->origin : outcome->of;
    return cursor_done(&cursor);
}

bool
refusal_is_of_removed(struct store_view *view, const struct refusal *refusal)
{
    const struct store_keep *keep = store_view_keep(view);
    bool by_effect = refusal->outcome.order.data != NULL;
    bool existed = refusal->effect.data != NULL ||
                   !bytes_equal(refusal->event, bytes_text("create")) ||
                   (refusal->outcome.error == QO_ALREADY_EXISTS && !by_effect);
    /* If the record of a refused effect has no `origin`, the order may be of any machine. */
    bool may_be_removed = refusal->definition != NULL
                              ? keep_first(keep, refusal->definition->machine_number) != 0
                              : by_effect && keep->machines_count > 0;
    if (!existed || !may_be_removed) {
        return false;
    }
    struct buf record = {0};
    bool exists = store_view_get_order(view, refusal->id, &record);
    buf_free(&record);
    return !exists;
}
