/* See consents.h. Thread: main. */
#include "undo/consents.h"

#include <stdio.h>

#include "common/limits.h"
#include "tools/json.h"

enum { CONSEQUENCE_MAX = 128 + QO_NAME_MAX };

struct consent {
    const char *option, *consequence;
    bool is_risky; /* Only the operator can know whether it is right, so it is never suggested. */
};

struct machine_and_state {
    char text[2 * QO_NAME_MAX + 2];
};

static struct machine_and_state
join_names(struct bytes machine, struct bytes state)
{
    struct machine_and_state value;
    (void)snprintf(value.text, sizeof value.text, "%.*s=%.*s", BYTES_FORMAT(machine),
                   BYTES_FORMAT(state));
    return value;
}

static bool
is_given(const char *const *values, uint32_t count, struct bytes value)
{
    for (uint32_t i = 0; i < count; i++) {
        if (bytes_equal(bytes_text(values[i]), value)) {
            return true;
        }
    }
    return false;
}

static bool
assume_consent(struct consents *consents, const struct consent *consent, struct bytes value)
{
    char key[sizeof "--restart " + sizeof(struct machine_and_state) + CONSEQUENCE_MAX];
    if (!consents->assumes_all) {
        consents->has_denied = true;
        return false;
    }
    (void)snprintf(key, sizeof key, "%s %.*s %s", consent->option, BYTES_FORMAT(value),
                   consent->consequence);
    consents->of_step = consents->of_step != NULL ? consents->of_step : json_object();
    json_set(consents->of_step, key,
             json_pack("{s:s, s:o, s:s, s:b}", "option", consent->option, "value",
                       json_bytes(value), "consequence", consent->consequence, "risky",
                       consent->is_risky));
    return true;
}

bool
consents_ask_restart(struct consents *consents, struct bytes state)
{
    static const struct consent restart = {"--restart", "the timeouts of this state start again",
                                           false};
    return is_given(consents->ctl->restarts, consents->ctl->restarts_count, state) ||
           assume_consent(consents, &restart, state);
}

bool
consents_ask_refire(struct consents *consents, struct bytes machine, struct bytes event)
{
    char text[CONSEQUENCE_MAX];
    (void)snprintf(text, sizeof text,
                   "this timeout of %.*s fires at once, even if it has fired before. "
                   "Right for a reminder, wrong for a late fee",
                   BYTES_FORMAT(machine));
    const struct consent refire = {"--refire", text, true};
    return is_given(consents->ctl->refires, consents->ctl->refires_count, event) ||
           assume_consent(consents, &refire, event);
}

bool
consents_has_leave(const struct consents *consents, struct bytes machine, struct bytes state)
{
    const struct machine_and_state value = join_names(machine, state);
    return is_given(consents->ctl->leaves, consents->ctl->leaves_count, bytes_text(value.text));
}

bool
consents_ask_leave(struct consents *consents, struct bytes machine, struct bytes state)
{
    static const struct consent leave = {
        "--leave",
        "the created orders keep their final state, although their cause is undone. Right for a "
        "sent notice, wrong for a paid refund",
        true};
    const struct machine_and_state value = join_names(machine, state);
    return consents_has_leave(consents, machine, state) ||
           assume_consent(consents, &leave, bytes_text(value.text));
}

bool
consents_ask_end(struct consents *consents, const struct machine *latest)
{
    const struct machine_and_state value = join_names(machine_name(latest), bytes_text("STATE"));
    struct buf text = {0};
    uint32_t finals = 0;
    buf_format(&text, "ends the created orders; final states: ");
    for (uint16_t i = 0; i < machine_state_count(latest); i++) {
        if (machine_state_final(latest, i)) {
            buf_format(&text, "%s%.*s", finals++ > 0 ? ", " : "",
                       BYTES_FORMAT(machine_state_name(latest, i)));
        }
    }
    if (finals == 0) {
        buf_format(&text, "none, so add one in a new version");
    }
    buf_put_u8(&text, '\0');
    const struct consent end = {"--end", (const char *)text.data, false};
    const bool is_assumed = assume_consent(consents, &end, bytes_text(value.text));
    buf_free(&text);
    return is_assumed;
}

void
consents_finish_step(struct consents *consents, bool is_possible)
{
    if (is_possible && consents->of_step != NULL) {
        consents->missing = consents->missing != NULL ? consents->missing : json_object();
        (void)json_object_update_missing(consents->missing, consents->of_step);
    }
    json_decref(consents->of_step);
    consents->of_step = NULL;
}

json_t *
consents_list_missing(const struct consents *consents)
{
    json_t *list = json_array(), *row = NULL;
    const char *key = NULL;
    json_object_foreach(consents->missing, key, row)
    {
        json_add(list, json_incref(row));
    }
    return list;
}

static void
print_options(const json_t *list, bool is_risky, const char *heading)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *row = json_array_get(list, i);
        if (json_is_true(json_object_get(row, "risky")) == is_risky) {
            printf("%s  %s %s: %s\n", heading, json_string_value(json_object_get(row, "option")),
                   json_string_value(json_object_get(row, "value")),
                   json_string_value(json_object_get(row, "consequence")));
            heading = "";
        }
    }
}

void
consents_print_missing(const json_t *list)
{
    print_options(list, false, "Skipped steps need these options:\n");
    print_options(list, true, "These options can do harm, so decide on each one:\n");
}

void
consents_free(struct consents *consents)
{
    json_decref(consents->missing);
}
