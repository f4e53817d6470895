/* print: writes JSON. Thread: any. */
#ifndef GATE_HTTP_PRINT_H
#define GATE_HTTP_PRINT_H

#include <jansson.h>

/* Returns the value as compact JSON, which the caller releases with free(). Uses the slower
 * json_print() (tools/json.h) only if the value has floating-point numbers, which most answers do
 * not. */
char *print_json(json_t *value);

#endif
