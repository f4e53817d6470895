/*
 * The roster is the list of members to which this node connects, and with which it compares clocks,
 * digests and levels (state.h). libraft does not report changes of its configuration, so the roster
 * checks for them after every tick, message and completed I/O request.
 *
 * A member that is removed receives no more entries, not even the one that removes it, and would
 * ask for votes forever. So the others close their links to it, and when it connects again, they
 * notify it that it was removed (links/links.h). Thread: the loop.
 */
#include <stdio.h>
#include <string.h>

#include "address_book.h"
#include "common/assert.h"
#include "common/log.h"
#include "common/thread.h"
#include "files/checked.h"
#include "files/trees.h"
#include "links/incarnations.h"
#include "links/links.h"
#include "raft/configuration.h"
#include "state.h"

/* -- The list ---------------------------------------------------------------------------------- */

/* Adds a member. If it is in the list already, its address is not changed. */
static void
add_to_list(struct roster *roster, uint32_t id, const char *address)
{
    uint32_t at = 0;
    QO_PRE(id != 0);
    while (at < roster->count && roster->list[at].id != id) {
        at++;
    }
    if (at == roster->count && at < QO_MEMBERS_MAX) {
        roster->list[at].id = id;
        (void)snprintf(roster->list[at].address, sizeof roster->list[at].address, "%s", address);
        roster->count++;
    }
}

static void
add_configuration(struct roster *roster, const struct raft_configuration *configuration)
{
    for (unsigned i = 0; i < configuration->n; i++) {
        add_to_list(roster, (uint32_t)configuration->servers[i].id,
                    configuration->servers[i].address);
    }
}

void
roster_update_address(const struct roster *roster, uint32_t id, char address[QO_ADDRESS_MAX + 1])
{
    const struct member_list *newer = &roster->addresses;
    for (uint32_t i = 0; i < roster->moved_count; i++) {
        if (roster->moved[i].id == id) {
            memcpy(address, roster->moved[i].address, sizeof roster->moved[i].address);
        }
    }
    for (uint32_t i = 0; i < newer->count && newer->at != 0; i++) {
        if (newer->list[i].id == id) {
            memcpy(address, newer->list[i].address, sizeof newer->list[i].address);
        }
    }
}

/* Combines up to three configurations:
 * - the committed configuration that another member has reported, if this node does not have it yet
 * - the newest configuration in this node's log
 * - the newest one that this node knows to be committed. A leader that is removing itself appears
 *   only in this one, but still leads until its removal is committed. */
static void
rebuild_list(struct consensus *consensus)
{
    struct roster *roster = &consensus->roster;
    const struct member_list *reported = &roster->reported;
    const struct raft_configuration *committed = &consensus->shim.committed;
    roster->count = 0;
    for (uint32_t i = 0; i < reported->count && reported->at > roster->committed_at; i++) {
        add_to_list(roster, reported->list[i].id, reported->list[i].address);
    }
    add_configuration(roster, &consensus->raft.configuration);
    add_configuration(roster, committed);
    for (uint32_t i = 0; i < roster->count; i++) {
        roster_update_address(roster, roster->list[i].id, roster->list[i].address);
    }
    for (unsigned i = 0; i < committed->n; i++) {
        uint32_t id = (uint32_t)committed->servers[i].id;
        roster->last_id = id > roster->last_id ? id : roster->last_id;
    }
    QO_POST(roster->count <= QO_MEMBERS_MAX);
}

static void
update_comparisons(struct consensus *consensus)
{
    const struct raft_configuration *newest = &consensus->raft.configuration;
    for (uint32_t i = consensus->clocks.members_count; i > 0; i--) {
        uint32_t id = consensus->clocks.members[i - 1].id;
        if (configuration_find(newest, id) == NULL) {
            clocks_remove(&consensus->clocks, id);
            digests_remove(&consensus->digests, id);
            levels_remove(&consensus->levels, id);
        }
    }
    for (unsigned i = 0; i < newest->n; i++) {
        uint32_t id = (uint32_t)newest->servers[i].id;
        bool votes = newest->servers[i].role == RAFT_VOTER;
        clocks_add(&consensus->clocks, id, votes);
        digests_add(&consensus->digests, id, votes);
        levels_add(&consensus->levels, id);
    }
}

static void
update_links(struct consensus *consensus)
{
    const struct consensus_environment *environment = &consensus->environment;
    const struct transport *transport = environment->transport;
    const struct roster *roster = &consensus->roster;
    transport->members(transport->context, roster->list, roster->count);
    if (environment->directory != NULL) {
        address_book_write(environment->directory, roster->list, roster->count);
    }
    if (environment->links != NULL) {
        links_removed(environment->links, roster->last_id);
    }
    if (environment->incarnations != NULL) {
        incarnations_keep(environment->incarnations, roster->list, roster->count);
    }
}

/* -- Removal of this node ---------------------------------------------------------------------- */

static const uint32_t removed_magic = 0x314d5251; /* "QRM1" */

static _Noreturn void
end_removed_node(void)
{
    qo_fatal(FATAL_REMOVED, "this node was removed from its cluster, and its id is never used "
                            "again. Delete its directory; the host may join as a new member");
}

static _Noreturn void
end_replaced_node(uint32_t survivor)
{
    qo_fatal(FATAL_REMOVED,
             "`quorderd recover` on member %u has replaced this node's cluster. Nothing was "
             "deleted, and this directory may have writes that the new cluster does not have. "
             "Move it away, and let the host join as a new member "
             "(docs/operate/runbooks/no-majority.md)",
             survivor);
}

