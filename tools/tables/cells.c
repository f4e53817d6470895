/* Converts the cells of a table and the members of a JSON object to the attributes of a record,
 * and checks ids. Thread: main. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/source.h"
#include "machine/outline.h"
#include "records_state.h"
#include "tables/counts.h"
#include "tables/typed.h"
#include "tools/json.h"
#include "tools/text.h"

/* -- Ids --------------------------------------------------------------------------------------- */

/* Finds a no-break space or an invisible character at the beginning or the end of the text. */
static bool
find_hidden_end(struct bytes text, struct source_odd *odd_out)
{
    for (size_t at = 0; source_find_odd(text, at, text.size, odd_out); at = odd_out->at + 1) {
        bool is_hidden = odd_out->instead == NULL || strstr(odd_out->what, " space ") != NULL;
        if (is_hidden && (odd_out->at == 0 || odd_out->at + odd_out->size == text.size)) {
            return true;
        }
    }
    return false;
}

static void
reject_shortened(struct record *record, const char *word, struct bytes text)
{
    (void)record_reject(record,
                        "a spreadsheet has shortened the %s to '%.*s'; format its column as text, "
                        "then copy the values from their source again",
                        word, BYTES_FORMAT(text));
}

static void
reject_error(struct record *record, const char *word, struct bytes text)
{
    (void)record_reject(record, "the %s is '%.*s', the error of a formula; write the real value",
                        word, BYTES_FORMAT(text));
}

static void
reject_hidden_end(struct record *record, const char *word, struct bytes text)
{
    struct source_odd odd;
    if (find_hidden_end(text, &odd)) {
        (void)record_reject(record, "the %s %s with %s; remove it", word,
                            odd.at == 0 ? "begins" : "ends", odd.what);
    }
}

void
records_check_id(const struct records *records, struct record *record, const char *word,
                 struct bytes text)
{
    if (value_is_shortened(text)) {
        reject_shortened(record, word, text);
    } else if (records->is_export) {
        return;
    } else if (cell_is_error(text)) {
        reject_error(record, word, text);
    } else if (cell_is_rule(value_from_sheet(text))) {
        (void)record_reject(record, "the %s is only a separator line, '%.*s'; write the real value",
                            word, BYTES_FORMAT(value_from_sheet(text)));
    } else if (survey_has_added_decimal(text)) {
        (void)record_reject(record,
                            "a program has changed the %s to '%.*s'; write it without the decimal",
                            word, BYTES_FORMAT(text));
    } else {
        reject_hidden_end(record, word, text);
    }
}

/* Checks the cell of a string attribute. Orders are found by indexed and unique attributes, so
 * their values are checked like ids, except that `2.0` is valid: it may be a version or a size.
 * All string attributes, indexed or not, are checked for a long number that a spreadsheet has
 * shortened, because any of them may hold one, such as a tracking number. */
static void
check_string_cell(const struct records *records, struct record *record, uint32_t column,
                  struct bytes cell)
{
    uint16_t attribute = (uint16_t)records->layout.fields[column].content;
    uint64_t lines[2];
    char word[QO_NAME_MAX + sizeof "value of ``"];
    (void)snprintf(word, sizeof word, "value of `%.*s`",
                   BYTES_FORMAT(machine_attribute_name(records->machine, attribute)));
    if (value_is_shortened(cell)) {
        reject_shortened(record, word, cell);
    }
    if (records->is_export || !survey_is_key(records->machine, attribute)) {
        return;
    }
    reject_hidden_end(record, word, cell);
    if (records->survey != NULL && survey_similar_value(records->survey, column, cell, lines)) {
        (void)record_reject(
            record,
            "the values of `%.*s` in lines %llu and %llu differ only in their zeros; write each "
            "value consistently, or use a JSON file if they are different values",
            BYTES_FORMAT(machine_attribute_name(records->machine, attribute)),
            (unsigned long long)lines[0], (unsigned long long)lines[1]);
    }
}

/* -- Attributes -------------------------------------------------------------------------------- */

static bool
is_text_attribute(const struct records *records, uint16_t attribute)
{
    enum machine_type type = machine_attribute_type(records->machine, attribute);
    return type == MACHINE_STRING || type == MACHINE_ENUM;
}

/* If exactly one value of an enum differs from the string only in case or in full-width characters,
 * replaces the string by that value. Punctuation must match, because `A+` is not `A`. */
