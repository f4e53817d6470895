/* order.refusals, see reading.h. A refusal is the record of a rejected operation
 * (apply/refusals.h). Thread: reader. */
#include "apply/refusals.h"
#include "common/assert.h"
#include "render/render.h"
#include "requests/handler.h"
#include "requests/reading.h"
#include "store/forget.h"

enum { ANY_MACHINE = -1 };

static bool
is_error_code(struct bytes name)
{
#define X(error, number, text)                                                                     \
    if (bytes_equal(name, bytes_text(text))) {                                                     \
        return true;                                                                               \
    }
    QO_ERROR_MAP(X)
#undef X
    return false;
}

/* Checks the parameters. Sets `*machine_out` to the requested machine or ANY_MACHINE, and
 * `*before_out` to the cursor's position. If a parameter is invalid, writes an error response and
 * returns false. */
static bool
read_parameters(struct reading *reading, int32_t *machine_out, uint64_t *before_out)
{
    const struct wire_request *wire = reading->wire;
    *machine_out = ANY_MACHINE;
    *before_out = UINT64_MAX;
    if (wire->cursor.data != NULL && !cursor_read(wire->cursor, before_out)) {
        reading_fail_field(reading, "cursor",
                           "`cursor` must come from an order.refusals response.");
        return false;
    }
    for (uint32_t i = 0; i < wire->codes.names.count; i++) {
        if (!is_error_code(wire->codes.names.items[i])) {
            reading_fail_not_found(reading, "code");
            return false;
        }
    }
    if (wire->machine.data != NULL) {
        *machine_out = registry_machine(reading->registry, REGISTRY_PUBLISHED, wire->machine);
        if (*machine_out < 0) {
            reading_fail_not_found(reading, "machine");
            return false;
        }
    }
    return true;
}

static bool
refusal_passes(const struct wire_request *wire, int32_t machine, const struct refusal *refusal)
{
    return reading_name_passes(&wire->codes, bytes_text(error_code(refusal->outcome.error))) &&
           (wire->id.data == NULL || bytes_equal(wire->id, refusal->id)) &&
           (machine == ANY_MACHINE || (refusal->definition != NULL &&
                                       refusal->definition->machine_number == (uint16_t)machine));
}

/* Returns whether the client may see orders of the machine to which the refusal belongs. */
static bool
is_covered(const struct reading *reading, const struct refusal *refusal)
{
    struct bytes machine =
        refusal->definition == NULL ? BYTES_NONE : machine_name(refusal->definition->machine);
    return reading_covers(reading, machine);
}

/* Returns whether order.forget has erased the order's data after this refusal was recorded. */
static bool
is_erased(const struct reading *reading, const struct refusal *refusal, uint64_t number)
{
    struct store_forgotten forgotten;
    return store_view_get_forgotten(reading->view, refusal->id, &forgotten) &&
           number <= forgotten.refusals;
}

/* Returns false and appends nothing if the response has no room for the refusal. */
static bool
append_refusal(struct reading *reading, struct refusal *refusal)
{
    const struct command_result result = {
        .failed = true, .outcomes_count = 1, .outcomes = &refusal->outcome};
    struct wire_refused refused = {
        .at = refusal->at,
        .id = refusal->id,
        .event = refusal->event,
        .failure = render_failure(&result, RENDER_ALONE, &reading->job->arena),
        .actor = refusal->actor,
        .request_id = refusal->request_id,
    };
    refused.failure.effect = refusal->effect;
    size_t before = reading->out->size;
    wire_put_refused(reading->out, &refused);
    return reading_fits(reading, before);
}

/* Refusals are numbered in the order in which they were recorded. Appends those with a number below
 * `*before`, newest first, and sets `*before` to the number at which the next page continues.
 * Returns true if no older ones remain. */
static bool
append_page(struct reading *reading, struct wire_list *list, int32_t machine, uint64_t *before)
{
    for (uint32_t looked = 0; looked < QO_LIST_LOOK_MAX; looked++) {
        struct refusal refusal;
        uint64_t number;
        buf_clear(&reading->record);
        if (!store_view_get_refusal(reading->view, *before, &number, &reading->record)) {
            return true;
        }
        if (!refusal_decode(buf_bytes(&reading->record), reading->registry, &reading->job->arena,
                            &refusal)) {
            qo_fatal(FATAL_CORRUPT, "refusal %llu is corrupt", (unsigned long long)number);
        }
        /* Before the filter for codes, which would reveal the concealed code. */
        (void)outcome_conceal(reading->job->principal, &refusal.outcome);
        if (refusal_passes(reading->wire, machine, &refusal) && is_covered(reading, &refusal) &&
            !is_erased(reading, &refusal, number) &&
            !refusal_is_of_removed(reading->view, &refusal)) {
            if (list->count == reading->wire->limit || !append_refusal(reading, &refusal)) {
                return false;
            }
            wire_list_added(list);
        }
        *before = number;
    }
    return false;
}

static void
read_refusals(struct reading *reading)
{
    char cursor[QO_CURSOR_MAX + 1];
    int32_t machine;
    uint64_t before;
    if (!read_parameters(reading, &machine, &before)) {
        return;
    }
    wire_put_result(reading->out, reading->wire->msgid);
    struct wire_list list = wire_begin_list(reading->out, WIRE_LIST_REFUSALS);
    bool at_end = append_page(reading, &list, machine, &before);
    QO_ASSERT(list.count <= reading->wire->limit);
    cursor_write(before, cursor);
    wire_end_list(&list, (struct wire_page){.cursor = at_end ? BYTES_NONE : bytes_text(cursor),
                                            .applied_seq = reading->applied_seq});
}

HANDLER(WIRE_ORDER_REFUSALS) = {.read = read_refusals};
