/* The commands `cert ca` and `cert make`, which create certificates without a server. See
 * src/tls/include/tls/issue.h. Thread: main. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "cli/output.h"
#include "commands.h"
#include "common/clock.h"
#include "common/file.h"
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

static int
write_pair(const struct ctl *ctl, const char *directory, const char *name,
           const struct tls_pair *pair)
{
    char cert[QO_PATH_MAX], key[QO_PATH_MAX];
    if (!make_path(directory, name, "pem", cert) || !make_path(directory, name, "key", key)) {
        return EXIT_USAGE;
    }
    if (!file_replace(key, NULL, buf_bytes(&pair->key), KEY_MODE)) {
        return report_errno(key);
    }
    if (!file_replace(cert, NULL, buf_bytes(&pair->cert), CERT_MODE)) {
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
    struct stat found;
    return make_path(directory, "ca", suffix, path) && lstat(path, &found) == 0;
}

/* Returns 0 or an errno. */
static int
load_pem(const char *path, struct buf *out)
{
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return errno;
    }
    out->size = fread(buf_reserve(out, PEM_MAX), 1, PEM_MAX, file);
    int error = ferror(file) != 0 ? errno : 0;
    (void)fclose(file);
    return error;
}

static int
read_pem(const char *directory, const char *suffix, struct buf *out)
{
    char path[QO_PATH_MAX];
    if (!make_path(directory, "ca", suffix, path)) {
        return EXIT_USAGE;
    }
    int error = load_pem(path, out);
    if (error != 0) {
        errno = error;
        (void)report_errno(path);
        if (error == ENOENT) {
            fprintf(stderr, "Use the directory that has ca.pem and ca.key.\n");
        }
        if (error == ENOENT && !has_ca_file(directory, "pem") && !has_ca_file(directory, "key")) {
            fprintf(stderr, "If you have no CA yet, create one: quorderctl cert ca %s\n",
                    directory);
        }
        return EXIT_ERROR;
    }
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
    const char *suffix = has_ca_file(directory, "key") ? "key" : "pem";
    if (!make_path(directory, "ca", suffix, path)) {
        return EXIT_USAGE;
    }
    if (has_ca_file(directory, suffix)) {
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

static bool
names_hosts(const struct ctl *ctl)
{
    return ctl->arguments_count > 2;
}

/* Reads the hosts of the certificate that `cert make` is about to replace, if there is one. */
static int
read_old_hosts(const struct ctl *ctl, struct tls_hosts *hosts_out)
{
    char path[QO_PATH_MAX];
    struct buf pem = {0};
    if (!make_path(ctl->arguments[0], ctl->arguments[1], "pem", path)) {
        return EXIT_USAGE;
    }
    int error = load_pem(path, &pem);
    bool is_known =
        error == ENOENT || (error == 0 && (pem.size == 0 || tls_read_hosts(&pem, hosts_out)));
    buf_free(&pem);
    if (is_known) {
        return EXIT_OK;
    }
    const char *why = error != 0 ? strerror(error) : "it is not a valid certificate";
    if (names_hosts(ctl)) {
        fprintf(stderr, "quorderctl: warning: cannot read the old hosts in %s: %s.\n", path, why);
        return EXIT_OK;
    }
    fprintf(stderr,
            "quorderctl: cannot keep the hosts in %s: %s. List them after NAME, or repeat NAME if "
            "there are none.\n",
            path, why);
    return EXIT_ERROR;
}

/* Returns the number of hosts. NAME is the first, because a node is usually named after its
 * computer. */
static size_t
choose_hosts(const struct ctl *ctl, const struct tls_hosts *old, const char *out[1 + TLS_HOSTS_MAX])
{
    size_t count = 0;
    for (int i = 1; i < ctl->arguments_count; i++) {
        out[count++] = ctl->arguments[i];
    }
    for (size_t i = 0; i < old->count && !names_hosts(ctl); i++) {
        if (strcasecmp(old->items[i], ctl->arguments[1]) != 0) {
            out[count++] = old->items[i];
        }
    }
    return count;
}

/* Compares with the new certificate instead of the arguments, because an address has many
 * spellings. */
static void
report_old_hosts(const struct ctl *ctl, const struct tls_hosts *old, const struct tls_pair *pair)
{
    struct tls_hosts current;
    struct buf kept = {0}, dropped = {0};
    (void)tls_read_hosts(&pair->cert, &current);
    for (size_t i = 0; i < old->count; i++) {
        bool is_kept = false;
        for (size_t j = 0; j < current.count && !is_kept; j++) {
            is_kept = strcasecmp(old->items[i], current.items[j]) == 0;
        }
        buf_format(is_kept ? &kept : &dropped, " %s", old->items[i]);
    }
    if (!names_hosts(ctl) && current.count > 1) {
        fprintf(stderr, "The certificate keeps its hosts:%.*s\n", BYTES_FORMAT(buf_bytes(&kept)));
    }
    if (dropped.size > 0) {
        fprintf(stderr, "quorderctl: warning: the certificate no longer has these hosts:%.*s\n",
                BYTES_FORMAT(buf_bytes(&dropped)));
    }
    if (old->others.size > 0) {
        fprintf(stderr, "quorderctl: warning: this command cannot keep these names:%.*s\n",
                BYTES_FORMAT(buf_bytes(&old->others)));
    }
    tls_hosts_free(&current);
    buf_free(&kept);
    buf_free(&dropped);
}

int
run_cert_make(struct ctl *ctl)
{
    const char *directory = ctl->arguments[0], *name = ctl->arguments[1];
    struct tls_pair ca = {0}, pair = {0};
    struct tls_hosts old = {0};
    const char *hosts[1 + TLS_HOSTS_MAX];
    char why[TLS_WHY_MAX];
    const int64_t issued_s = now_s();
    if (!is_valid_name(name)) {
        return EXIT_USAGE;
    }
    int status = read_pem(directory, "pem", &ca.cert);
    status = status == EXIT_OK ? read_pem(directory, "key", &ca.key) : status;
    status = status == EXIT_OK ? read_old_hosts(ctl, &old) : status;
    size_t hosts_count = choose_hosts(ctl, &old, hosts);
    if (status == EXIT_OK && !tls_issue(&ca, name, hosts, hosts_count, issued_s, &pair, why)) {
        fprintf(stderr, "quorderctl: %s.\n", why);
        status = EXIT_USAGE;
    }
    if (status == EXIT_OK) {
        status = write_pair(ctl, directory, name, &pair);
    }
    if (status == EXIT_OK) {
        report_old_hosts(ctl, &old, &pair);
    }
    if (status == EXIT_OK && pair.expiry_s < issued_s + (int64_t)TLS_VALID_DAYS * 24 * 3600) {
        fprintf(stderr,
                "quorderctl: warning: that is less than a year, because the CA expires then. "
                "Before that day, create a new CA in another directory (quorderctl cert ca), add "
                "its ca.pem to the file that clients trust, and create all certificates there, "
                "with their hosts.\n");
    }
    tls_pair_free(&ca);
    tls_pair_free(&pair);
    tls_hosts_free(&old);
    return status;
}
