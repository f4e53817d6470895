/* See tls/watch.h. Thread: any. */
#include "tls/watch.h"

#include <stdio.h>

#include "common/limits.h"

/* Adds a file's content to the hash. A file that cannot be read counts as empty;
 * tls_context_for_server() then reports the reason. */
static void
hash_file(struct sha256_stream *hash, const char *path)
{
    uint8_t data[4096];
    size_t got, total = 0;
    FILE *file = path != NULL ? fopen(path, "re") : NULL;
    while (file != NULL && total < QO_TLS_FILE_MAX &&
           (got = fread(data, 1, sizeof data, file)) > 0) {
        hash_stream_add(hash, bytes_make(data, got));
        total += got;
    }
    if (file != NULL) {
        (void)fclose(file);
    }
    hash_stream_add(hash, bytes_make(&total, sizeof total));
}

struct tls_context *
tls_watch_check(struct tls_watch *watch, char *why_out)
{
    struct sha256_stream *hash = hash_stream_begin();
    hash_file(hash, watch->files.cert);
    hash_file(hash, watch->files.key);
    hash_file(hash, watch->files.ca);
    const struct sha256 found = hash_stream_end(hash);
    why_out[0] = '\0';
    if (hash_equal_secret(&found, &watch->contents)) {
        return NULL;
    }
    watch->contents = found;
    return tls_context_for_server(&watch->files, why_out);
}
