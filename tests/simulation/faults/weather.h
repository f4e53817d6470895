/*
 * weather: the random faults of a run, which is the simulation of one seed. The seed determines a
 * climate: the size and speed of the cluster, and the kinds and frequency of faults. Faults happen
 * one after the other until weather_mend().
 *
 *   network   The network is cut in one direction, around one member, or between two groups.
 *             Messages are lost, duplicated, delayed and reordered, also across restarts. Links
 *             break, which loses parcels (messages that are delivered in order, see
 *             links/transport.h). A deposed leader receives old answers late.
 *   members   A random member, the leader or all members crash, sometimes in the middle of storing
 *             a vote, creating a checkpoint, or a slow write. Members are notified, sometimes
 *             wrongly, that another member's process has ended. Leadership is transferred, members
 *             pause, clocks drift, and wall clocks jump.
 *   disks     Disks are slow or full, or a write fails. A crash loses everything that was not
 *             durable. While a member is down, a bit may flip in its log, but only a minority of
 *             the voters is ever affected. The member must then reject its log, unless the flip has
 *             no effect. No bit flips in the last write if the damage would look like a torn write
 *             (disk.h).
 *   load      Queues and logs are small, and up to sixty entries are pending. Requests are lost, or
 *             a second copy arrives up to 15 s late.
 *   rebuilds  When a member fetches the state of another one, either of them can crash at any step.
 *
 * Thread: the simulator has only one.
 */
#ifndef SIMULATION_WEATHER_H
#define SIMULATION_WEATHER_H

#include <stdbool.h>
#include <stdint.h>

#include "faults/scenes.h"
#include "member.h"

struct climate {
    struct members_options members; /* run.c sets `old`, `real_nodes` and `rules`. */
    int64_t changes_us; /* The longest time between two membership changes, or 0 for no changes. */
    unsigned clients_count;
    int64_t think_us;  /* The longest pause between two requests of a client. */
    int64_t faults_us; /* How long the phase with faults lasts. */
    int64_t gap_us;    /* The longest time between two faults. */
    int64_t delay_us;  /* The longest delay of a message without faults. */
    int64_t sync_us;   /* The longest duration of a disk operation. */
    uint32_t kinds;    /* A bit mask of the kinds of faults that can happen. */
    /* Two probabilities: that a member crashes at a point where a crash is simulated, and that a
     * write to the store starts a flush. */
    uint32_t deaths_permille, flush_permille;
    bool clocks_jump;
    enum scene scene; /* The scripted fault at the end of the run (scenes.h). */
};

/* Chooses a random climate. Call it after events_start(). If `members_count` is 0, the number of
 * members is random too. */
struct climate weather_draw(unsigned members_count);

/* Adds membership changes to a climate, and up to two members that wait to be added to the
 * cluster. */
void weather_draw_changes(struct climate *climate);

/* Starts the members and the faults. Members that crash are restarted. Call it after
 * members_create(). */
void weather_start(const struct climate *climate);

/* Ends all faults and repairs everything. In some clusters of three or five members, one stays
 * down permanently. */
void weather_mend(void);

/* Returns whether all members are up, except for those that stay down. */
bool weather_all_up(void);
/* Keeps a member down permanently. Returns false if another one is kept down already. */
bool weather_leave_down(unsigned id);
/* Returns whether the member is kept down, was removed, or has lost its log. */
bool weather_stays_down(unsigned id);

#endif
