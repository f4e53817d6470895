/*
 * results: converts the results of libquorder to JSON, with all keys that the node has sent.
 *
 * Thread: any. Memory: the caller owns each json_t that is returned.
 */
#ifndef TOOLS_RESULTS_H
#define TOOLS_RESULTS_H

#include <jansson.h>
#include <stddef.h>

#include "common/bytes.h"
#include "quorder.h"

/* Returns a whole result as MessagePack, for tools/print.h. It points into `result`. */
struct bytes bytes_of_result(const struct qo_result *result);
/* These return JSON, which the caller releases with free(). They omit the keys that describe the
 * call and not the record: `applied_seq` and `attempt`. So a repeated delivery has the same body.
 */
char *print_order(const struct qo_order *order);
char *print_event(const struct qo_event *event);
/* Appends the compact json_print() of json_of_order(), without building that object. */
void append_order_json(struct buf *out, const struct qo_order *order);

json_t *json_of_result(const struct qo_result *result);
json_t *json_of_receipt(const struct qo_receipt *receipt);
json_t *
json_of_order(const struct qo_order *order); /* Like print_order(); JSON null without an id. */
json_t *json_of_attributes(const struct qo_order *order);
json_t *json_of_event(const struct qo_event *event);
/* Returns `code`, `message` and the details that the protocol defines for this error code. Reads
 * the struct, because libquorder and the tools also make errors that no node has sent. */
json_t *json_of_failure(const struct qo_failure *failure);

json_t *json_of_value(const struct qo_value *value);
/* Returns the value of a key in a result, or JSON null if the key is missing. */
json_t *json_of_key(const struct qo_result *result, const char *key);
/* Returns the value of a key in a result as an integer, or 0 if the key is missing. */
int64_t integer_of_key(const struct qo_result *result, const char *key);
/* Returns the string under a key of a result, or BYTES_NONE. It points into `result`. */
struct bytes text_of_key(const struct qo_result *result, const char *key);

/* Adds an attribute to a request. Returns false if the protocol does not allow the value. After
 * that, every request that uses this `attributes` object fails. */
bool json_add_attribute(struct qo_attributes *attributes, const char *name, json_t *value);
/* Adds an attribute with several possible values, such as {"driver_id": ["d-7", "d-3"]}: the order
 * gets the first value whose resources are available. Instead of a string, each possible value can
 * be a list of strings, or a map from names to counts. Returns false if `first_of` does not have
 * this form. */
bool json_add_first_of(struct qo_attributes *attributes, json_t *first_of);

#endif
