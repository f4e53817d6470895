/* quorderd: runs a node, and creates, recovers and restores node directories. Thread: main, which
 * becomes the loop. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "arguments.h"
#include "backup/replayer.h"
#include "backup/restore.h"
#include "common/assert.h"
#include "common/clock_guard.h"
#include "common/entropy.h"
#include "common/limits.h"
#include "common/log.h"
#include "consensus/consensus.h"
#include "loop.h"
#include "members/join.h"
#include "process/address.h"
#include "process/budget.h"
#include "process/config.h"
#include "process/log_time.h"
#include "process/memory.h"
#include "process/restart.h"
#include "process/temporary.h"
#include "recovery/recover.h"
#include "recovery/replace.h"

/* Prints the reason as a plain message instead of a log line, because no node runs yet. */
static _Noreturn void
exit_with_reason(enum fatal_reason reason, const char *why)
{
    (void)fprintf(stderr, "quorderd: %s\n", why);
    exit((int)reason);
}

/* Rejects a --data whose parent directory does not exist: it is probably misspelt. */
static void
check_parent(const char *directory)
{
    struct stat found;
    char parent[CONFIG_TEXT_MAX];
    size_t size = strlen(directory);
    while (size > 1 && directory[size - 1] == '/') {
        size--;
    }
    while (size > 0 && directory[size - 1] != '/') {
        size--;
    }
    if (size == 0) {
        return; /* The parent is the working directory. */
    }
    (void)snprintf(parent, sizeof parent, "%.*s", (int)size, directory);
    if (stat(parent, &found) != 0 || !S_ISDIR(found.st_mode)) {
        arguments_reject("--data: no such directory", parent);
    }
}

static void
make_directory(const char *directory, const struct consensus_identity *identity)
{
    char why[CONSENSUS_TEXT_MAX];
    if (consensus_identity_fault(identity, why) != NULL) {
        arguments_reject(why, NULL);
    }
    check_parent(directory);
    if (!consensus_init_directory(directory, identity, why)) {
        exit_with_reason(FATAL_DIRECTORY, why);
    }
}

/* Returns an address of the new cluster that is not loopback, or NULL. */
static const char *
find_network_address(const struct arguments *arguments)
{
    const char *listen = arguments->config.node.listen;
    for (uint32_t i = 0; i < arguments->identity.members_count; i++) {
        if (!address_names_loopback(arguments->identity.members[i].address)) {
            return arguments->identity.members[i].address;
        }
    }
    return listen != NULL && !address_names_loopback(listen) ? listen : NULL;
}

/* Decides whether the new cluster starts with access control, and exits if its settings do not
 * allow that. */
static void
choose_access(struct arguments *arguments)
{
    struct config *config = &arguments->config;
    const char *address = find_network_address(arguments);
    char why[CONFIG_WHY_MAX];
    arguments->identity.secured =
        (address != NULL || config->secret_file != NULL) && !arguments->insecure;
    if (!arguments->identity.secured) {
        return;
    }
    if (config->secret_file == NULL) {
        (void)snprintf(why, sizeof why,
                       "%s is a network address, so the cluster needs a secret for access control: "
                       "pass --secret-file or --config (docs/operate/security.md). To give full "
                       "access to anyone who can reach it, pass --insecure on every member",
                       address);
        arguments_reject(why, NULL);
    }
    if (!secret_read(config->secret_file, &config->secret, why)) {
        arguments_reject(why, NULL);
    }
}

static void
print_first_steps(const struct arguments *arguments)
{
    const char *directory = arguments->config.node.directory;
    const char *secret = arguments->config.secret_file;
    (void)printf("%s is member %u of cluster %s. Start it with\n  quorderd --data %s", directory,
                 arguments->identity.node_id, arguments->identity.cluster_id, directory);
    if (arguments->config_path != NULL) {
        (void)printf(" --config %s", arguments->config_path);
    }
    if (arguments->has_secret_flag) {
        (void)printf(" --secret-file %s", secret);
    }
    (void)putchar('\n');
    if (arguments->identity.secured) {
        (void)printf("Access control is on. Once the cluster runs, create the first token with\n"
                     "  quorderctl -e %s --secret-file %s%s access put admin "
                     "--may read,write,amend,operate,admin\n",
                     arguments->identity.members[0].address, secret,
                     arguments->config.node.tls.cert != NULL ? " --ca-file CA_FILE" : "");
    }
}

