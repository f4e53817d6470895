/* See months.h. Thread: any. */
#include "months.h"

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
        return (struct dimension){0, quantity_duration(term->text, &us)};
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

bool
months_check_call(struct draft *draft, const struct term *call)
{
    const struct dimension time = dimension_of_term(draft, call->left);
    const struct dimension months = dimension_of_term(draft, call->right);
    if (time.times <= 0 || !time.has_unit) {
        return DRAFT_ERROR(draft, &call->left->place, "`add_months` needs a time first: %s",
                           months.times > 0 ? "swap the two values"
                                            : "use `now` or an attribute of type timestamp");
    }
    if (months.has_unit) {
        return DRAFT_ERROR(draft, &call->right->place,
                           "`add_months` needs a number of months, but this is a %s: write it like "
                           "`add_months(started_at, 1)`",
                           months.times > 0 ? "time" : "duration");
    }
    return true;
}
