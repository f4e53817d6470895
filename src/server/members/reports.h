/*
 * reports: exchanges the status of members, so that each member can answer a request for the status
 * of the whole cluster. Every member reports its own status; the leader also reports how it sees
 * the other members.
 *
 * A member sends a message of the kind PARCEL_REPORT (consensus/parcels.h) to each other member
 * every QO_REPORT_MS, and at once when it begins to abstain from voting
 * (consensus/members/abstention.h). If a periodic report is due while the other member is not
 * connected, the report is sent as soon as that member connects. The format:
 *
 *   version:bytes8 disk_free:le64 disk_reserve:le64 fetched:le64 fetching:le64 rate:le64
 *   count:u8 (0 unless the sender is the leader), and for each of `count` members:
 *     id:le32 role:u8 state:u8 lag:le64                  lag UINT64_MAX: unknown
 *   abstains:u8                                          1: the sender votes for no candidate now
 *
 * A later release may append fields. Thread: loop.
 */
#ifndef SERVER_MEMBERS_REPORTS_H
#define SERVER_MEMBERS_REPORTS_H

#include "node.h"
#include "rebuild/rebuild.h"

/* The state of a member, as its leader sees it. Part of the format above. */
enum reports_state {
    REPORTS_UNKNOWN = 0,
    REPORTS_LEADER = 1,
    REPORTS_FOLLOWER = 2,
    REPORTS_CANDIDATE = 3,
    REPORTS_UNREACHABLE = 4,
    REPORTS_NEEDS_REBUILD = 5,
};

/* The status that a member reports of itself. */
struct report {
    int64_t received_us; /* 0 if no report was received. */
    char version[32];
    uint64_t disk_free, disk_reserve;
    /* The progress of a rebuild: the bytes copied so far, the total bytes, and the bytes per
     * second. `fetching` is 0 if no rebuild is in progress. */
    uint64_t fetched, fetching, fetch_rate;
    bool abstains; /* The member votes for no candidate now. */
};

struct reports_view {
    enum consensus_role role;
    enum reports_state state;
    struct wire_known lag;
};

struct reports;
struct reports *reports_open(struct node *node);

void reports_parcel(struct node *node, uint32_t from, struct bytes body);
void reports_tick(struct node *node, int64_t now_us);

/* Returns the id of the leader; 0 if none is known. */
uint32_t reports_leader(struct node *node, const struct consensus_status *status);
/* Returns the last report of the member `id`. If that member is this node, returns its current
 * status. Returns NULL if there is no recent report. */
const struct report *reports_of(struct node *node, uint32_t id);
/* Returns the role, the state (enum reports_state) and the lag of a member. A node knows its own
 * state. The state of another member is the one that the leader sees. If this node does not lead,
 * it takes that state from the leader's last report. */
struct reports_view reports_view(struct node *node, const struct consensus_status *status,
                                 const struct consensus_member_status *member);

#endif
