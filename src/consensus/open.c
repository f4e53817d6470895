/* See consensus/consensus.h: opens a node's directory and connects the node to the real disk,
 * network and clock. Thread: the loop's, before the loop runs. */
#include <errno.h>
#include <string.h>

#include "common/assert.h"
#include "common/log.h"
#include "consensus/recovery.h"
#include "files/path.h"
#include "files/trees.h"
#include "links/incarnations.h"
#include "links/links.h"
#include "log/log_disk.h"
#include "members/address_book.h"
#include "members/verdict.h"
#include "start/discarded_state.h"
#include "start/formers.h"
#include "start/install.h"
#include "start/install_steps.h"
#include "start/node_directory.h"
#include "state.h"

/* Returns the number of members that decides whether a damaged log is replaced. The identity has
 * only the members from when the directory was created, so the address book is preferred. But a
 * first member with one partner keeps its log and store: the partner may be a non-voter without
 * the latest writes, and the two could not end the abstention anyway (decision 0016). */
static uint32_t
count_members(const struct consensus_environment *environment)
{
    struct transport_member known[QO_MEMBERS_MAX];
    uint32_t count = address_book_read(environment->directory, known);
    return count == 0 || count == 2 ? environment->identity.members_count : count;
}

/* Opens the log. Returns NULL if it is damaged but the member can recover by fetching the state of
 * another member. Ends the process on other failures. */
static struct io *
open_io(struct consensus_environment *environment, const struct consensus_options *options)
{
    char path[QO_PATH_MAX];
    path_in(options->directory, "log", path);
    struct log_disk_real *disk = log_disk_open(path, options->loop);
    struct log_failure failure;
    if (disk == NULL) {
        qo_fatal(fatal_of_path(errno), "cannot open the log in %s: %s", path, strerror(errno));
    }
    environment->appends = log_disk_appends(disk);
    struct io_options io_options = {
        .log = {.disk = log_disk_table(disk), .keep_bytes = options->log_bytes_max},
        .salt = environment->identity.incarnation,
        .transport = environment->transport,
        .host = environment->host,
    };
    struct io *io = io_open(&io_options, &failure);
    if (io == NULL &&
        !install_can_replace_log(log_disk_table(disk), count_members(environment), &failure)) {
        qo_fatal(failure.reason, "%s: %s", path, failure.text);
    }
    if (io == NULL) {
        log_line(
            LOG_ERROR, "log_damaged",
            "text=\"%.*s. This member fetches a snapshot from another member; check the disk\"",
            (int)failure.fault_size, failure.text);
        abstention_record(environment->directory);
    }
    return io;
}

struct consensus *
consensus_open(const struct consensus_options *given)
{
    consensus_prepare_process();
    struct below {
        struct transport transport;
        struct incarnations incarnations;
    } *below = mem_zalloc(sizeof *below); /* Used until the process ends. */
    struct consensus_options options = *given;
    QO_PRE(options.directory != NULL && options.loop != NULL);
    struct consensus_environment environment = {
        .transport = &below->transport,
        .host = host_uv_open(options.loop),
        .incarnations = &below->incarnations,
        .directory = below->incarnations.directory,
        .rules = &shim_rules_all,
    };
    consensus_set_defaults(&options);
    node_directory_open(options.directory, &environment.identity);
    recovery_check_directory(options.directory);
    roster_check_directory(options.directory);
    install_fetched_state(options.directory, &environment.identity);
    verdict_check_directory(options.directory);
    incarnations_open(&below->incarnations, options.directory);
    const struct links_options links_options = {
        .loop = options.loop,
        .id = environment.identity.node_id,
        .cluster_id = environment.identity.cluster_id,
        .origin = consensus_origin(&environment.identity),
        .formers = formers_read(options.directory),
        .incarnation = environment.identity.incarnation,
        .incarnations = &below->incarnations,
        .secret = options.secret,
        .has_old_secret = options.has_old_secret,
        .old_secret = options.old_secret,
        .tls = options.tls,
        .tls_required = options.tls_required,
        .waits_for_port = options.waits_for_port,
        .peer_timeout_ms = 2 * options.election_ms,
    };
    environment.links = links_open(&links_options);
    below->transport = links_transport(environment.links);
    bool has_log =
        (environment.identity.joined_index == 0 || tree_exists(options.directory, "log")) &&
        !discarded_state_exists(options.directory);
    environment.io = has_log ? open_io(&environment, &options) : NULL;
    struct consensus *consensus = consensus_build(&options, &environment);
    consensus->shim.abstains = abstention_is_recorded(options.directory);
    return consensus;
}
