/*
 * findings: adds errors and warnings about places in the source of a definition.
 *
 * Thread: any.
 */
#ifndef MACHINE_LANGUAGE_FINDINGS_H
#define MACHINE_LANGUAGE_FINDINGS_H

#include <stdbool.h>
#include <stddef.h>

#include "common/bytes.h"
#include "common/source.h"
#include "machine/types.h"

/* Adds an error or a warning about the byte at offset `at`. Only the first error about a place is
 * kept: the others probably follow from it. Both functions return false, so that a function can
 * report an error and return false in one statement. */
bool findings_error(struct bytes source, size_t at, struct machine_findings *findings,
                    const char *format, ...) __attribute__((format(printf, 4, 5)));
bool findings_warning(struct bytes source, size_t at, struct machine_findings *findings,
                      const char *format, ...) __attribute__((format(printf, 4, 5)));

/* Adds a warning about a harm. */
void findings_harm(struct bytes source, size_t at, struct machine_findings *findings,
                   enum machine_harm harm, const char *format, ...)
    __attribute__((format(printf, 5, 6)));

/* Reports whether findings_error() would ignore an error at this offset. A source can have tens of
 * thousands of errors, so call this before a slow search for the details of a message. */
bool findings_omits_error(const struct machine_findings *findings, size_t at);

/* Adds an error about a Unicode character that is invisible, or is easily mistaken for a common
 * character. Returns false. */
bool findings_odd_character(struct bytes source, const struct source_odd *odd,
                            struct machine_findings *findings);

/* An excerpt of a definition's source, to be quoted in an error or a warning: valid UTF-8 without
 * control characters, truncated if it is long. */
struct quoted {
    char text[84];
};
struct quoted findings_quote(struct bytes text);
/* The quoted string, as an argument of printf(). */
#define QUOTE(bytes) findings_quote(bytes).text

#endif