static void
match_enum(const struct machine *machine, uint16_t attribute, json_t **value)
{
    struct buf narrow = {0};
    struct bytes text = value_half_width(bytes_text(json_string_value(*value)), &narrow);
    struct bytes found = text;
    uint32_t matches = 0;
    for (uint32_t i = 0; i < machine_enum_count(machine, attribute); i++) {
        struct bytes declared = machine_enum_value(machine, attribute, i);
        if (declared.size == text.size &&
            strncasecmp((const char *)declared.data, (const char *)text.data, text.size) == 0) {
            found = declared;
            matches++;
        }
    }
    if (matches == 1) {
        json_decref(*value);
        *value = json_bytes(found);
    }
    buf_free(&narrow);
}

/* Returns a map with one item, or NULL with the problem. Takes ownership of `number`. A count of 0,
 * which shops write for a cancelled item, gives an empty map. */
static json_t *
make_item(enum machine_type type, struct bytes name, json_t *number, char why[VALUE_WHY_SIZE])
{
    json_t *map = json_object();
    if (type == MACHINE_AMOUNTS || json_integer_value(number) != 0) {
        (void)json_object_setn(map, (const char *)name.data, name.size, number);
    }
    json_decref(number);
    if (!value_is_text(name, why) || counts_explain_limit(type, map, why)) {
        json_decref(map);
        return NULL;
    }
    return map;
}

/* Adds `value` to the attribute of the field, and takes ownership of it. If the value is NULL,
 * `why` is the problem. */
static void
set_attribute(const struct records *records, struct record *record, const struct field *field,
              struct bytes item_name, json_t *value, char why[VALUE_WHY_SIZE])
{
    uint16_t attribute = (uint16_t)field->content;
    struct bytes name = machine_attribute_name(records->machine, attribute);
    if (value != NULL && field->has_name) {
        value =
            make_item(machine_attribute_type(records->machine, attribute), item_name, value, why);
    }
    if (value == NULL) {
        (void)record_reject(record, "`%.*s` %s", BYTES_FORMAT(name), why);
        return;
    }
    /* The cluster stores every value of the type `number` as a real, even a whole number. The
     * record must do the same, because `order import` compares its values with the stored ones. */
    if (json_is_integer(value) &&
        machine_attribute_type(records->machine, attribute) == MACHINE_NUMBER) {
        double number = (double)json_integer_value(value);
        json_decref(value);
        value = json_real(number);
    }
    if (machine_attribute_type(records->machine, attribute) == MACHINE_ENUM) {
        match_enum(records->machine, attribute, &value);
    }
    if (!field->has_name && !field->is_sum) {
        (void)json_object_setn(record->attributes, (const char *)name.data, name.size, value);
    } else if (!records_merge(records, record, attribute, value)) {
        (void)record_reject(record, "`%.*s` has two values for '%.*s'", BYTES_FORMAT(name),
                            BYTES_FORMAT(item_name));
    }
    json_decref(value);
}

static const struct survey *
survey_of(const struct records *records)
{
    return records->survey != NULL ? records->survey : records->items_survey;
}

bool
records_read_time(const struct records *records, int32_t content, struct bytes text,
                  int64_t *us_out, struct time_day *day_out, char why[TIME_WHY_SIZE])
{
    if (survey_of(records) == NULL) {
        (void)time_read_day(text, day_out);
        return time_read(text, us_out, why);
    }
    return date_read(survey_dates(survey_of(records), content), records->options->date_order, text,
                     us_out, day_out, why);
}

static json_t *
read_timestamp(const struct records *records, int32_t attribute, struct bytes text,
               char why[VALUE_WHY_SIZE])
{
    char reason[TIME_WHY_SIZE];
    struct time_day day;
    int64_t us = 0;
    if (records_read_time(records, attribute, text, &us, &day, reason)) {
        return json_integer(us);
    }
    (void)snprintf(why, VALUE_WHY_SIZE, "must be a time: %s", reason);
    return NULL;
}

static bool
is_money(const struct records *records, const struct field *field)
{
    return machine_attribute_money(records->machine, (uint16_t)field->content).data != NULL;
}

static const char *
suggest_factor(const struct records *records, const struct field *field)
{
    return is_money(records, field) ? money_factor(field->is_negated)
           : field->is_negated      ? "*-100"
                                    : "*100";
}

