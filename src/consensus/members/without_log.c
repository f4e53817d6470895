/*
 * Runs a member that has no log, because it has just joined or its log is damaged (state.h). The
 * member connects to the others and waits until it has fetched the state of one of them
 * (src/rebuild/). Then it restarts, installs that state with a new log, and takes part in Raft.
 * Thread: the loop.
 */
#include <string.h>

#include "address_book.h"
#include "common/assert.h"
#include "common/log.h"
#include "state.h"

static void
tick_without_log(void *owner)
{
    struct consensus *consensus = owner;
    const struct consensus_client *client = &consensus->client;
    const struct host *host = consensus->environment.host;
    levels_tick(&consensus->levels, host->now_ms(host->context));
    client->behind(client->context, consensus->environment.identity.joined_index + 1);
    roster_handle_removal(consensus);
}

void
without_log_start(struct consensus *consensus)
{
    const struct transport *transport = consensus->environment.transport;
    const struct host *host = consensus->environment.host;
    const struct roster *roster = &consensus->roster;
    QO_PRE(consensus->without_log && !consensus->started);
    for (uint32_t i = 0; i < roster->count; i++) {
        levels_add(&consensus->levels, roster->list[i].id);
    }
    transport->members(transport->context, roster->list, roster->count);
    host->tick(host->context, QO_TICK_MS, tick_without_log, consensus);
    log_line(LOG_INFO, "waits_for_state", "member=%u", consensus->environment.identity.node_id);
}

/* Makes the list of members. A member that has lost its log reads the list from its address book
 * (address_book.h). A new member has no address book yet, and uses the list in its file
 * `identity`. */
void
without_log_build(struct consensus *consensus)
{
    const struct consensus_identity *identity = &consensus->environment.identity;
    const char *directory = consensus->environment.directory;
    struct roster *roster = &consensus->roster;
    roster->member = true;
    roster->count = directory == NULL ? 0 : address_book_read(directory, roster->list);
    if (roster->count > 0) {
        return;
    }
    for (uint32_t i = 0; i < identity->members_count; i++) {
        struct transport_member *member = &roster->list[roster->count++];
        member->id = identity->members[i].id;
        memcpy(member->address, identity->members[i].address, sizeof member->address);
    }
    QO_POST(roster->count > 0);
}

void
without_log_status(const struct consensus *consensus, struct consensus_status *status_out)
{
    const struct roster *roster = &consensus->roster;
    *status_out = (struct consensus_status){.state = CONSENSUS_FOLLOWER, .needs_rebuild = true};
    status_out->members_count = roster->count;
    for (uint32_t i = 0; i < roster->count; i++) {
        struct consensus_member_status *member = &status_out->members[i];
        member->id = roster->list[i].id;
        member->role = CONSENSUS_SPARE;
        memcpy(member->address, roster->list[i].address, sizeof member->address);
    }
}
