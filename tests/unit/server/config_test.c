/*
 * Goal: an invalid configuration is rejected with the position and the reason; a valid one sets
 * the settings.
 *
 * Method: a table of files.
 */
#include "support/test.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "process/config.h"

struct config_case {
    const char *name, *text;
    const char *why; /* A part of the reason; NULL if the file is valid. */
};

/* Creates a file with `text`. The caller removes the file and frees its path. */
static char *
write_file(const char *text)
{
    char *path = strdup("/tmp/quorder-config-XXXXXX");
    int file = mkstemp(path);
    assert_true(file >= 0);
    assert_int_equal(write(file, text, strlen(text)), (ssize_t)strlen(text));
    assert_int_equal(close(file), 0);
    return path;
}

static void
rejects_with_position_and_reason(void **state)
{
    static const struct config_case cases[] = {
        {"all settings",
         "data: /d\nlisten: 0.0.0.0:1\nlog_level: warn\ndisk_reserve: 5\nlog_bytes: 2097152\n"
         "cache_bytes: 1048576\nblock_cache_bytes: 1048576\nmemtable_bytes: 1048576\n"
         "compaction_bytes_per_s: 1048576\ntransfer_bytes_per_s: 209715200\n"
         "heartbeat_ms: 20\nelection_ms: 200\n",
         NULL},
        {"one paused order", "data: /d\npause_timeouts: o-1\n", NULL},
        {"16 paused orders", "data: /d\npause_timeouts: [a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p]\n", NULL},
        {"17 paused orders", "data: /d\npause_timeouts: [a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q]\n",
         "at most 16 order ids"},
        {"a nested list", "data: /d\npause_timeouts: [[a]]\n", "must have a single value"},
        {"no secret file", "data: /d\nsecret_file: ''\n", "secret_file: must have 1 to 4095 bytes"},
        {"an absent secret", "data: /d\nsecret_file: /nowhere/secret\n",
         "secret_file: /nowhere/secret: No such file"},
        {"a secret that others can read", "data: /d\nsecret_file: /etc/passwd\n",
         "can be read or written by users other than its owner"},
        {"unknown", "data: /d\ncolour: x\n",
         ":2:1: colour: unknown setting; `quorderd --help` lists"},
        {"misspelt", "data: /d\nlog-byte: 1\n",
         ":2:1: log-byte: unknown setting; did you mean log_bytes?"},
        {"not a number", "data: /d\nlog_bytes: many\n",
         ":2:1: log_bytes: \"many\" is not a whole number"},
        {"negative", "data: /d\nlog_bytes: -1\n",
         "log_bytes: must be from 1048576 to 8589934592, not -1"},
        {"too small", "data: /d\nlog_bytes: 1\n", "must be from 1048576 to 8589934592, not 1"},
        {"too large", "data: /d\nheartbeat_ms: 18446744073709551616\n", "must be from 5 to 10000"},
        {"a fast transfer", "data: /d\ntransfer_bytes_per_s: 10000000000\n", NULL},
        {"a weekly cleaning", "data: /d\ncleaning_period_hours: 168\n", NULL},
        {"a rarer cleaning", "data: /d\ncleaning_period_hours: 169\n",
         "cleaning_period_hours: must be from 12 to 168, not 169"},
        {"a cleaning period in days", "data: /d\ncleaning_period_hours: 7\n",
         "from 12 to 168, not 7"},
        {"twice", "data: /d\nlog_bytes: 2000000\nlog_bytes: 3000000\n",
         ":3:1: log_bytes: is set twice"},
        {"level", "data: /d\nlog_level: loud\n",
         "must be debug, info, warn or error, not \"loud\""},
        {"no port", "data: /d\nlisten: here\n", "\"here\" is not host:port"},
        {"an empty port", "data: /d\nlisten: 'here:'\n", "\"here:\" is not host:port"},
        {"a name as port", "data: /d\nlisten: here:http\n", "is not host:port"},
        {"a port above 65535", "data: /d\nlisten: here:65536\n", "is not host:port"},
        {"port 0", "data: /d\nlisten: here:0\n", "is not host:port"},
        {"no host", "data: /d\nlisten: ':7401'\n", "use 0.0.0.0:7401 for all local addresses"},
        {"a star", "data: /d\nlisten: '*:7401'\n", "use 0.0.0.0:7401 for all local addresses"},
        {"IPv6 without brackets", "data: /d\nlisten: ::1:7401\n", NULL},
        {"a URL", "data: /d\nlisten: http://here:7401\n", "is not host:port"},
        {"the second of two mistakes", "lisen: a:1\nlog_level: loud\ndata: /d\n",
         ":2:1: log_level: must be"},
        {"no YAML", "data: [\n", "not YAML"},
        {"a list", "- data\n", "expected lines of"},
        {"empty", "", "expected lines of"},
        {"two documents", "data: /d\n---\nlog_level: loud\n", ":2:1: a second document"},
        {"an end without a document", "data: /d\n...\n", NULL},
        {"a comment in a code page", "data: /d\n# one\n  # Gen\xe8ve\n", ":3:8: invalid UTF-8"},
        {"copied from Markdown", "```yaml\ndata: /d\nlog_level: INFO\n```\n", NULL},
        {"a value in a code page", "# one\ndata: /M\xfcller\n",
         ":2:9: invalid UTF-8: save the file as UTF-8"},
        {"a no-break space", "data:\xc2\xa0 /d\n",
         ":1:6: found a no-break space (U+00A0): write a regular space"},
        {"a no-break space before more", "data:\xc2\xa0/d\nlog_level: info\n",
         ":1:6: found a no-break space"},
        {"a no-break space in a name", "data: /d\nlog_level\xc2\xa0: info\n",
         ":2:10: found a no-break space"},
        {"a byte-order mark",
         "\xef\xbb\xbf"
         "data: /d\r\nlog_level: warn\r\n",
         NULL},
        {"nested", "data: {a: b}\n", "a setting must have a single value"},
        {"no data", "listen: a:1\n", "the node directory is not set"},
        {"neither true nor false", "data: /d\ntls_required: yes\n", "must be true or false"},
        {"a certificate without a key", "data: /d\ntls_cert_file: /c\n", "must be set together"},
        {"no certificate", "data: /d\ntls_required: true\nsecret_file: /s\n",
         "tls_required: needs tls_cert_file"},
        {"TLS without a secret",
         "data: /d\ntls_required: true\ntls_cert_file: /c\ntls_key_file: /k\n",
         "tls_required: needs secret_file"},
        {"a missing certificate", "data: /d\ntls_cert_file: /nowhere/c\ntls_key_file: /k\n",
         "/nowhere/c: cannot read a certificate: No such file"},
        {"slow heartbeats", "data: /d\nheartbeat_ms: 100\nelection_ms: 399\n", "at least 4 times"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct config config;
        char why[CONFIG_WHY_MAX] = "";
        char *path = write_file(cases[i].text);
        config_init(&config);
        bool valid = config_read(&config, path, why) && config_check(&config, why) &&
                     config_read_files(&config, why);
        if (valid != (cases[i].why == NULL) ||
            (cases[i].why != NULL && strstr(why, cases[i].why) == NULL)) {
            fail_msg("%s: %s", cases[i].name, valid ? "accepted" : why);
        }
        (void)unlink(path);
        free(path);
    }
}

static void
sets_the_settings_of_a_file(void **state)
{
    struct config config;
    char why[CONFIG_WHY_MAX];
    char *path = write_file("data: /srv/q\nlisten: '[::1]:7401'\nlog_bytes: 2097152\n"
                            "election_ms: 300\nlog_level: error\n");
    (void)state;
    config_init(&config);
    assert_true(config_read(&config, path, why));
    assert_string_equal(config.node.directory, "/srv/q");
    assert_string_equal(config.node.listen, "[::1]:7401");
    assert_int_equal(config.node.log_bytes_max, 2097152);
    assert_int_equal(config.node.election_ms, 300);
    assert_int_equal(config.node.heartbeat_ms, 0);
    assert_int_equal(config.log_level, LOG_ERROR);
    assert_true(config.node.disk_reserve == UINT64_MAX);
    (void)unlink(path);
    free(path);
}

static void
reads_the_secret_file_that_was_set_last(void **state)
{
    struct config config;
    char why[CONFIG_WHY_MAX];
    /* mkstemp() creates a file that other users cannot read, as a secret requires. */
    char *secret = write_file("sixteen bytes it\n");
    char *path = write_file("data: /d\nsecret_file: /nowhere/secret\n");
    (void)state;
    config_init(&config);
    assert_true(config_read(&config, path, why));
    assert_null(config.node.secret.data);
    /* Overrides the file's setting, as a command-line flag does. */
    assert_true(config_set(&config, "secret_file", secret, why));
    assert_true(config_read_files(&config, why));
    assert_int_equal(config.node.secret.size, 16);
    assert_memory_equal(config.node.secret.data, "sixteen bytes it", 16);
    config_init(&config);
    assert_true(config_read_files(&config, why));
    assert_null(config.node.secret.data);
    (void)unlink(path);
    (void)unlink(secret);
    free(path);
    free(secret);
}

static void
names_a_missing_file(void **state)
{
    struct config config;
    char why[CONFIG_WHY_MAX];
    (void)state;
    config_init(&config);
    assert_false(config_read(&config, "/nowhere/quorderd.yaml", why));
    assert_non_null(strstr(why, "/nowhere/quorderd.yaml: No such file"));
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rejects_with_position_and_reason),
        cmocka_unit_test(sets_the_settings_of_a_file),
        cmocka_unit_test(reads_the_secret_file_that_was_set_last),
        cmocka_unit_test(names_a_missing_file),
    };
    return cmocka_run_group_tests_name("server/config", tests, NULL, NULL);
}