/* Rejects the record if the values of the attribute have two currencies, but one factor. */
static void
check_currencies(const struct records *records, struct record *record, const struct field *field)
{
    int32_t attribute = field->content;
    const struct survey_currencies *found = &survey_of(records)->currencies[attribute];
    if (found->lines[1] != 0 && field->zeros != ZEROS_OF_MONEY) {
        char remedy[VALUE_WHY_SIZE];
        (void)snprintf(remedy, sizeof remedy, "use the factor %s in its --map",
                       money_factor(field->is_negated));
        (void)record_reject(
            record, "`%.*s` has two currencies, %s in line %llu and %s in line %llu; %s",
            BYTES_FORMAT(machine_attribute_name(records->machine, (uint16_t)attribute)),
            found->names[0], (unsigned long long)found->lines[0], found->names[1],
            (unsigned long long)found->lines[1],
            is_money(records, field) ? remedy : "import each currency from a separate file");
    }
}

/* Returns the value that shows that a factor is missing, or NULL. With --decimal-mark, the user
 * confirms that 20.00 means 20. Capacities are never money. */
static const struct survey_decimals *
find_decimals(const struct records *records, uint32_t index)
{
    const struct record_options *options = records->options;
    return survey_decimals_of(survey_of(records), index,
                              options->decimal_mark == '\0' && !options->rows_are_resources);
}

/* -- Tables ------------------------------------------------------------------------------------ */

/* Returns whether the user must give --decimal-mark because a number is ambiguous: `1,250` and
 * `1.250` can each mean 1250 or 1.25. Programs write fractions with a point, so `1.250` is accepted
 * as 1.25 if the attribute can have fractions. This does not apply if semicolons separate the
 * cells, because spreadsheets write such tables in countries with decimal commas. Nor does it
 * apply to money, which rarely has three decimals. */
static bool
needs_decimal_mark(const struct records *records, uint16_t attribute, struct bytes number,
                   bool has_currency)
{
    return amount_is_ambiguous(&records->survey->style, number) &&
           (memchr(number.data, ',', number.size) != NULL || csv_delimiter(records->csv) == ';' ||
            has_currency || records->survey->style.is_doubtful ||
            machine_attribute_type(records->machine, attribute) != MACHINE_NUMBER);
}

static struct bytes
field_title(const struct records *records, uint32_t index)
{
    return csv_title(records->csv, records->layout.fields[index].source);
}

static void
reject_ambiguous(const struct records *records, struct record *record, uint32_t column,
                 struct bytes number, uint64_t line)
{
    bool has_comma = memchr(number.data, ',', number.size) != NULL;
    (void)record_reject(record,
                        "column '%.*s' is ambiguous (%.*s in line %llu); add --decimal-mark %s if "
                        "the mark separates thousands, or --decimal-mark %s if decimals follow it",
                        BYTES_FORMAT(field_title(records, column)), BYTES_FORMAT(number),
                        (unsigned long long)line, has_comma ? "point" : "comma",
                        has_comma ? "comma" : "point");
}

/* Rejects a cell because its column has decimals, but the attribute is a whole number. The message
 * assumes an amount of money, and suggests a factor for the column. It suggests nothing if
 * the column is the capacity of a resource, because half a resource does not exist. */
static void
reject_decimals(const struct records *records, struct record *record, uint32_t column,
                const struct survey_decimals *decimals)
{
    if (amount_is_ambiguous(&records->survey->style, bytes_text(decimals->text))) {
        reject_ambiguous(records, record, column, bytes_text(decimals->text), decimals->line);
        return;
    }
    const struct field *field = &records->layout.fields[column];
    struct bytes title = field_title(records, column);
    struct bytes name = machine_attribute_name(records->machine, (uint16_t)field->content);
    bool is_whole = decimals == &records->survey->money[column];
    struct buf remedy = {0}, rest = {0};
    if (!records->options->rows_are_resources) {
        buf_format(&rest, "%s%s=%.*s", suggest_factor(records, field), field->is_sum ? "+" : "",
                   BYTES_FORMAT(name));
        if (field->has_name) {
            buf_format(&rest, "[%.*s]", BYTES_FORMAT(csv_title(records->csv, field->name_source)));
        }
        buf_put_u8(&rest, '\0');
        buf_format(&remedy, "; convert all of them with --map ");
        records_put_word(&remedy, title, (const char *)rest.data);
        if (is_whole) {
            buf_format(&remedy, ", or %s",
                       is_money(records, field) ? "write only digits if they are minor units"
                                                : "keep them unchanged with --decimal-mark");
        }
    }
    (void)record_reject(
        record, "column '%.*s' has %s (%s in line %llu), but `%.*s` is a whole number%.*s",
        BYTES_FORMAT(title), is_whole ? "amounts of money" : "decimals", decimals->text,
        (unsigned long long)decimals->line, BYTES_FORMAT(name), BYTES_FORMAT(remedy));
    buf_free(&remedy);
    buf_free(&rest);
}

