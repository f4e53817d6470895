/*
 * See consensus/consensus.h, "Changing members". libraft makes the change; this file makes sure
 * that it is safe. The outcome is read from the committed configuration, because libraft calls back
 * when any configuration is committed, even if it does not contain the change. Thread: the loop.
 */
#include <string.h>

#include "common/assert.h"
#include "common/log.h"
#include "common/thread.h"
#include "links/links.h"
#include "raft/configuration.h"
#include "raft/peek.h"
#include "state.h"

enum { CHANGE_REMOVE = -1 };

/* -- The outcome ------------------------------------------------------------------------------- */

static void
change_finished(struct raft_change *request, int status)
{
    struct change *change = request->data;
    QO_PRE(change->callback != NULL && !change->finished);
    /* libraft may be in the middle of an event here, so changes_settle() runs the callback. */
    change->finished = true;
    change->status = status;
}

/* Returns whether the committed configuration contains the change. */
static bool
is_committed(const struct consensus *consensus)
{
    const struct change *change = &consensus->change;
    const struct raft_server *server = configuration_find(&consensus->shim.committed, change->id);
    return change->role == CHANGE_REMOVE ? server == NULL
                                         : server != NULL && server->role == change->role;
}

void
changes_settle(struct consensus *consensus)
{
    struct change change = consensus->change;
    if (change.callback == NULL || !change.finished) {
        return;
    }
    enum qo_error status = is_committed(consensus)              ? QO_OK
                           : change.status == RAFT_NOCONNECTION ? QO_UNAVAILABLE
                                                                : QO_NOT_LEADER;
    log_line(status == QO_OK ? LOG_INFO : LOG_WARN, "member_change", "member=%u outcome=%s",
             change.id, error_code(status));
    consensus->change.callback = NULL; /* The callback may request the next change. */
    change.callback(change.context, status);
}

/* -- Requests ---------------------------------------------------------------------------------- */

/* Returns why this node cannot change the members now, or QO_OK. */
static enum qo_error
change_refusal(const struct consensus *consensus)
{
    const struct raft *raft = &consensus->raft;
    if (!consensus->started || raft->state != RAFT_LEADER) {
        return QO_NOT_LEADER;
    }
    if (!shim_may_change(&consensus->shim) || raft->transfer != NULL) {
        return QO_UNAVAILABLE;
    }
    bool is_changing =
        consensus->change.callback != NULL || raft->configuration_uncommitted_index != 0;
    return is_changing ? QO_OVERLOADED : QO_OK;
}

/* Records the change and returns the request for libraft. leave_change() must follow. */
static struct raft_change *
enter_change(struct consensus *consensus, uint32_t id, int role, consensus_change_cb callback,
             void *context)
{
    struct change *change = &consensus->change;
    QO_PRE(thread_is(THREAD_LOOP) && callback != NULL && id != 0);
    QO_PRE(change->callback == NULL); /* One change at a time. */
    *change = (struct change){.callback = callback, .context = context, .id = id, .role = role};
    change->request.data = change;
    shim_enter(&consensus->shim);
    return &change->request;
}

/* Handles the result of libraft's function, `status`. No error is expected, because the callers
 * have checked everything that libraft checks. */
static enum qo_error
leave_change(struct consensus *consensus, int status)
{
    shim_leave(&consensus->shim);
    if (status != 0) {
        log_line(LOG_ERROR, "member_change_refused", "member=%u error=\"%s\"", consensus->change.id,
                 raft_strerror(status));
        consensus->change.callback = NULL;
        return QO_UNAVAILABLE;
    }
    return QO_OK;
}

/*
 * Returns whether enough voters remain if `server` loses its vote. `gets_entry` is true if `server`
 * will have the entry of that change in its log. It is false if the leader removes another member,
 * which never gets the entry. In that case one remaining voter is enough. Otherwise two voters must
 * remain. With only one, a crash could leave the entry only in the log of the member that loses its
 * vote. That member would not vote for the other voter, whose log is shorter, and libraft would not
 * let it start an election itself (shim_members.c). So there would never be a leader again.
 */
