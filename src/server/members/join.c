/* See join.h. Thread: main. */
#include "join.h"

#include <errno.h>
#include <quorder.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/assert.h"
#include "consensus/consensus.h"
#include "join_role.h"
#include "process/secret.h"

enum { JOIN_DEADLINE_MS = 30000, FIRST_TRY_MS = 2000, CHECK_MS = 1000 };

/* -- Requests to the cluster ------------------------------------------------------------------- */

/* If a request failed, returns true and fills `why_out` with the address and the reason. */
static bool
describe_failure(const struct qo_result *result, const char *from, char *why_out)
{
    if (qo_result_outcome(result) == QO_OUTCOME_OK) {
        return false;
    }
    const struct qo_failure *failure = qo_result_failure(result);
    bool names_it = strncmp(failure->message, from, strlen(from)) == 0;
    (void)snprintf(why_out, CONSENSUS_TEXT_MAX, "%.200s%s%.250s", names_it ? "" : from,
                   names_it ? "" : ": ", failure->message);
    return true;
}

/* Reads the cluster's id, shards and members into `identity`. A `deadline_ms` of 0 selects the
 * client's default. */
static bool
read_members(struct qo_client *client, const char *from, uint32_t deadline_ms,
             struct consensus_identity *identity, char *why_out)
{
    const struct qo_request request = {.method = QO_METHOD_STATUS, .deadline_ms = deadline_ms};
    struct qo_result *result = qo_call(client, &request);
    bool failed = describe_failure(result, from, why_out);
    if (!failed) {
        const struct qo_status *status = qo_result_status(result);
        (void)snprintf(identity->cluster_id, sizeof identity->cluster_id, "%s", status->cluster_id);
        identity->shards = status->shards;
        for (size_t i = 0; i < status->members_count && i < QO_MEMBERS_MAX; i++) {
            struct consensus_member *member = &identity->members[identity->members_count++];
            member->id = (uint32_t)status->members[i].id;
            (void)snprintf(member->address, sizeof member->address, "%s",
                           status->members[i].address);
        }
    }
    qo_result_free(result);
    return !failed;
}

/* Reads the cluster's members. If a short first attempt fails, prints the reason before it tries
 * again for longer, so that the operator soon notices a wrong address. */
static bool
find_cluster(struct qo_client *client, const char *from, struct consensus_identity *identity,
             char *why_out)
{
    if (read_members(client, from, FIRST_TRY_MS, identity, why_out)) {
        return true;
    }
    (void)fprintf(stderr, "quorderd: %s Trying again for %d seconds.\n", why_out,
                  JOIN_DEADLINE_MS / 1000);
    return read_members(client, from, 0, identity, why_out);
}

static uint64_t
parse_origin(const char *hex)
{
    uint8_t bytes[8] = {0};
    for (size_t i = 0; i < sizeof bytes && strlen(hex) == 2 * sizeof bytes; i++) {
        const char pair[] = {hex[2 * i], hex[2 * i + 1], '\0'};
        bytes[i] = (uint8_t)strtoul(pair, NULL, 16);
    }
    return get_le64(bytes);
}

/* Asks the leader to add this member, and stores the answer in `identity`. */
static bool
request_join(struct qo_client *client, const struct join_options *options,
             struct consensus_identity *identity, char *why_out)
{
    char proof[SECRET_PROOF_BYTES];
    struct qo_request *request = qo_request_new("member.join", QO_EFFECT_WRITE);
    secret_prove_join(options->secret, bytes_text(options->address), proof);
    (void)qo_request_set_text(request, "address", options->address);
    if (proof[0] != '\0') {
        (void)qo_request_set_text(request, "proof", proof);
    }
    if (options->cluster_id != NULL) {
        (void)qo_request_set_text(request, "cluster_id", options->cluster_id);
    }
    struct qo_result *result = qo_call(client, request);
    bool failed = describe_failure(result, options->from, why_out);
    if (!failed) {
        struct qo_value id = {0}, index = {0}, birth = {.text = ""};
        (void)qo_result_value(result, "id", &id);
        (void)qo_result_value(result, "index", &index);
        (void)qo_result_value(result, "birth", &birth);
        identity->node_id = (uint32_t)id.integer;
        identity->joined_index = (uint64_t)index.integer;
        identity->joined_origin = parse_origin(birth.text);
    }
    qo_result_free(result);
    qo_request_free(request);
    return !failed;
}