/* Returns whether the text is a number such as 1.25E+02. */
static bool
has_exponent(struct bytes text)
{
    bool found = false;
    for (size_t i = 0; i < text.size; i++) {
        uint8_t byte = text.data[i];
        bool is_mark = (byte | 0x20) == 'e';
        if (!is_mark && (byte < '0' || byte > '9') && memchr("+-.,", byte, 4) == NULL) {
            return false;
        }
        found = found || (is_mark && i > 0);
    }
    return found;
}

/* Takes ownership of `number`. Returns NULL with the problem in `why`. */
static json_t *
negate_number(json_t *number, char why[VALUE_WHY_SIZE])
{
    json_t *negated = NULL;
    if (json_is_real(number)) {
        negated = json_real(0 - json_real_value(number)); /* A unary minus would give -0.0. */
    } else if (json_integer_value(number) != INT64_MIN) {
        negated = json_integer(-json_integer_value(number));
    } else {
        (void)snprintf(why, VALUE_WHY_SIZE, "is too large");
    }
    json_decref(number);
    return negated;
}

/* Reads a number with a decimal point, and multiplies it by 10^zeros. For a column with the option
 * `--map Total*100=total_cents`, `zeros` is 2. */
static json_t *
read_multiplied(const struct records *records, const struct field *field, struct bytes number,
                char why[VALUE_WHY_SIZE])
{
    struct buf shifted = {0};
    bool by_currency = field->zeros == ZEROS_OF_MONEY;
    uint32_t zeros = by_currency ? MONEY_DECIMALS_MAX : field->zeros;
    struct bytes product = amount_shift(number, zeros, &shifted);
    int64_t integer = 0;
    json_t *value = NULL;
    if (!field->has_name && !by_currency) {
        value = typed_read_cell(records->machine, (uint16_t)field->content, product, why);
    } else if (value_read_integer(product, &integer, why)) {
        value = json_integer(integer);
    }
    if (value == NULL && zeros > 0 && has_exponent(number)) {
        (void)snprintf(why, VALUE_WHY_SIZE,
                       "cannot be multiplied, because '%.*s' has an exponent; write all its digits",
                       BYTES_FORMAT(number));
    } else if (value == NULL && zeros > 0 && memchr(number.data, ',', number.size) != NULL) {
        (void)snprintf(why, VALUE_WHY_SIZE,
                       "cannot be multiplied, because the comma in '%.*s' is neither the file's "
                       "decimal mark nor a thousands separator",
                       BYTES_FORMAT(number));
    } else if (value == NULL && by_currency && amount_has_fraction(product)) {
        (void)snprintf(why, VALUE_WHY_SIZE,
                       "has more decimals than its currency ('%.*s'); round it",
                       BYTES_FORMAT(number));
    } else if (value == NULL && zeros > 0 && amount_has_fraction(product)) {
        (void)snprintf(
            why, VALUE_WHY_SIZE,
            "must be a whole number, but '%.*s' has more than %u decimals; round it, or use %s%s",
            BYTES_FORMAT(number), zeros,
            is_money(records, field) ? "the factor " : "a larger factor",
            is_money(records, field) ? money_factor(field->is_negated) : "");
    }
    buf_free(&shifted);
    return value != NULL && field->is_negated ? negate_number(value, why) : value;
}

/* How numbers are read depends on the survey, an earlier reading of the whole table (survey.h).
 * Returns NULL if the record has been rejected, or with the problem in `why`. */