/* quorderd init */
static int
run_init(int count, char **values)
{
    struct arguments arguments;
    char why[CONSENSUS_TEXT_MAX];
    arguments_parse(&arguments, count, values);
    const char *setting = arguments.setting_except_secret;
    if (arguments.config.node.directory == NULL || !arguments.has_cluster || !arguments.has_id ||
        arguments.identity.members_count == 0) {
        arguments_reject("init needs --data, --cluster, --id and --member for each initial member",
                         NULL);
    }
    if (setting != NULL || arguments.has_memory_bytes) {
        arguments_reject("init does not store settings; pass this option when you start the node",
                         setting != NULL ? setting : "memory-bytes");
    }
    /* An invalid address must not be reported as a network address. */
    if (consensus_identity_fault(&arguments.identity, why) != NULL) {
        arguments_reject(why, NULL);
    }
    choose_access(&arguments);
    make_directory(arguments.config.node.directory, &arguments.identity);
    print_first_steps(&arguments);
    return 0;
}

/* Checks a `quorderd join` whose directory already belongs to a member. Ends the process unless
 * that member has joined the cluster that the arguments name. */
static void
check_joined_directory(const struct arguments *arguments, const struct consensus_identity *identity)
{
    char why[CONSENSUS_TEXT_MAX], other[QO_CLUSTER_ID_MAX + 1] = "";
    bool matches = identity->joined_index != 0 &&
                   (!arguments->has_cluster ||
                    strcmp(identity->cluster_id, arguments->identity.cluster_id) == 0);
    if (!matches || !join_finds_cluster(arguments->from, identity->cluster_id, other)) {
        (void)snprintf(why, sizeof why, "%.200s belongs to member %u of cluster %.64s%s%.64s",
                       arguments->config.node.directory, identity->node_id, identity->cluster_id,
                       other[0] != '\0' ? ", and --from is cluster " : "", other);
        exit_with_reason(FATAL_DIRECTORY, why);
    }
}

/* Ends the process unless a new member can have this address and directory. */
static void
check_new_member(const struct node_options *node)
{
    char why[ADDRESS_WHY_MAX];
    if (!consensus_address_valid(node->listen) || strncmp(node->listen, "0.0.0.0:", 8) == 0 ||
        strncmp(node->listen, "[::]:", 5) == 0) {
        arguments_reject("--listen must be the host:port where the other members reach this one",
                         node->listen);
    }
    if (!address_can_listen(node->listen, why)) {
        (void)fprintf(stderr, "quorderd: cannot listen on %s: %s\n", node->listen, why);
        exit(FATAL_NETWORK);
    }
    check_parent(node->directory);
}

/* Adds this member to the cluster, unless it has already joined. It is normal for `quorderd join`
 * to run again, because the process restarts itself with the same arguments, for example after it
 * has fetched its state from another member. */
static void
prepare_join(struct arguments *arguments)
{
    const struct node_options *node = &arguments->config.node;
    struct consensus_identity identity;
    char why[CONSENSUS_TEXT_MAX];
    if (node->directory == NULL || node->listen == NULL || arguments->from == NULL) {
        arguments_reject("join needs --data, --listen and --from", NULL);
    }
    if (arguments->has_id || arguments->has_shards || arguments->identity.members_count > 0) {
        arguments_reject(
            "--id, --member and --shards are for `quorderd init`; join gets them from the cluster",
            NULL);
    }
    if (!arguments->replace && consensus_read_identity(node->directory, &identity)) {
        check_joined_directory(arguments, &identity);
        return;
    }
    check_new_member(node);
    const struct join_options join = {
        .directory = node->directory,
        .address = node->listen,
        .from = arguments->from,
        .cluster_id = arguments->has_cluster ? arguments->identity.cluster_id : NULL,
        .secret = node->secret,
        .standby = arguments->standby,
    };
    struct replacement replacement = {0};
    if (arguments->replace && !replace_begin(&replacement, node->directory, why)) {
        exit_with_reason(FATAL_DIRECTORY, why);
    }
    if (!join_cluster(&join, why)) {
        replace_cancel(&replacement);
        exit_with_reason(FATAL_DIRECTORY, why);
    }
}