static bool
can_do_without(const struct raft *raft, const struct raft_server *server, bool gets_entry)
{
    unsigned others = configuration_voters(&raft->configuration) - 1;
    return server->role != RAFT_VOTER || others > (gets_entry ? 1 : 0);
}

/* Returns whether the id is not higher than all earlier ids, or a member already has the address.
 * Ids only increase, so that members can tell a removed member from a new one by its id. */
static bool
is_member_taken(const struct consensus *consensus, uint32_t id, const char *address)
{
    const struct raft_configuration *configuration = &consensus->raft.configuration;
    bool taken = id <= consensus->roster.last_id;
    for (unsigned i = 0; i < configuration->n; i++) {
        const struct raft_server *server = &configuration->servers[i];
        taken = taken || strcmp(server->address, address) == 0;
    }
    return taken;
}

enum qo_error
consensus_add(struct consensus *consensus, uint32_t id, const char *address,
              consensus_change_cb callback, void *context)
{
    struct raft *raft = &consensus->raft;
    QO_PRE(id != 0 && links_address_valid(address));
    enum qo_error error = change_refusal(consensus);
    if (error != QO_OK) {
        return error;
    }
    if (is_member_taken(consensus, id, address)) {
        return QO_ALREADY_EXISTS;
    }
    if (raft->configuration.n >= QO_MEMBERS_MAX) {
        return QO_BAD_REQUEST;
    }
    struct raft_change *request = enter_change(consensus, id, RAFT_SPARE, callback, context);
    return leave_change(consensus, raft_add(raft, request, id, address, change_finished));
}

static const int raft_roles[] = {
    [CONSENSUS_VOTER] = RAFT_VOTER,
    [CONSENSUS_STANDBY] = RAFT_STANDBY,
    [CONSENSUS_SPARE] = RAFT_SPARE,
};

enum qo_error
consensus_assign(struct consensus *consensus, uint32_t id, enum consensus_role role,
                 consensus_change_cb callback, void *context)
{
    struct raft *raft = &consensus->raft;
    const struct raft_server *server = configuration_find(&raft->configuration, id);
    enum qo_error error = change_refusal(consensus);
    if (error != QO_OK) {
        return error;
    }
    if (server == NULL || server->role == raft_roles[role]) {
        return server == NULL ? QO_NOT_FOUND : QO_ALREADY_EXISTS;
    }
    /* A spare gets no entries, not even the one that makes it a spare. So a voter that became a
     * spare would keep voting. */
    if (!can_do_without(raft, server, true) ||
        (server->role == RAFT_VOTER && role == CONSENSUS_SPARE)) {
        return QO_BAD_REQUEST;
    }
    struct raft_change *request = enter_change(consensus, id, raft_roles[role], callback, context);
    return leave_change(consensus,
                        raft_assign(raft, request, id, raft_roles[role], change_finished));
}

enum qo_error
consensus_remove(struct consensus *consensus, uint32_t id, consensus_change_cb callback,
                 void *context)
{
    struct raft *raft = &consensus->raft;
    const struct raft_server *server = configuration_find(&raft->configuration, id);
    enum qo_error error = change_refusal(consensus);
    if (error != QO_OK) {
        return error;
    }
    if (server == NULL || !can_do_without(raft, server, id == raft->id)) {
        return server == NULL ? QO_NOT_FOUND : QO_BAD_REQUEST;
    }
    struct raft_change *request = enter_change(consensus, id, CHANGE_REMOVE, callback, context);
    return leave_change(consensus, raft_remove(raft, request, id, change_finished));
}

void
consensus_end_promotion(struct consensus *consensus)
{
    struct raft_change *request = peek_end_promotion(&consensus->raft);
    if (request != NULL) {
        change_finished(request, RAFT_NOCONNECTION);
    }
}
