/* The commands `cert ca` and `cert make`, which create certificates without a server. See
 * src/tls/include/tls/issue.h. Thread: main. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "cli/output.h"
#include "commands.h"
#include "common/clock.h"
#include "ctl.h"
#include "tls/issue.h"
#include "tools/json.h"

enum { KEY_MODE = 0600, CERT_MODE = 0644, PEM_MAX = 64 * 1024 };

static int
report_errno(const char *path)
{
    fprintf(stderr, "quorderctl: %s: %s.\n", path, strerror(errno));
    return EXIT_ERROR;
}

/* Writes the path DIR/NAME.SUFFIX into `out`. If it is too long, prints a message and returns
 * false. */
static bool
make_path(const char *directory, const char *name, const char *suffix, char out[QO_PATH_MAX])
{
    int size = snprintf(out, QO_PATH_MAX, "%s/%s.%s", directory, name, suffix);
    if (size < 0 || size >= (int)QO_PATH_MAX) {
        fprintf(stderr, "quorderctl: the directory path is too long.\n");
        return false;
    }
    return true;
}

/* Replaces the file atomically: a program that reads it at this time finds either the old or the
 * new content. */
static bool
replace_file(const char *path, struct bytes content, mode_t mode)
{
    char draft[QO_PATH_MAX + 8];
    (void)snprintf(draft, sizeof draft, "%s.XXXXXX", path);
    int fd = mkstemp(draft);
    if (fd < 0) {
        return false;
    }
    bool written = write(fd, content.data, content.size) == (ssize_t)content.size &&
                   fchmod(fd, mode) == 0 && fsync(fd) == 0;
    written = close(fd) == 0 && written && rename(draft, path) == 0;
    if (!written) {
        int error = errno;
        (void)unlink(draft);
        errno = error;
    }
    return written;
}

static int
write_pair(const struct ctl *ctl, const char *directory, const char *name,
           const struct tls_pair *pair)
{
    char cert[QO_PATH_MAX], key[QO_PATH_MAX];
    if (!make_path(directory, name, "pem", cert) || !make_path(directory, name, "key", key)) {
        return EXIT_USAGE;
    }
    if (!replace_file(key, buf_bytes(&pair->key), KEY_MODE)) {
        return report_errno(key);
    }
    if (!replace_file(cert, buf_bytes(&pair->cert), CERT_MODE)) {
        return report_errno(cert);
    }
    const time_t expiry = (time_t)pair->expiry_s;
    struct tm parts;
    char until[32] = "";
    if (gmtime_r(&expiry, &parts) != NULL) {
        (void)strftime(until, sizeof until, "%Y-%m-%d %H:%M UTC", &parts);
    }
    fprintf(stderr, "%s and %s are valid until %s.\n", cert, key, until);
    if (ctl->format != FORMAT_TABLE) {
        json_t *object = json_object();
        json_set(object, "cert_file", json_text(cert));
        json_set(object, "key_file", json_text(key));
        json_set(object, "expires_at", json_integer(pair->expiry_s * 1000000));
        ctl_print_json(ctl, object);
        json_decref(object);
    }
    return EXIT_OK;
}

static bool
has_ca_file(const char *directory, const char *suffix)
{
    char path[QO_PATH_MAX];
    return make_path(directory, "ca", suffix, path) && access(path, F_OK) == 0;
}

static int
read_pem(const char *directory, const char *suffix, struct buf *out)
{
    char path[QO_PATH_MAX];
    if (!make_path(directory, "ca", suffix, path)) {
        return EXIT_USAGE;
    }
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        int error = errno;
        (void)report_errno(path);
        if (error == ENOENT) {
            fprintf(stderr, "Use the directory that has ca.pem and ca.key.\n");
        }
        /* `cert ca` refuses to replace a key, and would replace a certificate that clients
         * trust. */
        if (error == ENOENT && !has_ca_file(directory, "pem") && !has_ca_file(directory, "key")) {
            fprintf(stderr, "If you have no CA yet, create one: quorderctl cert ca %s\n",
                    directory);
        }
        return EXIT_ERROR;
    }
    out->size = fread(buf_reserve(out, PEM_MAX), 1, PEM_MAX, file);
    (void)fclose(file);
    return EXIT_OK;
}

static int64_t
now_s(void)
{
    return clock_wall_us() / 1000000;
}

int
run_cert_ca(struct ctl *ctl)
{
    const char *directory = ctl->arguments[0];
    char path[QO_PATH_MAX];
    struct tls_pair ca = {0};
    if (mkdir(directory, 0700) != 0 && errno != EEXIST) {
        return report_errno(directory);
    }
    if (!make_path(directory, "ca", "key", path)) {
        return EXIT_USAGE;
    }
    if (access(path, F_OK) == 0) {
        fprintf(stderr,
                "quorderctl: %s already exists. Certificates from a new CA would be rejected by "
                "nodes and clients that trust the old one; choose another directory.\n",
                path);
        return EXIT_ERROR;
    }
    tls_issue_ca(now_s(), &ca);
    int status = write_pair(ctl, directory, "ca", &ca);
    tls_pair_free(&ca);
    return status;
}

/* Returns whether the name is valid, after printing a message if not. The certificate is written to
 * NAME.pem and NAME.key. So the name `ca` is invalid, because its files would replace the
 * authority's certificate and key. */
static bool
is_valid_name(const char *name)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
    if (name[0] != '.' && name[0] != '\0' && name[strspn(name, allowed)] == '\0' &&
        strcmp(name, "ca") != 0) {
        return true;
    }
    fprintf(stderr, "quorderctl: NAME may contain only letters, digits, '-', '_' and '.', and must "
                    "not start with '.' or be 'ca'.\n");
    return false;
}

int
run_cert_make(struct ctl *ctl)
{
    const char *directory = ctl->arguments[0], *name = ctl->arguments[1];
    struct tls_pair ca = {0}, pair = {0};
    char why[TLS_WHY_MAX];
    const int64_t issued_s = now_s();
    if (!is_valid_name(name)) {
        return EXIT_USAGE;
    }
    int status = read_pem(directory, "pem", &ca.cert);
    status = status == EXIT_OK ? read_pem(directory, "key", &ca.key) : status;
    /* The list of host names begins with `name` itself, because a node is usually named after its
     * computer. */
    if (status == EXIT_OK && !tls_issue(&ca, name, (const char *const *)ctl->arguments + 1,
                                        (size_t)ctl->arguments_count - 1, issued_s, &pair, why)) {
        fprintf(stderr, "quorderctl: %s.\n", why);
        status = EXIT_USAGE;
    }
    if (status == EXIT_OK) {
        status = write_pair(ctl, directory, name, &pair);
    }
    if (status == EXIT_OK && pair.expiry_s < issued_s + (int64_t)TLS_VALID_DAYS * 24 * 3600) {
        fprintf(stderr,
                "quorderctl: warning: that is less than a year, because the CA expires then. "
                "Before that day, create a new CA in another directory (quorderctl cert ca), add "
                "its ca.pem to the file that clients trust, and renew all certificates with it.\n");
    }
    tls_pair_free(&ca);
    tls_pair_free(&pair);
    return status;
}
