/* Converts the cells of a table and the members of a JSON object to the attributes of a record,
 * and checks ids. Thread: main. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/source.h"
#include "files/records_state.h"
#include "machine/outline.h"
#include "tools/json.h"
#include "tools/text.h"
#include "tools/typed.h"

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
reject_hidden_end(struct record *record, const char *word, struct bytes text)
{
    struct source_odd odd;
    if (find_hidden_end(text, &odd)) {
        (void)record_reject(record, "the %s %s with %s; remove it", word,
                            odd.at == 0 ? "begins" : "ends", odd.what);
    }
}

void
records_check_id(const struct records *records, struct record *record, struct bytes text)
{
    const char *word = records->columns.id_name;
    if (value_is_shortened(text)) {
        reject_shortened(record, word, text);
    } else if (records->is_export) {
        return;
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
    uint16_t attribute = (uint16_t)records->contents[column];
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
        (void)record_reject(record,
                            "the values of `%.*s` in lines %llu and %llu differ only in their "
                            "zeros; write each value always in the same way, or use a JSON file if "
                            "they are different values",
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

static bool
is_number_attribute(const struct records *records, uint16_t attribute)
{
    enum machine_type type = machine_attribute_type(records->machine, attribute);
    return type == MACHINE_INTEGER || type == MACHINE_NUMBER;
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

/* Sets an attribute to `value`, and takes ownership of it. If the value is NULL, `why` is the
 * problem. */
static void
set_attribute(const struct records *records, struct record *record, uint16_t attribute,
              json_t *value, const char *why)
{
    struct bytes name = machine_attribute_name(records->machine, attribute);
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
    (void)json_object_setn_new(record->attributes, (const char *)name.data, name.size, value);
}

/* -- Tables ------------------------------------------------------------------------------------ */

/* Returns whether the user must give --decimal-mark because a number is ambiguous: `1,250` and
 * `1.250` can each mean 1250 or 1.25. Programs write fractions with a point, so `1.250` is accepted
 * as 1.25 if the attribute can have fractions. This does not apply if semicolons separate the
 * cells, because spreadsheets write such tables in countries with decimal commas. */
static bool
needs_decimal_mark(const struct records *records, uint16_t attribute, struct bytes number)
{
    return amount_is_ambiguous(&records->survey->style, number) &&
           (memchr(number.data, ',', number.size) != NULL || csv_delimiter(records->csv) == ';' ||
            machine_attribute_type(records->machine, attribute) == MACHINE_INTEGER);
}

static void
reject_ambiguous(const struct records *records, struct record *record, uint32_t column,
                 struct bytes number, uint64_t line)
{
    bool has_comma = memchr(number.data, ',', number.size) != NULL;
    (void)record_reject(record,
                        "column '%.*s' is ambiguous (%.*s in line %llu); add --decimal-mark %s if "
                        "the mark separates thousands, or --decimal-mark %s if decimals follow it",
                        BYTES_FORMAT(csv_title(records->csv, column)), BYTES_FORMAT(number),
                        (unsigned long long)line, has_comma ? "point" : "comma",
                        has_comma ? "comma" : "point");
}

/* Rejects a cell because its column has decimals, but the attribute is a whole number. The message
 * assumes an amount of money, and suggests multiplying the column by 100. It suggests nothing if
 * the column is the capacity of a resource, because half a resource does not exist. */
