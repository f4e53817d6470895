/* Checks imported amounts against the `money` of their attributes, and converts them to minor
 * units. The currency may be in a later column, in another row or in the stored order. So each
 * amount leaves a note in its record, which is checked when the record is complete.
 * Thread: main. */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "machine/outline.h"
#include "records_state.h"
#include "tables/values.h"

enum { CODE_LENGTH = 3, CODE_SIZE, UNKNOWN_CURRENCY = -1 };

struct money_note {
    uint16_t attribute;
    uint8_t zeros;
    bool is_negated;
    char sign[AMOUNT_CURRENCY_SIZE]; /* The sign or code next to the number, or "". */
};

/* -- Currencies ------------------------------------------------------------------------------ */

/* Returns the decimals of a currency of ISO 4217. The gateway's page has the same table. */
static int
currency_decimals(const char code[CODE_SIZE])
{
    static const char two[] =
        "AED AFN ALL AMD ANG AOA ARS AUD AWG AZN BAM BBD BDT BGN BMD BND BOB BOV BRL BSD BTN BWP "
        "BYN BZD CAD CDF CHE CHF CHW CNY COP COU CRC CUC CUP CVE CZK DKK DOP DZD EGP ERN ETB EUR "
        "FJD FKP GBP GEL GHS GIP GMD GTQ GYD HKD HNL HRK HTG HUF IDR ILS INR IRR JMD KES KGS KHR "
        "KPW KYD KZT LAK LBP LKR LRD LSL MAD MDL MGA MKD MMK MNT MOP MRU MUR MVR MWK MXN MXV MYR "
        "MZN NAD NGN NIO NOK NPR NZD PAB PEN PGK PHP PKR PLN QAR RON RSD RUB SAR SBD SCR SDG SEK "
        "SGD SHP SLE SLL SOS SRD SSP STN SVC SYP SZL THB TJS TMT TOP TRY TTD TWD TZS UAH USD USN "
        "UYU UZS VED VES WST XCD XCG YER ZAR ZMW ZWG ZWL ";
    static const char *const codes[MONEY_DECIMALS_MAX + 1] = {
        "BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX UYI VND VUV XAF XOF XPF", "", two,
        "BHD IQD JOD KWD LYD OMR TND", "CLF UYW"};
    for (int i = 0; i <= MONEY_DECIMALS_MAX && code[0] != '\0'; i++) {
        if (strstr(codes[i], code) != NULL) {
            return i;
        }
    }
    return UNKNOWN_CURRENCY;
}

/* Copies three letters in upper case. Any other text gives "". */
static void
read_code(struct bytes text, char out[CODE_SIZE])
{
    memset(out, 0, CODE_SIZE);
    for (size_t i = 0; i < CODE_LENGTH; i++) {
        if (text.size != CODE_LENGTH || !isalpha(text.data[i])) {
            out[0] = '\0';
            return;
        }
        out[i] = (char)(text.data[i] & ~0x20);
    }
}

/* Returns the codes that a result of amount_cut_currency() can mean, or NULL if they are unknown.
 */
