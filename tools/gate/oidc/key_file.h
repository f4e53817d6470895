/*
 * key_file: reads the public keys of --oidc-key-file, for a shop that signs its own JWTs.
 *
 * The file has a JWK set, one JWK, or any number of PEM blocks with public keys or certificates.
 *
 * Thread: one at a time.
 */
#ifndef GATE_OIDC_KEY_FILE_H
#define GATE_OIDC_KEY_FILE_H

#include <sys/stat.h>

#include "keys.h"
#include "tools/input.h"

/* The caller sets `path`, and zeroes the rest. */
struct key_file {
    const char *path;
    bool was_checked;
    struct stat status; /* At the last check; zero if the file was missing. */
};

/* Returns the keys if the file has changed since the last call, and otherwise NULL. If the changed
 * file is invalid, fills `why_out`, which completes a sentence that begins with the file's name.
 * Otherwise `why_out` is empty. Only an empty JWK set gives no keys. */
struct keys *key_file_check(struct key_file *file, char why_out[INPUT_WHY_SIZE]);

#endif
