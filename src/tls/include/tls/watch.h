/*
 * watch: notices when the files of a server's certificate change. Nodes and gateways use it.
 *
 * It compares the contents of the files, not their times or inodes. So it also notices a swapped
 * symbolic link, which is how Kubernetes renews a certificate.
 *
 * Thread: any, one at a time per watch. Blocks on the disk.
 */
#ifndef TLS_WATCH_H
#define TLS_WATCH_H

#include "common/hash.h"
#include "tls/context.h"

struct tls_watch {
    struct tls_files files;
    struct sha256 contents; /* Zero at first; then the hash of the files at the last check. */
};

/* Returns a new context if the files have changed since the last check, or if this is the first
 * check. Otherwise returns NULL. `why_out` is empty unless the changed files are invalid, for
 * example because the certificate was replaced before its key. */
struct tls_context *tls_watch_check(struct tls_watch *watch, char *why_out);

#endif