/* quorderd recover */
static int
run_recover(int count, char **values)
{
    struct arguments arguments;
    struct consensus_identity identity;
    char why[CONSENSUS_TEXT_MAX];
    arguments_parse(&arguments, count, values);
    const char *directory = arguments.config.node.directory;
    if (directory == NULL) {
        arguments_reject("recover needs --data", NULL);
    }
    if (arguments.drill && !arguments.has_cluster) {
        arguments_reject("--drill needs --cluster with a new id", NULL);
    }
    if (arguments.has_until && arguments.until.index == 0) {
        arguments_reject("--until of recover must be @ and the last log entry to keep, such as @41",
                         NULL);
    }
    if (!consensus_read_identity(directory, &identity)) {
        (void)fprintf(stderr, "quorderd: %s is not a node directory\n", directory);
        return FATAL_DIRECTORY;
    }
    memcpy(identity.cluster_id, arguments.identity.cluster_id, sizeof identity.cluster_id);
    if (arguments.has_cluster && consensus_identity_fault(&identity, why) != NULL) {
        arguments_reject(why, NULL);
    }
    const struct recover_options options = {
        .directory = directory,
        .cluster_id = arguments.has_cluster ? identity.cluster_id : NULL,
        .until = arguments.until.index,
        .look = arguments.look,
        .drill = arguments.drill,
        .paused = arguments.paused || !arguments.open,
        .closed = !arguments.open,
    };
    log_set_level(LOG_WARN);
    if (!recover_member(&options, why)) {
        exit_with_reason(FATAL_DIRECTORY, why);
    }
    return 0;
}

/* quorderd rebuild */
static int
run_rebuild(int count, char **values)
{
    struct arguments arguments;
    char why[CONSENSUS_TEXT_MAX];
    arguments_parse(&arguments, count, values);
    const char *directory = arguments.config.node.directory;
    if (directory == NULL) {
        arguments_reject("rebuild needs --data", NULL);
    }
    if (!consensus_discard_state(directory, why)) {
        exit_with_reason(FATAL_DIRECTORY, why);
    }
    (void)printf("Start the node: it will fetch a snapshot from another member. Until that is "
                 "complete, the damaged store stays in\n"
                 "  %s/store.damaged\n",
                 directory);
    return 0;
}

static struct replacement replaced_by_restore;

static void
undo_replace(void)
{
    replace_cancel(&replaced_by_restore);
}

/* quorderd restore */
static int
run_restore(int count, char **values)
{
    struct arguments arguments;
    char why[RESTORE_WHY_MAX];
    arguments_parse(&arguments, count, values);
    const char *directory = arguments.config.node.directory;
    if (directory == NULL || arguments.from == NULL || !arguments.has_id ||
        arguments.identity.members_count == 0) {
        arguments_reject("restore needs --from, --data, --id and --member", NULL);
    }
    if (arguments.identity.members_count > 1 && !arguments.open) {
        arguments_reject("restore creates one member: name only this one with --member, and add "
                         "the others with `quorderd join`. For a test cluster, add --open",
                         NULL);
    }
    if (arguments.setting != NULL) {
        arguments_reject(
            "restore does not store settings; pass this option when you start the node",
            arguments.setting);
    }
    struct restore_options restore = {
        .from = arguments.from, .directory = directory, .identity = arguments.identity};
    restore.until = arguments.until;
    restore.memory_bytes = arguments.config.node.memory_bytes;
    restore.drop_tokens = arguments.drop_tokens;
    restore.accepts_damage = arguments.accepts_damage;
    restore.paused = arguments.paused;
    restore.closed = !arguments.open;
    restore.choice = arguments.history;
    bool differs = false;
    restore.digest = arguments.digest;
    restore.differs_out = &differs;
    restore.identity.shards = arguments.has_shards ? arguments.identity.shards : 0;
    check_parent(directory);
    log_set_level(LOG_WARN);
    memory_configure_allocator();
    if (arguments.replace && !replace_begin(&replaced_by_restore, directory, why)) {
        exit_with_reason(FATAL_DIRECTORY, why);
    }
    restore.before_exit = undo_replace;
    bool replays = !arguments.skip_report && (restore.closed || arguments.has_until);
    restore.replayer = replays ? replayer_open(&arguments.history) : NULL;
    bool is_restored = restore_member(&restore, why);
    replayer_close(restore.replayer);
    if (!is_restored) {
        undo_replace();
        if (!restore.accepts_damage && strstr(why, ARCHIVE_DAMAGED_TABLE) != NULL) {
            (void)fprintf(stderr,
                          "quorderd: %s\nNothing was restored. To use the damaged backup, add "
                          "`--accept damage`: the node then exits whenever it reads the damage.\n",
                          why);
            return EXIT_NEEDS_CONSENT;
        }
        if (strstr(why, HISTORY_NEEDS_CHOICE) == why) {
            (void)fprintf(stderr, "quorderd: %s.\n", why);
            return EXIT_NEEDS_CONSENT;
        }
        exit_with_reason(differs ? FATAL_DIGEST : FATAL_DIRECTORY, why);
    }
    return 0;
}

