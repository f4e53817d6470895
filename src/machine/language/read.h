/*
 * read: the functions with which draft_read() reads the parts of a definition. There is one file
 * for each top-level map, such as `attributes` or `states`.
 *
 * Every function adds an error for each wrong part, and then continues as if that part were missing
 * or correct.
 *
 * Thread: any.
 */
#ifndef MACHINE_LANGUAGE_READ_H
#define MACHINE_LANGUAGE_READ_H

#include "words.h"

/* -- Values that occur in many places (read_values.c) ---------------------------------------- */

/* Returns the node to blame for a wrong value: the value, or the key if there is no value. */
const struct node *read_blame(struct pair pair);

/* Returns whether `node` is a valid name. If it is not, adds an error at the position of `blamed`.
 * `what` tells the reader of the error which name was expected, such as "a state". */
bool read_name(struct draft *draft, const struct node *node, const struct node *blamed,
               const char *what);

/* Reads `true` or `false`. A missing key means false. */
void read_boolean(struct draft *draft, struct pair pair, bool *out);

/* Reads a list of distinct names, and appends them, sorted, to the definition's `texts`. */
void read_texts(struct draft *draft, struct pair pair, const char *what, uint32_t *first_out,
                uint32_t *count_out);

/* Reads a list of distinct attributes. A missing key means the empty set. */
void read_set(struct draft *draft, struct pair pair, struct attribute_set *set_out);

/* Reads a list of distinct kinds of resources that orders can hold. Sets one bit of `*kinds_out`
 * for each kind. A missing key means 0. */
void read_kinds(struct draft *draft, struct pair pair, uint32_t *kinds_out);

/* Looks up the name in `node` among the declared `names`, such as the states, and stores its index.
 * If the name is invalid or not declared, adds an error at the position of `blamed` and returns
 * false. */
bool read_index(struct draft *draft, const struct draft_names *names, const struct node *node,
                const struct node *blamed, uint16_t *index_out);

/* Adds an error about an undeclared name, and suggests a similar one. Returns false. */
bool read_report_undeclared(struct draft *draft, const struct draft_names *names,
                            const struct node *blamed, struct bytes name);

/* Returns the first key of a map. Returns NULL if the map is empty. If the value is not a map or
 * has more than `max` keys, adds an error that shows `example`, and returns NULL. */
const struct node *read_map(struct draft *draft, struct pair pair, uint32_t max,
                            const char *example);

/* Adds an error and returns false if an earlier key of the map has the same name. */
bool read_first_use(struct draft *draft, const struct node *map, const struct node *key);

/* Returns whether `name->value` is a map, and adds an error if it is not. `what` ("a state") and
 * `example` ("{}") appear in the error. */
bool read_is_map(struct draft *draft, const struct draft_name *name, const char *what,
                 const char *example);

/* -- Maps ------------------------------------------------------------------------------------ */

void read_attribute(struct draft *draft, uint16_t attribute);

/* Reads `min` and `max` of all attributes, whose types must have been read. */
void read_bounds(struct draft *draft);
/* The same for `money`. */
void read_currencies(struct draft *draft);

void read_calendars(struct draft *draft);

/* Returns 0 if the node is not a valid version of a machine. */
uint32_t read_version_number(const struct node *value);

/* Reads `owners`. The attributes must have been read. */
void read_owners(struct draft *draft, struct pair owners);
/* The same for `migrate`. lineage_link() compares it with the earlier versions. */
void read_migrate(struct draft *draft, struct pair migrate);

/* Reads the kinds of resources: those under `resources`, and those that events list under
 * `supplies`, `removes` or `sets`. */
void read_resources(struct draft *draft, struct pair resources);

void read_state(struct draft *draft, uint16_t state);

/* Reads all events, including `create`. */
void read_events(struct draft *draft);

/* Reads the conditions and actions of an entry. An entry is one of the YAML maps with `from`, `to`
 * and so on that define an event (draft.h). */
void read_rule(struct draft *draft, const struct draft_entry *entry, struct definition_rule *rule);

#endif
