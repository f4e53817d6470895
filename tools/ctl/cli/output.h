/*
 * output: prints results in the format of --output.
 *
 * Thread: main. `feed tail` prints on libquorder's thread while main waits.
 */
#ifndef CTL_OUTPUT_H
#define CTL_OUTPUT_H

#include "ctl.h"
#include "tools/table.h"

/* Prints a list: as a table, as one JSON array or YAML list, or as one object per line. */
void ctl_print_rows(const struct ctl *ctl, json_t *rows, const struct table_column *columns,
                    uint32_t count);
/* Prints one object: as lines of title and value, or as JSON or YAML. */
void ctl_print_object(const struct ctl *ctl, json_t *object, const struct table_column *columns,
                      uint32_t count);
/* Prints a document, such as a diagram. With json or jsonl, prints an object that has the document
 * as the string `key`. */
void ctl_print_document(const struct ctl *ctl, const char *key, struct bytes document);
/* Prints any value as JSON or YAML. */
void ctl_print_json(const struct ctl *ctl, json_t *value);

/* Flushes standard output. Returns false if this or an earlier write has failed. Call it directly
 * after writing, while errno still has the cause. */
bool ctl_flush_output(void);
/* Returns the errno of the first failure that ctl_flush_output() has seen, or 0. */
int ctl_output_error(void);

#endif
