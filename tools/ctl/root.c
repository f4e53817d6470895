/* See root.h. Thread: main, except for renew_tokens(). */
#include "root.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/assert.h"
#include "common/clock.h"
#include "common/hash.h"
#include "common/limits.h"
#include "tools/options.h"

enum { RENEWAL_MS = 1000, TOKEN_SIZE = 128 };

struct root {
    char secret[QO_SECRET_BYTES_MAX + 2];
    size_t secret_size;
    int token_fd; /* The token file, or -1. */
    int stop_fd;  /* An eventfd that ends the thread, or -1. */
    bool has_thread;
    pthread_t thread;
};

static bool
read_secret(struct root *root, const char *option, const char *path)
{
    FILE *file = fopen(path, "re");
    size_t size = file == NULL ? 0 : fread(root->secret, 1, sizeof root->secret, file);
    if (file == NULL || ferror(file) != 0) {
        fprintf(stderr, "%s: cannot read '%s': %s.\n", option, path, strerror(errno));
    }
    if (file == NULL) {
        return false;
    }
    (void)fclose(file);
    size -= size > 0 && root->secret[size - 1] == '\n' ? 1 : 0;
    if (size < QO_SECRET_BYTES_MIN || size > QO_SECRET_BYTES_MAX) {
        fprintf(stderr, "%s: '%s' is not a cluster secret, which must have %u to %u bytes.\n",
                option, path, QO_SECRET_BYTES_MIN, QO_SECRET_BYTES_MAX);
        return false;
    }
    root->secret_size = size;
    return true;
}

static void
make_token(const struct root *root, char out[TOKEN_SIZE])
{
    char at[24];
    (void)snprintf(at, sizeof at, "%lld", (long long)(clock_wall_us() / 1000000));
    const struct bytes parts[] = {bytes_text("quorder root "), bytes_text(at)};
    struct sha256 proof = hash_hmac_sha256(bytes_make(root->secret, root->secret_size), parts, 2);
    int used = snprintf(out, TOKEN_SIZE, "root.%s.", at);
    QO_ASSERT(used > 0 && (size_t)used + 2 * sizeof proof.bytes < TOKEN_SIZE);
    hash_hex(bytes_make(proof.bytes, sizeof proof.bytes), out + used);
}

/* Returns the descriptor of a file with a new token. On failure, returns -1 and sets errno. */
static int
create_token_file(const struct root *root)
{
    char token[TOKEN_SIZE];
    make_token(root, token);
    int fd = memfd_create("quorder-root-token", MFD_CLOEXEC);
    if (fd >= 0 && write(fd, token, strlen(token)) != (ssize_t)strlen(token)) {
        (void)close(fd);
        fd = -1;
    }
    explicit_bzero(token, sizeof token);
    return fd;
}

/* Replaces the file instead of overwriting it, so that a reader never gets parts of two tokens.
 * After a failure, the old token remains until the next round. */
static void *
renew_tokens(void *context)
{
    const struct root *root = context;
    struct pollfd stop = {.fd = root->stop_fd, .events = POLLIN};
    while (poll(&stop, 1, RENEWAL_MS) <= 0) {
        int fd = create_token_file(root);
        if (fd >= 0) {
            (void)dup3(fd, root->token_fd, O_CLOEXEC);
            (void)close(fd);
        }
    }
    return NULL;
}

/* Returns 0 or an errno. The thread blocks all signals, because commands wait for them on main. */
static int
start_renewal(struct root *root)
{
    sigset_t all, before;
    if ((root->token_fd = create_token_file(root)) < 0 ||
        (root->stop_fd = eventfd(0, EFD_CLOEXEC)) < 0) {
        return errno;
    }
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    int error = pthread_create(&root->thread, NULL, renew_tokens, root);
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    root->has_thread = error == 0;
    return error;
}

/* Sets the environment variables from which libquorder gets the token. */
static void
export_token(const struct root *root)
{
    /* The path has the process id because /proc/self is another directory in a child process.
     * getpid() would be wrong if /proc belongs to another pid namespace. */
    char pid[16] = "", path[64], token[TOKEN_SIZE];
    if (readlink("/proc/self", pid, sizeof pid - 1) > 0) {
        (void)snprintf(path, sizeof path, "/proc/%s/fd/%d", pid, root->token_fd);
        options_use_token_file(path);
        return;
    }
    /* Without /proc, as in a chroot, a single token still serves short commands. */
    make_token(root, token);
    int failed = setenv("QUORDER_TOKEN", token, 1);
    QO_ASSERT(failed == 0);
    explicit_bzero(token, sizeof token);
}

static struct root *
create_root(const char *option, const char *path)
{
    struct root *root = mem_zalloc(sizeof *root);
    root->token_fd = root->stop_fd = -1;
    if (!read_secret(root, option, path)) {
        root_close(root);
        return NULL;
    }
    int error = start_renewal(root);
    if (error != 0) {
        fprintf(stderr, "%s: cannot create a token: %s.\n", option, strerror(error));
        root_close(root);
        return NULL;
    }
    return root;
}

struct root *
root_open(const char *path)
{
    struct root *root = create_root("--secret-file", path);
    if (root != NULL) {
        export_token(root);
    }
    return root;
}

struct root *
root_open_private(const char *option, const char *path, char path_out[ROOT_PATH_SIZE])
{
    struct root *root = create_root(option, path);
    if (root != NULL) {
        (void)snprintf(path_out, ROOT_PATH_SIZE, "/proc/self/fd/%d", root->token_fd);
    }
    return root;
}

const char *
root_advice(const struct root *root)
{
    return root->secret[root->secret_size - 1] == '\r'
               ? "The --secret-file has a Windows line ending (CRLF), whose carriage return is "
                 "part of the secret. Remove it, unless the nodes' files have it too."
               : "The --secret-file must match the nodes' secret_file, including any Windows line "
                 "ending (CRLF), and the clocks may differ by at most 5 minutes.";
}

void
root_close(struct root *root)
{
    if (root == NULL) {
        return;
    }
    if (root->has_thread) {
        int failed = eventfd_write(root->stop_fd, 1);
        QO_ASSERT(failed == 0);
        (void)pthread_join(root->thread, NULL);
    }
    if (root->stop_fd >= 0) {
        (void)close(root->stop_fd);
    }
    if (root->token_fd >= 0) {
        (void)close(root->token_fd);
    }
    explicit_bzero(root, sizeof *root);
    mem_free(root);
}
