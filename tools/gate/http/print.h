/* print: writes JSON. Thread: any. */
#ifndef GATE_HTTP_PRINT_H
#define GATE_HTTP_PRINT_H

#include <jansson.h>

/* Returns the same compact JSON as json_print() (tools/json.h), but is faster if the value has no
 * floating-point numbers, as in most answers. The caller releases the result with free(). */
char *print_json(json_t *value);

#endif
