/* See secret.h. Thread: main, before the node starts. secret_prove_join() and secret_check_join()
 * may run on any thread. */
#include "secret.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/assert.h"
#include "common/hash.h"
#include "common/log.h"

enum { GROUPS_MAX = 65536 }; /* A process has at most this many groups (NGROUPS_MAX of Linux). */

static bool
is_in_group(gid_t group)
{
    static gid_t groups[GROUPS_MAX];
    int count = getgroups(GROUPS_MAX, groups);
    bool found = group == getegid();
    for (int i = 0; i < count && !found; i++) {
        found = groups[i] == group;
    }
    return found;
}

/* Returns the permission bits that the file must not have. Normally only its owner may access it,
 * but its group may read it in two cases. First, Kubernetes (fsGroup) provides secrets as files
 * owned by root, which the node reads as a member of the file's group. Second, systemd
 * (LoadCredential=) provides files that belong to root's group, with an access control list that
 * lets the node's user read them. Because of that list, their mode appears to let the group
 * read. */
static mode_t
forbidden_mode(const struct stat *found)
{
    bool is_provided =
        found->st_uid == 0 && geteuid() != 0 && (found->st_gid == 0 || is_in_group(found->st_gid));
    return (is_provided ? S_IWGRP | S_IXGRP : S_IRWXG) | S_IRWXO;
}

/* Returns the reason why the file must not be used, or NULL. If the reason has to be formatted, it
 * is written to `text`. */
static const char *
find_file_fault(const struct stat *found, char *text, size_t text_size)
{
    if (!S_ISREG(found->st_mode)) {
        return "is not a regular file";
    }
    if ((found->st_mode & forbidden_mode(found)) != 0) {
        (void)snprintf(text, text_size,
                       "can be read or written by users other than its owner (mode %04o): run "
                       "chmod 600, and rotate the secret if others may have read this one",
                       (unsigned)(found->st_mode & 07777));
        return text;
    }
    return NULL;
}

/* Reads up to `size` bytes and returns their number, or -1 and sets errno. */
static ssize_t
read_file(int file, uint8_t *data, size_t size)
{
    size_t done = 0;
    while (done < size) {
        ssize_t more = read(file, data + done, size - done);
        if (more < 0 && errno == EINTR) {
            continue;
        }
        if (more <= 0) {
            return more < 0 ? -1 : (ssize_t)done;
        }
        done += (size_t)more;
    }
    return (ssize_t)done;
}

/* A carriage return at the end counts as part of the secret, because clusters that have such a file
 * on every member depend on it. It is invisible, so the operator gets a warning. */
static void
warn_of_carriage_return(const char *setting, const char *path, const struct secret *secret)
{
    if (secret->size > 0 && secret->data[secret->size - 1] == '\r') {
        log_line(LOG_WARN, "secret_has_crlf", "setting=%s file=%s why=%s", setting,
                 log_quote(bytes_text(path)).text,
                 "\"the file has a Windows line end (CRLF), whose carriage return is part of the "
                 "secret: it matches only files with the same line end\"");
    }
}

/* `setting` is the configuration key that names the file; it is used in error messages. With
 * `may_be_empty`, an empty file is accepted. */
static bool
read_secret(const char *setting, const char *path, bool may_be_empty, struct secret *secret_out,
            char *why_out)
{
    /* Has room for a newline, and for another byte that shows that the secret is too long. */
    uint8_t data[QO_SECRET_BYTES_MAX + 2];
    struct stat found;
    char text[256];
    const char *fault = NULL;
    ssize_t size = -1;
    /* Without O_NONBLOCK, opening a pipe would wait for a writer. */
    int file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (file < 0 || fstat(file, &found) != 0) {
        fault = strerror(errno);
    } else {
        fault = find_file_fault(&found, text, sizeof text);
    }
    if (fault == NULL) {
        size = read_file(file, data, sizeof data);
        fault = size < 0 ? strerror(errno) : NULL;
    }
    if (file >= 0) {
        (void)close(file);
    }
    if (fault == NULL) {
        size -= size > 0 && data[size - 1] == '\n' ? 1 : 0;
        bool is_allowed = (size == 0 && may_be_empty) || (size >= (ssize_t)QO_SECRET_BYTES_MIN &&
                                                          size <= (ssize_t)QO_SECRET_BYTES_MAX);
        if (!is_allowed && size > 0 && data[size - 1] == '\r' &&
            (size == QO_SECRET_BYTES_MAX + 1 || (size == 1 && may_be_empty))) {
            fault = "has a Windows line end (CRLF): remove the carriage return";
        } else if (!is_allowed) {
            (void)snprintf(text, sizeof text,
                           "is too %s: a secret has %u to %u bytes, without a newline at the end. "
                           "Create one with `openssl rand -hex 32`",
                           size < (ssize_t)QO_SECRET_BYTES_MIN ? "short" : "long",
                           QO_SECRET_BYTES_MIN, QO_SECRET_BYTES_MAX);
            fault = text;
        }
    }
    if (fault == NULL) {
        QO_ASSERT(size >= 0 && (size_t)size <= sizeof secret_out->data);
        memcpy(secret_out->data, data, (size_t)size);
        secret_out->size = (uint32_t)size;
        warn_of_carriage_return(setting, path, secret_out);
    } else {
        (void)snprintf(why_out, SECRET_WHY_MAX, "%s: %.200s: %s", setting, path, fault);
    }
    explicit_bzero(data, sizeof data);
    return fault == NULL;
}

bool
secret_read(const char *path, struct secret *secret_out, char *why_out)
{
    return read_secret("secret_file", path, false, secret_out, why_out);
}

bool
secret_read_old(const char *path, struct secret *secret_out, char *why_out)
{
    return read_secret("old_secret_file", path, true, secret_out, why_out);
}

static struct sha256
hash_join(struct bytes secret, struct bytes address)
{
    const struct bytes parts[] = {bytes_text("quorderd join "), address};
    return hash_hmac_sha256(secret, parts, 2);
}

void
secret_prove_join(struct bytes secret, struct bytes address, char out[SECRET_PROOF_BYTES])
{
    out[0] = '\0';
    if (secret.size > 0) {
        struct sha256 proof = hash_join(secret, address);
        hash_hex(bytes_make(proof.bytes, sizeof proof.bytes), out);
    }
}

bool
secret_check_join(struct bytes secret, struct bytes address, struct bytes proof)
{
    if (secret.size == 0) {
        return proof.size == 0;
    }
    struct sha256 given, wanted = hash_join(secret, address);
    return hash_from_hex(proof, given.bytes, sizeof given.bytes) &&
           hash_equal_secret(&given, &wanted);
}
