/*
 * sentence: writes the error messages that quote the rules of a machine. The wire module writes all
 * other messages, but cannot write these, because it does not know machines.
 *
 * Both functions return BYTES_NONE if they cannot improve on the standard message of the wire
 * module.
 *
 * Thread: any; pure.
 */
#ifndef RENDER_SENTENCE_H
#define RENDER_SENTENCE_H

#include "apply/apply.h"
#include "common/arena.h"
#include "wire/types.h"

/* For invalid_attribute: "The attribute `days` must be at most 30." */
struct bytes sentence_of_attribute(const struct outcome *outcome, struct arena *arena);

/* For invalid_transition: "The state `PAID` accepts `cancel` and `ship`, but not `pay`." */
struct bytes sentence_of_transition(const struct wire_failure *failure, struct arena *arena);

/* Explains that the order's version is too old for the event. */
struct bytes sentence_of_version(const struct outcome *outcome, struct arena *arena);

#endif