static json_t *
read_number_cell(const struct records *records, struct record *record, uint32_t index,
                 struct bytes cell, char why[VALUE_WHY_SIZE])
{
    const struct field *field = &records->layout.fields[index];
    const struct survey_decimals *decimals = find_decimals(records, index);
    check_currencies(records, record, field);
    if (decimals != NULL) {
        reject_decimals(records, record, index, decimals);
        return NULL;
    }
    char currency[AMOUNT_CURRENCY_SIZE];
    struct buf plain = {0}, narrow = {0}, bare = {0};
    cell = amount_cut_currency(amount_to_ascii(value_from_sheet(cell), &narrow), currency, &bare);
    if (needs_decimal_mark(records, (uint16_t)field->content, cell, currency[0] != '\0')) {
        reject_ambiguous(records, record, index, cell, record->line);
    }
    json_t *value =
        read_multiplied(records, field, amount_plain(&records->survey->style, cell, &plain), why);
    buf_free(&plain);
    buf_free(&narrow);
    buf_free(&bare);
    return value;
}

/* Rejects an item that has only one of name and number, or a name that a spreadsheet has
 * damaged. An item may have no amount, but it must have a count. */
static void
check_item(const struct records *records, struct record *record, const struct field *field,
           struct bytes name, bool has_number)
{
    uint16_t attribute = (uint16_t)field->content;
    struct bytes target = machine_attribute_name(records->machine, attribute);
    struct bytes source = records->csv != NULL
                              ? csv_title(records->csv, field->name_source)
                              : bytes_text(records->columns.names[field->name_source]);
    if (name.size == 0 && has_number) {
        (void)record_reject(record,
                            "an item of `%.*s` has no '%.*s'; add it, or if such rows are not "
                            "items, write [%.*s?] in the --map",
                            BYTES_FORMAT(target), BYTES_FORMAT(source), BYTES_FORMAT(source));
    } else if (value_is_shortened(name)) {
        reject_shortened(record, "name of an item", name);
    } else if (has_number && cell_is_error(name)) {
        reject_error(record, "name of an item", name);
    } else if (name.size > 0 && !has_number &&
               machine_attribute_type(records->machine, attribute) == MACHINE_COUNTS) {
        (void)record_reject(record, "the item '%.*s' of `%.*s` has no count", BYTES_FORMAT(name),
                            BYTES_FORMAT(target));
    }
}

void
records_read_cell(const struct records *records, struct record *record, uint32_t index,
                  struct bytes cell, struct bytes item_name)
{
    char why[VALUE_WHY_SIZE] = "";
    const struct field *field = &records->layout.fields[index];
    uint16_t attribute = (uint16_t)field->content;
    bool is_missing =
        cell.size == 0 || (records->survey != NULL && !is_text_attribute(records, attribute) &&
                           amount_is_missing(value_from_sheet(cell)));
    if (field->has_name) {
        check_item(records, record, field, item_name, !is_missing);
    }
    if (is_missing) {
        return;
    }
    if (machine_attribute_type(records->machine, attribute) == MACHINE_STRING) {
        check_string_cell(records, record, index, cell);
    }
    json_t *value = NULL;
    if (records->survey != NULL && field_is_number(records->machine, field)) {
        value = read_number_cell(records, record, index, cell, why);
    } else if (field_is_time(records->machine, field)) {
        value = read_timestamp(records, attribute, value_from_sheet(cell), why);
    } else {
        value = typed_read_cell(records->machine, attribute, cell, why);
    }
    records_note_money(records, record, field, value_from_sheet(cell), value);
    set_attribute(records, record, field, item_name, value, why);
}

/* -- JSON -------------------------------------------------------------------------------------- */

/* Returns a new string with the text of a string or a number. Other values give "". */
static json_t *
text_of(json_t *value)
{
    if (!json_is_number(value)) {
        return json_is_string(value) ? json_incref(value) : json_string("");
    }
    char *text = json_dumps(value, JSON_ENCODE_ANY | JSON_REAL_PRECISION(15));
    json_t *string = json_string(text);
    free(text);
    return string;
}

