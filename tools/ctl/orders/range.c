/* See range.h. Thread: main. */
#include "orders/range.h"

#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "machine/lineage.h"
#include "tables/typed.h"
#include "tools/json.h"
#include "tools/times.h"

static const char column_key[] = "by";

/* -- Options --------------------------------------------------------------------------------- */

/* Returns why the options cannot be combined, or NULL. */
static const char *
find_conflict(const struct ctl *ctl)
{
    bool has_bound = ctl->at_least != NULL || ctl->below != NULL;
    if (ctl->by == NULL) {
        return has_bound || ctl->prefix != NULL ? "--at-least, --below and --prefix require --by"
                                                : NULL;
    }
    if (has_bound && ctl->prefix != NULL) {
        return "--prefix cannot be combined with --at-least or --below";
    }
    return ctl->given[KEY_NEWEST]
               ? "--newest cannot be combined with --by; for the highest value first, use "
                 "--descending"
               : NULL;
}

/* Takes the type from the newest version that declares the attribute. */
static void
find_type(struct range *range)
{
    for (const struct machine *version = range->latest; version != NULL && !range->has_type;
         version = lineage_before(version)) {
        int32_t attribute = machine_attribute_find(version, bytes_text(range->ctl->by));
        if (attribute >= 0) {
            range->has_type = true;
            range->type = machine_attribute_type(version, (uint16_t)attribute);
        }
    }
}

static bool
check_type(const struct range *range)
{
    const struct ctl *ctl = range->ctl;
    bool is_valid = ctl->prefix != NULL
                        ? range->type == MACHINE_STRING || range->type == MACHINE_LIST
                        : range->type == MACHINE_INTEGER || range->type == MACHINE_TIMESTAMP;
    if (!is_valid) {
        fprintf(stderr,
                "quorderctl: `%s` is %s. --by requires a whole number or a time, or with --prefix "
                "a string or a list.\n",
                ctl->by, range->type == MACHINE_ENUM ? "an enum" : typed_name(range->type));
    }
    return is_valid;
}

/* Rejects even 500.00, which probably means 50000 cents and would select the wrong orders. */
static bool
read_integer_bound(const char *option, const char *text, int64_t *bound_out)
{
    char why[VALUE_WHY_SIZE];
    double unused = 0;
    if (strchr(text, '.') != NULL && value_read_number(bytes_text(text), &unused, why)) {
        fprintf(stderr,
                "%s must be a whole number in the attribute's unit, such as 1250 cents for 12.50, "
                "not '%s'.\n",
                option, text);
        return false;
    }
    if (!value_read_integer(bytes_text(text), bound_out, why)) {
        fprintf(stderr, "%s %s.\n", option, why);
        return false;
    }
    return true;
}

static bool
read_time_bound(struct range *range, const char *option, const char *text, int64_t *bound_out)
{
    int64_t distance_us = 0;
    if (!parse_time_us(option, text, bound_out)) {
        return false;
    }
    if (time_read_distance(bytes_text(text), &distance_us)) {
        char time[TIME_TEXT_SIZE];
        time_to_short_text(*bound_out, time);
        size_t used = strlen(range->resolved);
        (void)snprintf(range->resolved + used, sizeof range->resolved - used, " %s %s", option,
                       time);
    }
    return true;
}

/* If the attribute's type is unknown, the form of `text` decides. */
static bool
read_bound(struct range *range, const char *option, const char *text, int64_t *bound_out)
{
    char why[TIME_WHY_SIZE];
    if (text == NULL) {
        return true;
    }
    bool is_time = range->has_type ? range->type == MACHINE_TIMESTAMP
                                   : time_read(bytes_text(text), bound_out, why);
    return is_time ? read_time_bound(range, option, text, bound_out)
                   : read_integer_bound(option, text, bound_out);
}

int
range_open(struct range *range, struct ctl *ctl)
{
    *range = (struct range){.ctl = ctl};
    const char *conflict = find_conflict(ctl);
    if (conflict != NULL) {
        fprintf(stderr, "quorderctl: %s.\n", conflict);
        return EXIT_USAGE;
    }
    /* Fetching the definitions needs a leader, and a local read must not wait for one. */
    if (ctl->by != NULL && ctl->consistency == QO_LINEARIZABLE) {
        if (!catalog_open(&range->catalog, ctl, ctl->arguments[0])) {
            return catalog_report_failure(&range->catalog);
        }
        range->latest = catalog_latest(&range->catalog, bytes_text(ctl->arguments[0]));
        find_type(range);
    }
    bool is_valid = (!range->has_type || check_type(range)) &&
                    read_bound(range, "--at-least", ctl->at_least, &range->at_least) &&
                    read_bound(range, "--below", ctl->below, &range->below);
    return is_valid ? EXIT_OK : EXIT_USAGE;
}

void
range_close(struct range *range)
{
    if (range->catalog.registry != NULL) {
        catalog_close(&range->catalog);
    }
}

void
range_set_params(const struct range *range, struct qo_request *request)
{
    const struct ctl *ctl = range->ctl;
    if (ctl->by != NULL) {
        (void)qo_request_set_text(request, "by", ctl->by);
    }
    if (ctl->at_least != NULL) {
        (void)qo_request_set_integer(request, "at_least", range->at_least);
    }
    if (ctl->below != NULL) {
        (void)qo_request_set_integer(request, "below", range->below);
    }
    if (ctl->prefix != NULL) {
        (void)qo_request_set_text(request, "prefix", ctl->prefix);
    }
}

/* -- Tables ---------------------------------------------------------------------------------- */

static void
set_title(struct range *range, const char *name)
{
    for (size_t i = 0; i < QO_NAME_MAX && name[i] != '\0'; i++) {
        range->title[i] = (char)(name[i] >= 'a' && name[i] <= 'z' ? name[i] - 'a' + 'A' : name[i]);
    }
}

void
range_extend_pages(struct range *range, struct pages *pages)
{
    if (range->ctl->by == NULL) {
        return;
    }
    QO_PRE(pages->columns_count > 0 && pages->columns_count < TABLE_COLUMNS_MAX);
    set_title(range, range->ctl->by);
    range->columns[0] = pages->columns[0];
    range->columns[1] = (struct table_column){range->title, column_key, TABLE_PLAIN};
    memcpy(range->columns + 2, pages->columns + 1,
           (pages->columns_count - 1) * sizeof range->columns[0]);
    pages->columns = range->columns;
    pages->columns_count++;
    pages->further_options = range->resolved;
}

/* Returns the attribute's value, which an order of another version may have under another name. */
static json_t *
find_value(const struct range *range, json_t *attributes)
{
    const struct bytes first = bytes_text(range->ctl->by);
    struct bytes name = first;
    json_t *value = NULL;
    do {
        value = json_object_getn(attributes, (const char *)name.data, name.size);
        name = range->has_type ? lineage_next_name(range->latest, LINEAGE_ATTRIBUTE, name) : first;
    } while (value == NULL && !bytes_equal(name, first));
    return value;
}

void
range_fill_column(const struct range *range, json_t *rows)
{
    bool has_column = range->ctl->by != NULL && range->ctl->format == FORMAT_TABLE;
    bool is_time = range->has_type && range->type == MACHINE_TIMESTAMP;
    for (size_t i = 0; has_column && i < json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i);
        json_t *value = find_value(range, json_object_get(row, "attributes"));
        if (value != NULL) {
            json_set(row, column_key,
                     is_time && json_is_integer(value) ? typed_format_time(value)
                                                       : json_incref(value));
        }
    }
}
