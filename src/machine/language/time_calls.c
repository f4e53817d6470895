/* See time_calls.h. Thread: any. */
#include "time_calls.h"

#include "decide/local.h"
#include "quantity.h"

/* The meaning of an integer. */
struct dimension {
    /* The times that it adds, minus those that it subtracts: `start + now - paused_at` has one. */
    int32_t times;
    bool has_unit; /* It is a time or a duration, and so in microseconds. */
};

static struct dimension
dimension_of_operand(const struct draft *draft, const struct term *term)
{
    if (term->operation == EXPRESSION_INTEGER) {
        int64_t us;
        return (struct dimension){0, term->is_time_of_day || quantity_duration(term->text, &us)};
    }
    const int32_t attribute =
        term->operation == EXPRESSION_ATTRIBUTE ? draft_find(&draft->attributes, term->text) : -1;
    const bool is_time =
        term->operation == EXPRESSION_NOW ||
        (attribute >= 0 && draft->definition.attributes[attribute].type == MACHINE_TIMESTAMP);
    return (struct dimension){is_time, is_time};
}

static struct dimension
/* NOLINTNEXTLINE(misc-no-recursion): EXPRESSION_TEXT_MAX limits the depth of a term. */
dimension_of_term(const struct draft *draft, const struct term *term)
{
    switch (expression_category(term->operation)) {
    case CATEGORY_OPERAND:
        return dimension_of_operand(draft, term);
    case CATEGORY_CALENDAR:
        return (struct dimension){1, true};
    case CATEGORY_TOTAL:
    case CATEGORY_COMPARISON:
    case CATEGORY_MEMBERSHIP:
    case CATEGORY_LOGIC:
        return (struct dimension){0, false};
    case CATEGORY_ADDITION:
    case CATEGORY_PRODUCT:
    case CATEGORY_EXTREME:
        break;
    }
    const struct dimension a = dimension_of_term(draft, term->left);
    const struct dimension b = dimension_of_term(draft, term->right);
    const bool has_unit = a.has_unit || b.has_unit;
    if (term->operation == EXPRESSION_SUBTRACT) {
        return (struct dimension){a.times - b.times, has_unit};
    }
    /* `now / 1d` is a plain number, and `now / 1d * 1d` is a time again. A divisor that is not a
     * constant may be a duration. */
    if (term->operation == EXPRESSION_DIVIDE) {
        const bool only_scales = term->right->operation == EXPRESSION_INTEGER && !b.has_unit;
        return (struct dimension){a.times, a.has_unit && only_scales};
    }
    if (expression_category(term->operation) == CATEGORY_EXTREME) {
        return (struct dimension){a.times > b.times ? a.times : b.times, has_unit};
    }
    return (struct dimension){a.times + b.times, has_unit};
}

static bool
check_number(struct draft *draft, const struct term *call, struct dimension number)
{
    const struct term *n = call->right;
    const struct quoted name = findings_quote(call->text);
    const bool counts_days =
        call->operation == EXPRESSION_ADD_DAYS || call->operation == EXPRESSION_ADD_OPEN_DAYS;
    if (number.has_unit) {
        return DRAFT_ERROR(draft, &n->place,
                           "`%s` needs a number of %s, but this is a %s: write it like "
                           "`%s(started_at, 1%s)`",
                           name.text, counts_days ? "days" : "months",
                           number.times > 0 ? "time" : "duration", name.text,
                           call->calendar != NULL ? ", city" : "");
    }
    /* So a timeout is never refused for it. */
    if (call->operation == EXPRESSION_ADD_OPEN_DAYS &&
        (n->operation != EXPRESSION_INTEGER || n->integer < -LOCAL_OPEN_DAYS_MAX ||
         n->integer > LOCAL_OPEN_DAYS_MAX)) {
        return DRAFT_ERROR(draft, &n->place, "`add_open_days` needs a constant from -%d to %d",
                           LOCAL_OPEN_DAYS_MAX, LOCAL_OPEN_DAYS_MAX);
    }
    return true;
}

bool
time_call_check(struct draft *draft, const struct term *call)
{
    const struct dimension time = dimension_of_term(draft, call->left);
    const struct dimension second = dimension_of_term(draft, call->right);
    if (time.times <= 0 || !time.has_unit) {
        return DRAFT_ERROR(draft, &call->left->place, "`%s` needs a time first: %s",
                           QUOTE(call->text),
                           second.times > 0 ? "swap the two values"
                                            : "use `now` or an attribute of type timestamp");
    }
    if (call->operation != EXPRESSION_AT_TIME) {
        return check_number(draft, call, second);
    }
    return (second.has_unit && second.times == 0) ||
           DRAFT_ERROR(draft, &call->right->place,
                       "`at_time` needs a time of day, such as `20:00` or `hour * 1h`");
}

/* -- Calendars --------------------------------------------------------------------------------- */

static bool
check_enum(struct draft *draft, const struct term *term, const struct definition_attribute *named)
{
    if (named->type != MACHINE_ENUM || !named->required) {
        return DRAFT_ERROR(draft, &term->place,
                           "`%s` cannot select a calendar: make it a required enum whose values "
                           "are calendars",
                           QUOTE(term->text));
    }
    for (uint32_t i = 0; i < named->values_count; i++) {
        const struct bytes value = draft->definition.texts[named->values + i];
        if (draft_find(&draft->calendars, value) < 0) {
            return DRAFT_ERROR(draft, &term->place,
                               "the value `%s` of `%s` is no calendar: add it to `calendars`",
                               QUOTE(value), QUOTE(term->text));
        }
    }
    return true;
}

bool
time_call_find_calendar(struct draft *draft, const struct term *call, struct term *calendar_out)
{
    const struct term *term = call->calendar;
    const bool is_name = term->operation == EXPRESSION_ATTRIBUTE;
    const int32_t attribute = is_name ? draft_find(&draft->attributes, term->text) : -1;
    const bool is_calendar = draft_find(&draft->calendars, term->text) >= 0;
    *calendar_out = *term;
    if (!is_name && term->operation != EXPRESSION_TEXT) {
        return DRAFT_ERROR(
            draft, &term->place,
            "`%s` needs a calendar last: write its name from `calendars`, or an enum",
            QUOTE(call->text));
    }
    if (attribute >= 0 && is_calendar) {
        return DRAFT_ERROR(draft, &term->place,
                           "`%s` is both an attribute and a calendar: rename one of them",
                           QUOTE(term->text));
    }
    if (attribute >= 0) {
        return check_enum(draft, term, &draft->definition.attributes[attribute]);
    }
    calendar_out->operation = EXPRESSION_TEXT;
    return is_calendar ||
           DRAFT_ERROR(draft, &term->place, "unknown calendar `%s`: declare it under `calendars`",
                       QUOTE(term->text));
}
