/* See decode.h: parses the rules of time zones, in the format of machine/zones.h. Thread: any;
 * pure. */
#include "common/moment.h"
#include "decide/zone.h"
#include "decode.h"

static bool
get_number(struct scan *scan, int32_t least, int32_t most, int32_t *out)
{
    int64_t number = 0;
    const bool valid = scan_number(scan, 1, 9, &number) && number >= least && number <= most;
    *out = (int32_t)number;
    return valid;
}

/* -- The final rule, as in the variable TZ (RFC 9636, section 3.3) ----------------------------- */

/* Reads `-5`, `2` or `5:30:00` as seconds. */
static bool
get_clock(struct scan *scan, int32_t hours_max, int32_t *seconds_out)
{
    const bool is_negative = !scan_character(scan, '+') && scan_character(scan, '-');
    int32_t hours = 0, minutes = 0, seconds = 0;
    const bool valid = get_number(scan, 0, hours_max, &hours) &&
                       (!scan_character(scan, ':') || get_number(scan, 0, 59, &minutes)) &&
                       (!scan_character(scan, ':') || get_number(scan, 0, 59, &seconds));
    *seconds_out =
        valid ? (is_negative ? -1 : 1) * (hours * ZONE_HOUR + minutes * 60 + seconds) : 0;
    return valid;
}

/* TZ counts westwards. */
static bool
get_rule_offset(struct scan *scan, int32_t *offset_out)
{
    const bool valid = get_clock(scan, 24, offset_out);
    *offset_out = -*offset_out;
    return valid;
}

static bool
is_letter(char c)
{
    return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z');
}

/* Skips `CET` or `<+03>`. */
static bool
skip_abbreviation(struct scan *scan)
{
    const bool is_quoted = scan_character(scan, '<');
    const char *start = scan->at;
    while (scan->at < scan->end && (is_quoted ? *scan->at != '>' : is_letter(*scan->at))) {
        scan->at++;
    }
    return scan->at > start && (!is_quoted || scan_character(scan, '>'));
}

/* Reads `,M10.5.0/3`, `,J60` or `,59`. */
static bool
get_date(struct scan *scan, struct zone_date *date)
{
    bool valid = scan_character(scan, ',');
    if (scan_character(scan, 'M')) {
        date->form = ZONE_WEEKDAY;
        valid = valid && get_number(scan, 1, 12, &date->month) && scan_character(scan, '.') &&
                get_number(scan, 1, 5, &date->week) && scan_character(scan, '.') &&
                get_number(scan, 0, 6, &date->day);
    } else {
        date->form = scan_character(scan, 'J') ? ZONE_JULIAN_DAY : ZONE_DAY_FROM_0;
        valid = valid && get_number(scan, date->form == ZONE_JULIAN_DAY, 365, &date->day);
    }
    date->second = 2 * ZONE_HOUR;
    return valid && (!scan_character(scan, '/') || get_clock(scan, 167, &date->second));
}

/* A rule without dates only repeats the offset of the last transition. */
static bool
get_final_rule(struct bytes text, struct zone *zone)
{
    struct scan scan = {(const char *)text.data, (const char *)text.data + text.size};
    if (bytes_equal(text, bytes_text("-"))) {
        return true;
    }
    if (!skip_abbreviation(&scan) || !get_rule_offset(&scan, &zone->offsets[0])) {
        return false;
    }
    zone->has_yearly_changes = scan.at < scan.end;
    zone->offsets[1] = zone->offsets[0] + ZONE_HOUR;
    return !zone->has_yearly_changes ||
           (skip_abbreviation(&scan) && scan.at < scan.end &&
            (*scan.at == ',' || get_rule_offset(&scan, &zone->offsets[1])) &&
            get_date(&scan, &zone->dates[0]) && get_date(&scan, &zone->dates[1]) &&
            scan.at == scan.end);
}

/* -- Lines ------------------------------------------------------------------------------------- */

/* Reads printable ASCII up to a space, and skips that. */
static bool
get_word(struct scan *scan, struct bytes *word_out)
{
    const char *start = scan->at;
    while (scan->at<scan->end && * scan->at> ' ' && *scan->at <= '~') {
        scan->at++;
    }
    *word_out = bytes_make(start, (size_t)(scan->at - start));
    return word_out->size > 0 && scan_character(scan, ' ');
}

static bool
get_signed(struct scan *scan, int64_t most, int64_t *out)
{
    const bool is_negative = scan_character(scan, '-');
    const bool valid = scan_number(scan, 1, 18, out) && *out <= most;
    *out = is_negative ? -*out : *out;
    return valid;
}

static bool
get_transitions(struct scan *scan, struct zone *zone)
{
    struct buf all = {0};
    int64_t at = INT64_MIN, offset = 0;
    bool valid = get_signed(scan, ZONE_OFFSET_MAX, &offset);
    for (;;) {
        const struct zone_transition last = {at, (int32_t)offset};
        buf_append(&all, &last, sizeof last);
        zone->transitions_count++;
        if (!valid || !scan_character(scan, ' ')) {
            break;
        }
        valid = get_signed(scan, ZONE_TIME_MAX, &at) && at > last.at && scan_character(scan, '=') &&
                get_signed(scan, ZONE_OFFSET_MAX, &offset);
    }
    zone->transitions = mem_realloc(all.data, all.size);
    return valid;
}

bool
decode_zone(struct cursor *text, struct zone *zone_out)
{
    struct scan scan = {(const char *)text->at, (const char *)text->end};
    struct bytes rule;
    *zone_out = (struct zone){.transitions = NULL};
    const bool valid = get_word(&scan, &zone_out->name) && get_word(&scan, &zone_out->release) &&
                       get_word(&scan, &rule) && get_final_rule(rule, zone_out) &&
                       get_transitions(&scan, zone_out) && scan_character(&scan, '\n');
    zone_out->line = cursor_bytes(text, (size_t)(scan.at - (const char *)text->at));
    return valid;
}

bool
decode_zones(struct cursor *text, struct definition *definition)
{
    const uint16_t most = definition->calendars_count;
    if (most == 0 || text->at == text->end) {
        return true;
    }
    definition->zones_text = bytes_make(text->at, (size_t)(text->end - text->at));
    definition->zones = mem_zalloc(most * sizeof *definition->zones);
    bool valid = true;
    for (uint16_t i = 0; valid && i < most && text->at < text->end; i++) {
        struct zone *zone = &definition->zones[definition->zones_count++];
        valid = decode_zone(text, zone) && (i == 0 || bytes_compare(zone[-1].name, zone->name) < 0);
    }
    for (uint16_t i = 0; valid && i < most; i++) {
        struct definition_calendar *calendar = &definition->calendars[i];
        const int32_t found = definition_find(definition->zones, definition->zones_count,
                                              sizeof *definition->zones, calendar->zone);
        valid = found >= 0;
        calendar->rules = valid ? &definition->zones[found] : NULL;
    }
    return valid;
}