/* -- Joining ----------------------------------------------------------------------------------- */

static bool
write_voter(const char *directory)
{
    return join_role_write(directory, JOIN_ROLE_VOTER);
}

static bool
write_standby(const char *directory)
{
    return join_role_write(directory, JOIN_ROLE_STANDBY);
}

/* Removes the new member from the cluster, because its node directory could not be created. If the
 * removal fails, the next node that joins at this address replaces the member. */
static void
remove_new_member(struct qo_client *client, uint32_t id)
{
    struct qo_request *request = qo_request_new("member.change", QO_EFFECT_WRITE);
    (void)qo_request_set_text(request, "action", "remove");
    (void)qo_request_set_integer(request, "id", id);
    qo_result_free(qo_call(client, request));
    qo_request_free(request);
}

/* Adds this member to the list of members. If an earlier attempt to join has left a member at the
 * same address, the new member replaces the old one in the list. */
static void
add_own_member(struct consensus_identity *identity, const char *address)
{
    uint32_t at = 0;
    QO_PRE(identity->node_id != 0);
    while (at < identity->members_count && strcmp(identity->members[at].address, address) != 0) {
        at++;
    }
    QO_ASSERT(at < QO_MEMBERS_MAX); /* The leader has checked that there is room. */
    identity->members_count += at == identity->members_count ? 1 : 0;
    identity->members[at].id = identity->node_id;
    (void)snprintf(identity->members[at].address, sizeof identity->members[at].address, "%s",
                   address);
}

bool
join_finds_cluster(const char *from, const char *cluster_id, char *other_out)
{
    struct consensus_identity found = {0};
    char why[CONSENSUS_TEXT_MAX];
    const struct qo_options options = {
        .endpoints = from, .name = "quorderd join", .deadline_ms = CHECK_MS};
    struct qo_client *client = qo_client_open(&options);
    bool other = client != NULL && read_members(client, from, 0, &found, why) &&
                 strcmp(found.cluster_id, cluster_id) != 0;
    (void)snprintf(other_out, sizeof found.cluster_id, "%s", found.cluster_id);
    qo_client_close(client);
    return !other;
}

bool
join_cluster(const struct join_options *options, char *why_out)
{
    struct consensus_identity identity = {0};
    const struct qo_options client_options = {
        .endpoints = options->from, .name = "quorderd join", .deadline_ms = JOIN_DEADLINE_MS};
    if (!consensus_directory_is_free(options->directory)) {
        (void)snprintf(why_out, CONSENSUS_TEXT_MAX,
                       "%.300s is not empty: a new member needs a new or empty directory",
                       options->directory);
        return false;
    }
    struct qo_client *client = qo_client_open(&client_options);
    if (client == NULL) {
        (void)snprintf(why_out, CONSENSUS_TEXT_MAX, "--from: %.200s: %s", options->from,
                       errno == EINVAL ? "not host:port" : strerror(errno));
        return false;
    }
    bool joined = find_cluster(client, options->from, &identity, why_out) &&
                  request_join(client, options, &identity, why_out);
    if (joined) {
        add_own_member(&identity, options->address);
        joined = consensus_init_with_role(options->directory, &identity,
                                          options->standby ? write_standby : write_voter, why_out);
        if (!joined) {
            remove_new_member(client, identity.node_id);
        }
    }
    qo_client_close(client);
    return joined;
}