/* quorderd check-config */
static int
run_check_config(int count, char **values)
{
    struct config config;
    char why[CONFIG_WHY_MAX];
    if (count == 2 && strcmp(values[1], "--help") == 0) {
        arguments_print_help();
        return 0;
    }
    if (count != 2) {
        arguments_reject("check-config needs one file", NULL);
    }
    config_init(&config);
    if (!config_read(&config, values[1], why) || !config_check(&config, why) ||
        !config_read_files(&config, why) || !config_check_tls_choice(&config, why)) {
        exit_with_reason(FATAL_CONFIG, why);
    }
    uint64_t limit = memory_limit(), needed = budget_divide(&config.node, limit);
    budget_warn(&config.node, needed, limit);
    (void)printf("%s is valid.\n", values[1]);
    return 0;
}

/* For --dev: ends the process unless the node can listen on `address`. */
static void
check_dev_address(const char *address)
{
    char why[ADDRESS_WHY_MAX];
    if (!address_can_listen(address, why)) {
        (void)fprintf(stderr,
                      "quorderd: cannot listen on %s: %s\n"
                      "To use another port, with a separate directory:\n"
                      "  quorderd --dev --listen 127.0.0.1:PORT --data DIR\n",
                      address, why);
        exit(FATAL_NETWORK);
    }
}

/* Ends the process if an earlier --dev created the directory for an address that differs from
 * --listen, or if the node cannot listen on its address. A directory that does not belong to a node
 * is not rejected here, but later, when the node opens it. */
static void
check_dev_directory(const struct config *config)
{
    struct consensus_identity identity;
    if (!consensus_read_identity(config->node.directory, &identity)) {
        return;
    }
    const char *address = identity.members[0].address;
    if (config->node.listen != NULL && strcmp(config->node.listen, address) != 0) {
        (void)fprintf(stderr,
                      "quorderd: %s was created for %s; for %s, choose another directory with "
                      "--data, or omit --listen\n",
                      config->node.directory, address, config->node.listen);
        exit(EXIT_USAGE);
    }
    check_dev_address(address);
}

/* For --dev with port 0. A directory that an earlier --dev has created keeps its address. */
static void
select_port(struct config *config, const char *listen)
{
    struct consensus_identity identity;
    char address[QO_ADDRESS_MAX + 1], why[ADDRESS_WHY_MAX];
    if (consensus_read_identity(config->node.directory, &identity) &&
        strncmp(identity.members[0].address, listen, strlen(listen) - 1) == 0) {
        arguments_set(config, "listen", identity.members[0].address);
    } else if (address_reserve_port(listen, address, why)) {
        arguments_set(config, "listen", address);
    } else {
        (void)fprintf(stderr, "quorderd: cannot listen on %s: %s\n", listen, why);
        exit(FATAL_NETWORK);
    }
    config->node.prints_address = true;
}

static void
prepare_temporary(struct config *config)
{
    if (config->node.clock != 0) {
        log_time_set_manual();
    }
    const char *directory = temporary_begin();
    if (directory == NULL) {
        (void)fprintf(stderr, "quorderd: cannot create a temporary directory: %s; set TMPDIR\n",
                      strerror(errno));
        exit(FATAL_DIRECTORY);
    }
    arguments_set(config, "data", directory);
    config->node.prints_address = true;
}

