/*
 * report: lost.json, which lists what a restore has undone. docs/reference/lost-report.md describes
 * its keys, and tools/ctl/open/ applies it.
 *
 * In memory, each item of `definitions` has its `source`. report_save() moves it to a file.
 *
 * Thread: main.
 */
#ifndef SERVER_LOST_REPORT_H
#define SERVER_LOST_REPORT_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

struct rivals;

#define REPORT_FILE "lost.json"

/* Returns a report of no changes. From then on, jansson exits if it runs out of memory, instead of
 * dropping a value. */
json_t *report_new(void);
/* Returns a new id for struct closure. */
uint64_t report_new_closure(void);

/* These return JSON's null for BYTES_NONE and for 0. */
json_t *report_text(struct bytes text);
json_t *report_time(int64_t us);
bool report_list_has(const json_t *list, const json_t *item);

/* Takes `item`, and appends it to the list `key` unless that has it already. */
void report_add(json_t *report, const char *key, json_t *item);
/* Records an interval whose changes are not completely known. An unknown time is 0. */
void report_add_unread(json_t *report, int64_t from, int64_t to, const char *why);
/* `report` may be NULL. */
void report_add_rivals(json_t *report, const struct rivals *rivals);

/* Durably writes the report and its definitions into a node directory. On failure, returns false
 * and sets errno. */
bool report_save(json_t *report, const char *directory, uint64_t closure);
/* Returns NULL if the directory has no readable report. */
json_t *report_load(const char *directory);
bool report_exists(const char *directory);

#endif
