/*
 * feature_level: replaces the FEATURE_ constants in the mutants of features.cmake.
 */
#ifndef APPLY_TEST_FEATURE_LEVEL_H
#define APPLY_TEST_FEATURE_LEVEL_H

#include <stdlib.h>
#include <string.h>

#include "common/level.h"

/* Returns LEVEL_1 for the feature that QO_EARLY_FEATURE names, and `real` for all others. */
static inline unsigned
feature_level(const char *feature, unsigned real)
{
    const char *early = getenv("QO_EARLY_FEATURE");
    return early != NULL && strcmp(early, feature) == 0 ? LEVEL_1 : real;
}

#endif