/* quorderd --dev: creates a cluster of one if the directory is empty. */
static void
prepare_dev(struct arguments *arguments)
{
    uint64_t random;
    char why[CONSENSUS_TEXT_MAX];
    if (arguments->config.node.is_temporary) {
        prepare_temporary(&arguments->config);
    } else if (arguments->config.node.directory == NULL) {
        arguments_set(&arguments->config, "data", "quorder-dev");
    }
    if (arguments->listen_any_port != NULL) {
        select_port(&arguments->config, arguments->listen_any_port);
    }
    if (!consensus_directory_is_free(arguments->config.node.directory)) {
        check_dev_directory(&arguments->config);
        return;
    }
    entropy_fill(&random, sizeof random);
    struct consensus_identity *identity = &arguments->identity;
    (void)snprintf(identity->cluster_id, sizeof identity->cluster_id, "dev-%016llx",
                   (unsigned long long)random);
    identity->node_id = 1;
    identity->members_count = 1;
    identity->members[0].id = 1;
    (void)snprintf(identity->members[0].address, sizeof identity->members[0].address, "%s",
                   arguments->config.node.listen == NULL ? "127.0.0.1:7401"
                                                         : arguments->config.node.listen);
    if (consensus_identity_fault(identity, why) != NULL) {
        arguments_reject(why, NULL);
    }
    check_dev_address(identity->members[0].address);
    make_directory(arguments->config.node.directory, identity);
}

/* Ends the process if the settings are insecure for a new cluster. An existing or restored cluster
 * only gets a warning, because it must start with the settings of an earlier release. */
static void
check_security(const struct config *config)
{
    struct consensus_identity identity;
    char why[CONFIG_WHY_MAX];
    if (!consensus_read_identity(config->node.directory, &identity)) {
        return; /* loop_run() reports the reason. */
    }
    if (identity.secured && config->secret_file == NULL) {
        exit_with_reason(FATAL_CONFIG,
                         "this cluster was created with access control, which needs secret_file");
    }
    if (config_check_tls_choice(config, why)) {
        return;
    }
    if (identity.secured ||
        (identity.joined_index == 0 && consensus_directory_is_unused(config->node.directory))) {
        exit_with_reason(FATAL_CONFIG, why);
    }
    log_line(LOG_WARN, "tls_optional", "text=\"%s\"", why);
}

/* Opens /dev/null in place of each closed standard stream. Otherwise the next file or socket would
 * get its descriptor, and everything that is printed would go there. */
static void
open_standard_streams(void)
{
    for (int fd = 0; fd <= 2; fd++) {
        if (fcntl(fd, F_GETFD) == -1 &&
            open("/dev/null", O_RDWR) != fd) { /* open() returns the lowest free descriptor. */
            _exit(FATAL_CONFIG);
        }
    }
}

int
main(int count, char **values)
{
    static const struct {
        const char *name;
        int (*run)(int count, char **values);
    } commands[] = {{"init", run_init},
                    {"recover", run_recover},
                    {"rebuild", run_rebuild},
                    {"restore", run_restore},
                    {"check-config", run_check_config}};
    struct arguments arguments;
    char why[CONFIG_WHY_MAX];
    open_standard_streams();
    restart_remember(values);
    for (size_t i = 0; count >= 2 && i < sizeof commands / sizeof commands[0]; i++) {
        if (strcmp(values[1], commands[i].name) == 0) {
            return commands[i].run(count - 1, values + 1);
        }
    }
    bool joins = count >= 2 && strcmp(values[1], "join") == 0;
    arguments_parse(&arguments, count - (joins ? 1 : 0), values + (joins ? 1 : 0));
    if (!joins && (arguments.from != NULL || arguments.standby || arguments.no_start)) {
        arguments_reject("--from, --standby and --no-start are for `quorderd join`", NULL);
    }
    if (!joins && (arguments.has_id || arguments.has_cluster || arguments.has_shards ||
                   arguments.identity.members_count > 0)) {
        arguments_reject("--id, --cluster, --member and --shards are for `quorderd init`", NULL);
    }
    if (joins && arguments.config.node.is_temporary) {
        arguments_reject("a temporary node cannot join a cluster", NULL);
    }
    if (arguments.dev) {
        prepare_dev(&arguments);
    }
    if (!config_check(&arguments.config, why) || !config_read_files(&arguments.config, why)) {
        arguments_reject(why, NULL);
    }
    log_set_level(arguments.config.log_level);
    log_find_journal();
    arguments.config.node.trusts_clocks = arguments.dev || !clock_guard_is_wanted("quorderd");
    if (joins) {
        prepare_join(&arguments);
    }
    if (arguments.no_start) {
        (void)printf(
            "%s is the node directory of a new member, which fetches a snapshot when it starts.\n"
            "Start it with its settings, such as --config or --secret-file:\n"
            "  quorderd --data %s ...\n",
            arguments.config.node.directory, arguments.config.node.directory);
        return 0;
    }
    check_security(&arguments.config);
    loop_run(&arguments.config.node);
}
