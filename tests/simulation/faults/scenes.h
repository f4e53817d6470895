/*
 * scenes: scripted faults. Some runs (simulations of one seed) end with a scene, after all random
 * faults are repaired. A scene creates a situation that random faults almost never create, and has
 * a check of its own.
 *
 *   stream    Writes arrive without pause, over links so slow that a write is always pending. Each
 *             write is answered within a few round trips.
 *   backlog   A member is cut off until it misses more entries than fit in one message. Then it
 *             must receive them in messages of limited size, which network.c checks.
 *   hang      A disk stops completing operations. Its member must notice that and exit within
 *             QO_APPEND_STALL_MS_MAX.
 *   terms     The leader of three voters is cut off with entries that the two followers do not
 *             have. The elections of the followers fail until they are several terms ahead. Then
 *             one follower stays down, and the other one restarts and must elect a leader together
 *             with the old leader.
 *   unheard   A follower receives everything, but its answers are lost. Meanwhile the leader
 *             removes old entries from its log, including the one after the last entry that the
 *             follower has acknowledged. Then the follower misses a few entries. In the end it must
 *             have all entries, like the other members.
 *   restarts  There are three voters. One follower is cut off from the leader. The other follower
 *             crashes and restarts immediately, several times. It must not vote against the leader,
 *             which elections.h checks.
 *   turns     Only one of five voters receives the leader's last entries, and it takes a long time
 *             to write them. Another member becomes leader and can reach only that voter. Then the
 *             first leader is elected again and sends the same entries. The voter must
 *             acknowledge only entries that are on its disk, which acks.h checks.
 *   deposed   A leader is cut off with the maximum number of uncommitted entries, and the other
 *             members continue with a new leader. After the old leader is reconnected, it must have
 *             the new entries within a few heartbeats.
 *
 * Thread: the simulator has only one.
 */
#ifndef SIMULATION_SCENES_H
#define SIMULATION_SCENES_H

enum scene {
    SCENE_NONE,
    SCENE_STREAM,
    SCENE_BACKLOG,
    SCENE_HANG,
    SCENE_UNHEARD,
    SCENE_RESTARTS,
    SCENE_TERMS,
    SCENE_TURNS,
    SCENE_DEPOSED
};

/* Plays the scene if it is hang, terms, unheard or turns, which run while clients send requests.
 * Returns at the end of the scene. */
void scenes_play_busy(enum scene scene);

/* Plays the scene if it is stream, backlog, restarts or deposed, which run after the clients have
 * stopped. */
void scenes_play_quiet(enum scene scene);

#endif
