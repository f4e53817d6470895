/*
 * view: determines the state of the cluster from the answers of several members.
 *
 * Every member answers cluster.status with what it knows. A member that is cut off can have an old
 * view, so the answer with the highest term is used. If several answers have this term, the
 * leader's is preferred, and then an answer from a member that knows a leader.
 *
 * Thread: main. Memory: functions that return json_t return a new reference, except view_newest().
 * The results of view_newest() and view_leader() belong to the answers.
 */
#ifndef CTL_CLUSTER_VIEW_H
#define CTL_CLUSTER_VIEW_H

#include "ctl.h"

/* Sends cluster.status to every configured endpoint, and to every member that is listed in one of
 * the answers. `first` is an answer that the caller already has. Returns all answers, including
 * `first`. */
json_t *view_ask_all(struct ctl *ctl, json_t *first);
/* Returns the answer with the most recent view of the cluster. `answers` must not be empty. */
json_t *view_newest(json_t *answers);
/* Returns the address of the leader in an answer, or NULL. */
const char *view_leader(json_t *answer);

/* Returns the list of members in the newest answer (view_newest()), with values from the other
 * answers. For each member, `applied_index` and `committed_index` are from its own answer, or null
 * if it has not answered. `state` is from the leader's answer. If the leader has not answered,
 * `state` is also from the member's own answer, or "unreachable" if the member has not answered
 * either. `lag` is the number of entries that the leader has committed and the member has not
 * applied, or null if the leader has not answered. */
json_t *view_merge(json_t *answers);

/* Reports whether `answer` is from a leader whose entries wait for a majority, and that commits
 * none of them within QO_COMMIT_STALL_MS. Asks that leader again until this is decided, so it needs
 * no support from the node's release. */
bool view_is_stalled(struct ctl *ctl, json_t *answer);

/* Asks all members, and returns the list of members in the newest answer. */
json_t *view_members(struct ctl *ctl, const struct qo_result *first);

#endif