void
roster_check_directory(const char *directory)
{
    uint8_t file[CHECKED_BYTES_MAX];
    struct bytes survivor;
    if (checked_read(directory, REMOVED_FILE, removed_magic, file, &survivor) &&
        survivor.size == 4) {
        end_replaced_node(get_le32(survivor.data));
    }
    if (tree_exists(directory, REMOVED_FILE)) {
        end_removed_node();
    }
}

void
roster_recovered(void *context, uint32_t by)
{
    const struct consensus *consensus = context;
    uint8_t survivor[4];
    put_le32(survivor, by);
    checked_keep(consensus->environment.directory, REMOVED_FILE, removed_magic,
                 bytes_make(survivor, sizeof survivor));
    end_replaced_node(by);
}

/* Called when member `by` reports that this node was removed. Ignores the report if this node has
 * never been a member, because then it is still waiting to be added. */
void
roster_removed(void *context, uint32_t by)
{
    struct consensus *consensus = context;
    struct roster *roster = &consensus->roster;
    QO_PRE(by != 0);
    if (roster->member && roster->removed_by == 0) {
        log_line(LOG_INFO, "removed", "by=%u", by);
        roster->removed_by = by;
    }
}

/* A leader that has removed itself gets no report from another member. It detects its removal in
 * the committed configuration. */
static void
check_own_membership(struct consensus *consensus)
{
    bool member = configuration_find(&consensus->shim.committed, consensus->raft.id) != NULL;
    if (!member) {
        roster_removed(consensus, (uint32_t)consensus->raft.id);
    }
    consensus->roster.member = member || consensus->roster.member;
}

void
roster_handle_removal(struct consensus *consensus)
{
    const struct consensus_client *client = &consensus->client;
    struct roster *roster = &consensus->roster;
    if (roster->removed_by == 0 || roster->removal_handled) {
        return;
    }
    roster->removal_handled = true;
    if (consensus->environment.directory != NULL) {
        checked_keep(consensus->environment.directory, REMOVED_FILE, removed_magic, BYTES_NONE);
    }
    if (client->removed == NULL) {
        end_removed_node();
    }
    client->removed(client->context, roster->removed_by);
}

/* -- Addresses of members that have moved --------------------------------------------------------
 *
 * When a member moves, its new address is in a log entry, and takes effect when the entry is
 * executed. A member that is behind does not know the address yet and rejects the moved member,
 * although it may need that member's entries to catch up. So until it has executed that entry, the
 * member that is behind takes the address from its own address book (address_book.h), or from a
 * member that has executed more entries. */

static uint64_t
executed_index(const struct consensus *consensus)
{
    return consensus->client.applied(consensus->client.context);
}

static bool
is_any_address_new(const struct member_list *addresses, const struct roster *roster)
{
    for (uint32_t i = 0; i < addresses->count; i++) {
        for (uint32_t j = 0; j < roster->count; j++) {
            if (roster->list[j].id == addresses->list[i].id &&
                strcmp(roster->list[j].address, addresses->list[i].address) != 0) {
                return true;
            }
        }
    }
    return false;
}

void
roster_set_addresses(struct consensus *consensus, const struct member_list *addresses)
{
    struct roster *roster = &consensus->roster;
    if (addresses->at > executed_index(consensus) && addresses->at >= roster->addresses.at &&
        is_any_address_new(addresses, roster)) {
        roster->addresses = *addresses;
        roster->newest_at = 0; /* roster_settle() makes a new list. */
    }
}

void
roster_start(struct consensus *consensus, uint64_t last_index)
{
    struct member_list *addresses = &consensus->roster.addresses;
    news_start(consensus);
    if (consensus->environment.directory != NULL && last_index > executed_index(consensus)) {
        addresses->at = last_index;
        addresses->count = address_book_read(consensus->environment.directory, addresses->list);
    }
}

/* Drops the addresses that came from the address book or from another member, once this node has
 * executed the log far enough to know them itself. */
static void
drop_old_addresses(struct consensus *consensus)
{
    struct roster *roster = &consensus->roster;
    if (roster->addresses.at != 0 && roster->addresses.at <= executed_index(consensus)) {
        roster->addresses.at = 0;
        roster->newest_at = 0;
    }
}

/* -- From the replicated state ----------------------------------------------------------------- */

void
consensus_set_members(struct consensus *consensus, uint32_t last_id,
                      const struct consensus_member *moved, uint32_t count)
{
    struct roster *roster = &consensus->roster;
    QO_PRE(thread_is(THREAD_LOOP) && count <= QO_MEMBERS_MAX);
    roster->last_id = last_id > roster->last_id ? last_id : roster->last_id;
    roster->moved_count = count;
    memcpy(roster->moved, moved, count * sizeof *moved);
    roster->newest_at = 0;
}

uint32_t
consensus_last_id(const struct consensus *consensus)
{
    return consensus->roster.last_id;
}

bool
consensus_address_valid(const char *address)
{
    return links_address_valid(address);
}

/* -- After every event ------------------------------------------------------------------------- */

void
roster_settle(struct consensus *consensus)
{
    const struct raft *raft = &consensus->raft;
    struct roster *roster = &consensus->roster;
    raft_index newest_at = raft->configuration_uncommitted_index != 0
                               ? raft->configuration_uncommitted_index
                               : raft->configuration_index;
    drop_old_addresses(consensus);
    if (newest_at != roster->newest_at || consensus->shim.committed_at != roster->committed_at ||
        roster->reported.at != roster->reported_at) {
        roster->reported_at = roster->reported.at;
        roster->newest_at = newest_at;
        roster->committed_at = consensus->shim.committed_at;
        rebuild_list(consensus);
        update_comparisons(consensus);
        update_links(consensus);
        check_own_membership(consensus);
    }
}