/* Converts a value to the type of its attribute. Returns NULL with the problem in `why`. */
static json_t *
convert_member(const struct records *records, const struct member *member, char why[VALUE_WHY_SIZE])
{
    char name[QO_NAME_MAX + 1];
    uint16_t attribute = (uint16_t)member->field.content;
    (void)snprintf(name, sizeof name, "%.*s",
                   BYTES_FORMAT(machine_attribute_name(records->machine, attribute)));
    /* Shops write ids such as `customer_id` as numbers. A --map confirms that they are strings. */
    const struct columns *columns = &records->columns;
    bool is_id = json_is_integer(member->value) && is_text_attribute(records, attribute) &&
                 !records->options->columns_are_fixed;
    bool is_mapped = csv_find_name(bytes_text(member->key), (const char *const *)columns->names,
                                   columns->maps_count) >= 0;
    json_t *value = is_id && is_mapped ? text_of(member->value) : json_incref(member->value);
    if (!typed_convert(records->machine, name, &value, why)) {
        if (is_id) {
            size_t size = strlen(why);
            (void)snprintf(why + size, VALUE_WHY_SIZE - size, ", or add --map %s=%s", name, name);
        }
        json_decref(value);
        return NULL;
    }
    return value;
}

/* A number with a factor, a currency or an item's name is read from its text, like a cell. */
static json_t *
read_number_member(const struct records *records, const struct member *member,
                   char why[VALUE_WHY_SIZE])
{
    char currency[AMOUNT_CURRENCY_SIZE];
    struct buf narrow = {0}, bare = {0}, plain = {0};
    json_t *text = text_of(member->value), *value = NULL;
    struct bytes number = amount_cut_currency(
        amount_to_ascii(bytes_text(json_string_value(text)), &narrow), currency, &bare);
    char mark = records->options->decimal_mark;
    struct amount_style style = {.has_points = mark == '.', .has_commas = mark == ','};
    amount_observe(&style, mark == '\0' ? number : bytes_text(""));
    if (currency[0] != '\0' && amount_is_ambiguous(&style, number)) {
        (void)snprintf(why, VALUE_WHY_SIZE,
                       "is ambiguous (%.*s); add --decimal-mark point or comma",
                       BYTES_FORMAT(number));
    } else if (currency[0] != '\0') {
        value = read_multiplied(records, &member->field, amount_plain(&style, number, &plain), why);
    } else if (member->field.zeros > 0 || member->field.is_negated || member->field.has_name) {
        value = read_multiplied(records, &member->field, number, why);
    } else {
        struct member ascii = *member;
        ascii.value = narrow.size > 0 ? json_bytes(number) : json_incref(member->value);
        value = convert_member(records, &ascii, why);
        json_decref(ascii.value);
    }
    json_decref(text);
    buf_free(&narrow);
    buf_free(&bare);
    buf_free(&plain);
    return value;
}

static json_t *
read_member_value(const struct records *records, struct record *record, const struct member *member,
                  char why[VALUE_WHY_SIZE])
{
    const struct field *field = &member->field;
    if (field_is_time(records->machine, field) && json_is_string(member->value)) {
        return read_timestamp(records, field->content, bytes_text(json_string_value(member->value)),
                              why);
    }
    if (!field_is_number(records->machine, field) || records->items_survey == NULL) {
        return convert_member(records, member, why);
    }
    check_currencies(records, record, field);
    json_t *value = read_number_member(records, member, why);
    const struct survey_decimals *decimals =
        field->zeros == 0 ? find_decimals(records, (uint32_t)field->content) : NULL;
    if (value != NULL && decimals != NULL) {
        (void)snprintf(why, VALUE_WHY_SIZE,
                       "is a whole number, but has decimals in line %llu (%s), so all its values "
                       "may be amounts; convert them with %s in a --map",
                       (unsigned long long)decimals->line, decimals->text,
                       suggest_factor(records, field));
        json_decref(value);
        return NULL;
    }
    return value;
}

void
records_read_member(const struct records *records, struct record *record,
                    const struct member *member)
{
    char why[VALUE_WHY_SIZE] = "";
    const struct field *field = &member->field;
    if (member->is_excluded) {
        return;
    }
    const char *text = json_string_value(member->value);
    bool is_missing = member->value == NULL || json_is_null(member->value) ||
                      (text != NULL && !is_text_attribute(records, (uint16_t)field->content) &&
                       amount_is_missing(bytes_text(text)));
    json_t *name = text_of(member->item_name);
    struct bytes item_name = bytes_text(json_string_value(name));
    if (text != NULL) {
        records_note_term(record, field, bytes_text(text), item_name);
    }
    if (field->has_name) {
        check_item(records, record, field, item_name, !is_missing);
    }
    if (!is_missing) {
        json_t *value = read_member_value(records, record, member, why);
        records_note_money(records, record, field, bytes_text(text != NULL ? text : ""), value);
        set_attribute(records, record, field, item_name, value, why);
    }
    json_decref(name);
}
