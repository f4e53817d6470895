/*
 * put_consent: the hazards for which `machine put` uploads nothing. Only new versions have them.
 *
 * Thread: main.
 */
#ifndef CTL_VERSIONS_PUT_CONSENT_H
#define CTL_VERSIONS_PUT_CONSENT_H

#include "versions/effects.h"

/* Adds the hazards of all files. If the catalog does not have the files, `effects` is NULL, and
 * only the flaws of the files themselves are found. */
void put_find_hazards(struct upload *upload, const struct effect_faults *effects,
                      struct hazards *hazards);

#endif
