/*
 * zones: the parts of calendars that depend on the host: its time zone files, and today's date.
 *
 * machine_compile() is pure, so its result has only the names of the zones. The node that receives
 * a new version appends their rules once, and every member computes with those forever. A tool
 * that evaluates expressions appends the rules from machine.get, or for a file, the host's.
 *
 *   zones = line*, sorted by name
 *   line  = name " " release " " rule " " offset (" " time "=" offset)* "\n"
 *
 * `release` is that of tzdata. The first offset applies before all times. `rule` applies from the
 * last time on, as the footer of a TZif file does (RFC 9636), and is "-" if that is empty. Times
 * are seconds since 1970, and offsets are seconds east of UTC, both in decimal.
 *
 * Thread: any that may block on disk.
 */
#ifndef MACHINE_ZONES_H
#define MACHINE_ZONES_H

#include "machine/machine.h"

/* Returns the rules of the machine's zones, which may be empty. */
struct bytes zones_of_machine(const struct machine *machine);

/* Appends the host's rules to `compiled`, which is the result of machine_compile() for `source`.
 * If that fails, changes nothing, fills `error_out`, and returns false. */
bool zones_append_local(struct bytes source, struct buf *compiled, struct machine_error *error_out);

/* Compiles `source`, and appends the host's rules. Otherwise like machine_compile(). `compiled_out`
 * must be empty. */
enum qo_error zones_compile_local(struct bytes source, struct buf *compiled_out,
                                  struct machine_error *error_out);

/* Opens a stored version from the result of machine.get. Returns NULL if this release cannot. */
struct machine *zones_open_stored(struct bytes source, struct bytes zones);

struct zone_update {
    struct bytes zone, stored_release, release;
    int64_t from_us; /* The first time at which the offsets differ. */
};

/* Reports each zone for which the host has other offsets in the two years after `now_us`. */
void zones_find_updates(const struct machine *machine, int64_t now_us,
                        void (*report)(void *context, const struct zone_update *update),
                        void *context);

/* Adds a warning for each calendar that lists holidays, but none more than 90 days ahead. */
void zones_warn_of_holidays(const struct machine *machine, struct bytes source, int64_t now_us,
                            struct machine_findings *findings);

#endif