static const char *
codes_of_sign(const char *sign)
{
    static const char dollars[] = "ARS AUD BBD BMD BND BRL BSD BZD CAD CLP COP CUC CUP CVE DOP FJD "
                                  "GYD HKD JMD KYD LRD MOP MXN NAD NIO NZD SBD SGD SRD TOP TTD TWD "
                                  "USD UYU WST XCD ZWL";
    static const char *const signs[][2] = {{" $ ", dollars},
                                           {" A$ AU$ ", "AUD"},
                                           {" C$ CA$ ", "CAD NIO"},
                                           {" HK$ ", "HKD"},
                                           {" MX$ ", "MXN"},
                                           {" NT$ ", "TWD"},
                                           {" NZ$ ", "NZD"},
                                           {" R$ ", "BRL"},
                                           {" S$ ", "SGD"},
                                           {" Ft ", "HUF"},
                                           {" kr kr. ", "DKK ISK NOK SEK"},
                                           {" Fr. ", "BIF CDF CHF DJF GNF KMF RWF XAF XOF XPF"},
                                           {" lei ", "MDL RON"},
                                           {" Rs Rs. ", "INR LKR MUR NPR PKR SCR"},
                                           {" Rp ", "IDR"},
                                           {" RM ", "MYR"},
                                           {" £ ", "EGP FKP GBP GIP LBP SDG SHP SSP SYP"},
                                           {" ¥ ￥ ", "CNY JPY"},
                                           {" 円 ", "JPY"},
                                           {" 元 ", "CNY HKD MOP TWD"},
                                           {" ₹ ", "INR"},
                                           {" ₩ ", "KPW KRW"},
                                           {" ₽ ", "RUB"},
                                           {" ₺ ", "TRY"},
                                           {" ₪ ", "ILS"},
                                           {" ₫ ", "VND"},
                                           {" ₱ ", "PHP"},
                                           {" ₴ ", "UAH"},
                                           {" ₦ ", "NGN"},
                                           {" ฿ ", "THB"},
                                           {" zł ", "PLN"},
                                           {" Kč ", "CZK"}};
    char word[AMOUNT_CURRENCY_SIZE + 2];
    (void)snprintf(word, sizeof word, " %s ", sign);
    for (size_t i = 0; i < sizeof signs / sizeof signs[0]; i++) {
        if (strstr(signs[i][0], word) != NULL) {
            return signs[i][1];
        }
    }
    /* `$20 USD` has both a sign and a code. */
    for (; *sign != '\0'; sign++) {
        if (strspn(sign, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") >= CODE_LENGTH) {
            return sign;
        }
    }
    return NULL;
}

static void
find_currency(const struct record *record, uint16_t attribute, json_t *stored, char out[CODE_SIZE])
{
    struct bytes money = machine_attribute_money(record->machine, attribute);
    if (machine_attribute_find(record->machine, money) >= 0) {
        const char *key = (const char *)money.data;
        json_t *value = json_object_getn(record->attributes, key, money.size);
        value = value != NULL ? value : json_object_getn(stored, key, money.size);
        money = bytes_text(json_is_string(value) ? json_string_value(value) : "");
    }
    read_code(money, out);
}

/* -- Amounts --------------------------------------------------------------------------------- */

void
records_note_money(const struct records *records, struct record *record, const struct field *field,
                   struct bytes text, json_t *value)
{
    struct money_note note = {.attribute = (uint16_t)field->content};
    if (value == NULL || machine_attribute_money(records->machine, note.attribute).data == NULL ||
        (json_is_integer(value) && json_integer_value(value) == 0)) {
        return;
    }
    if (field_is_number(records->machine, field)) {
        struct buf narrow = {0}, bare = {0};
        note.zeros = field->zeros;
        note.is_negated = field->is_negated;
        (void)amount_cut_currency(amount_to_ascii(text, &narrow), note.sign, &bare);
        buf_free(&narrow);
        buf_free(&bare);
    }
    buf_append(&record->money_notes, &note, sizeof note);
}

static void
check_note(struct record *record, const struct money_note *note, json_t *stored)
{
    char code[CODE_SIZE];
    struct bytes name = machine_attribute_name(record->machine, note->attribute);
    const char *meant = note->sign[0] != '\0' ? codes_of_sign(note->sign) : NULL;
    if (note->zeros == 0 && meant == NULL) {
        return; /* A bare integer has minor units. */
    }
    find_currency(record, note->attribute, stored, code);
    if (code[0] == '\0' && meant != NULL) {
        read_code(bytes_text(meant), code);
    }
    int decimals = currency_decimals(code);
    if (decimals == UNKNOWN_CURRENCY) {
        return;
    }
    if (meant != NULL && strstr(meant, code) == NULL) {
        (void)record_reject(record, "`%.*s` is in %s, but the file has an amount in %s",
                            BYTES_FORMAT(name), code, note->sign);
    } else if (note->zeros != ZEROS_OF_MONEY && note->zeros != decimals) {
        (void)record_reject(record,
                            "`%.*s` is in %s, which has %d decimals, so the factor %.*s is wrong; "
                            "use the factor %s in its --map",
                            BYTES_FORMAT(name), code, decimals, note->zeros + 1, LARGEST_FACTOR,
                            money_factor(note->is_negated));
    }
}

/* Converts an integer with MONEY_DECIMALS_MAX decimals. Returns false if that would round it. */
static bool
drop_decimals(json_t *number, int decimals)
{
    static const json_int_t units[MONEY_DECIMALS_MAX + 1] = {10000, 1000, 100, 10, 1};
    json_int_t value = json_integer_value(number);
    return value % units[decimals] == 0 && json_integer_set(number, value / units[decimals]) == 0;
}

static void
convert_to_minor_units(struct record *record, uint16_t attribute, json_t *stored)
{
    char code[CODE_SIZE];
    struct bytes name = machine_attribute_name(record->machine, attribute);
    find_currency(record, attribute, stored, code);
    int decimals = currency_decimals(code);
    if (decimals == UNKNOWN_CURRENCY) {
        (void)record_reject(record,
                            "the currency of `%.*s` (`%.*s`) is missing or not an ISO 4217 code; "
                            "correct it, or use a factor such as *100 in place of " MONEY_FACTOR,
                            BYTES_FORMAT(name),
                            BYTES_FORMAT(machine_attribute_money(record->machine, attribute)));
        return;
    }
    json_t *value = json_object_getn(record->attributes, (const char *)name.data, name.size);
    bool is_exact = json_is_object(value) || drop_decimals(value, decimals);
    const char *item = NULL;
    json_t *number = NULL;
    json_object_foreach(value, item, number)
    {
        is_exact = is_exact && drop_decimals(number, decimals);
    }
    if (!is_exact) {
        (void)record_reject(record, "`%.*s` is in %s, which has %d decimals; round the amount",
                            BYTES_FORMAT(name), code, decimals);
    }
}

bool
record_convert_money(struct record *record, json_t *stored)
{
    bool by_currency[QO_DECLARED_ATTRIBUTES_MAX] = {false};
    bool by_factor[QO_DECLARED_ATTRIBUTES_MAX] = {false};
    struct money_note note;
    for (size_t at = 0; at < record->money_notes.size && record->problem == NULL;
         at += sizeof note) {
        memcpy(&note, record->money_notes.data + at, sizeof note);
        check_note(record, &note, stored);
        if (note.zeros != ZEROS_OF_MONEY) {
            by_factor[note.attribute] = true;
        } else {
            by_currency[note.attribute] = true;
        }
    }
    for (uint16_t i = 0; i < machine_attribute_count(record->machine); i++) {
        if (by_currency[i] && by_factor[i]) {
            (void)record_reject(record, "all columns of `%.*s` need " MONEY_FACTOR " if one has it",
                                BYTES_FORMAT(machine_attribute_name(record->machine, i)));
        } else if (by_currency[i]) {
            convert_to_minor_units(record, i, stored);
        }
    }
    buf_clear(&record->money_notes);
    return record->problem == NULL;
}