static void
reject_decimals(const struct records *records, struct record *record, uint32_t column,
                const struct survey_decimals *decimals)
{
    if (amount_is_ambiguous(&records->survey->style, bytes_text(decimals->text))) {
        reject_ambiguous(records, record, column, bytes_text(decimals->text), decimals->line);
        return;
    }
    struct bytes title = csv_title(records->csv, column);
    struct bytes name =
        machine_attribute_name(records->machine, (uint16_t)records->contents[column]);
    struct buf remedy = {0};
    if (!records->options->rows_are_resources) {
        char rest[QO_NAME_MAX + sizeof "*100="];
        (void)snprintf(rest, sizeof rest, "*100=%.*s", BYTES_FORMAT(name));
        text_format(&remedy, "; convert all of them with --map ");
        records_put_word(&remedy, title, rest);
    }
    (void)record_reject(
        record, "column '%.*s' has decimals (%s in line %llu), but `%.*s` is a whole number%.*s",
        BYTES_FORMAT(title), decimals->text, (unsigned long long)decimals->line, BYTES_FORMAT(name),
        BYTES_FORMAT(remedy));
    buf_free(&remedy);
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

/* Reads a number with a decimal point, and multiplies it by 10^zeros. For a column with the option
 * `--map Total*100=total_cents`, `zeros` is 2. */
static json_t *
read_multiplied(const struct records *records, uint16_t attribute, struct bytes number,
                uint32_t zeros, char why[VALUE_WHY_SIZE])
{
    struct buf shifted = {0};
    json_t *value =
        typed_read_cell(records->machine, attribute, amount_shift(number, zeros, &shifted), why);
    if (value == NULL && zeros > 0 && has_exponent(number)) {
        (void)snprintf(why, VALUE_WHY_SIZE,
                       "cannot be multiplied, because '%.*s' has an exponent; write all its digits",
                       BYTES_FORMAT(number));
    } else if (value == NULL && zeros > 0 && memchr(number.data, ',', number.size) != NULL) {
        (void)snprintf(why, VALUE_WHY_SIZE,
                       "cannot be multiplied, because the comma in '%.*s' is neither the file's "
                       "decimal mark nor a thousands separator",
                       BYTES_FORMAT(number));
    }
    buf_free(&shifted);
    return value;
}

/* How numbers are read depends on the survey, an earlier reading of the whole table (survey.h). */
void
records_read_cell(const struct records *records, struct record *record, uint32_t column,
                  struct bytes cell)
{
    char why[VALUE_WHY_SIZE] = "";
    struct buf plain = {0}, narrow = {0};
    uint16_t attribute = (uint16_t)records->contents[column];
    if (records->survey != NULL && !is_text_attribute(records, attribute) &&
        amount_is_missing(value_from_sheet(cell))) {
        return;
    }
    const struct survey_decimals *decimals =
        records->survey != NULL && records->zeros[column] == 0 &&
                machine_attribute_type(records->machine, attribute) == MACHINE_INTEGER
            ? survey_decimals_of(records->survey, column)
            : NULL;
    if (decimals != NULL) {
        reject_decimals(records, record, column, decimals);
        return;
    }
    if (machine_attribute_type(records->machine, attribute) == MACHINE_STRING) {
        check_string_cell(records, record, column, cell);
    }
    json_t *value = NULL;
    if (records->survey != NULL && is_number_attribute(records, attribute)) {
        cell = value_half_width(value_from_sheet(cell), &narrow);
        if (needs_decimal_mark(records, attribute, cell)) {
            reject_ambiguous(records, record, column, cell, record->line);
        }
        cell = amount_plain(&records->survey->style, cell, &plain);
        value = read_multiplied(records, attribute, cell, records->zeros[column], why);
    } else {
        value = typed_read_cell(records->machine, attribute, cell, why);
    }
    set_attribute(records, record, attribute, value, why);
    buf_free(&plain);
    buf_free(&narrow);
}

/* -- JSON -------------------------------------------------------------------------------------- */

/* Reads a number of a JSON file if the --map of its key has a factor, as in
 * `Total*100=total_cents`. */
static void
read_factored(const struct records *records, struct record *record, uint16_t attribute,
              json_t *value, uint32_t zeros)
{
    char why[VALUE_WHY_SIZE] = "";
    char *text = json_dumps(value, JSON_ENCODE_ANY | JSON_COMPACT | JSON_REAL_PRECISION(15));
    struct bytes number = bytes_text(json_is_string(value) ? json_string_value(value) : text);
    set_attribute(records, record, attribute,
                  read_multiplied(records, attribute, number, zeros, why), why);
    free(text);
}

void
records_read_member(const struct records *records, struct record *record, uint16_t attribute,
                    json_t *value, uint32_t zeros)
{
    char name[QO_NAME_MAX + 1];
    char why[VALUE_WHY_SIZE] = "";
    (void)snprintf(name, sizeof name, "%.*s",
                   BYTES_FORMAT(machine_attribute_name(records->machine, attribute)));
    if (json_is_string(value) && !is_text_attribute(records, attribute) &&
        amount_is_missing(bytes_text(json_string_value(value)))) {
        return;
    }
    if (zeros > 0 && is_number_attribute(records, attribute)) {
        read_factored(records, record, attribute, value, zeros);
        return;
    }
    json_t *converted = json_incref(value);
    const struct survey_decimals *decimals =
        records->items_survey != NULL ? &records->items_survey->decimals[0][attribute] : NULL;
    bool is_valid = typed_convert(records->machine, name, &converted, why);
    if (is_valid && decimals != NULL && decimals->line != 0) {
        (void)snprintf(why, sizeof why,
                       "is a whole number, but has decimals in line %llu (%s), so all its values "
                       "may be amounts",
                       (unsigned long long)decimals->line, decimals->text);
        is_valid = false;
    }
    if (!is_valid) {
        json_decref(converted);
        converted = NULL;
    }
    set_attribute(records, record, attribute, converted, why);
}
