/*
 * install_steps: installs a state that was fetched from another member (install.h). This module
 * decides the sequence of the steps, and the contents of the new log that replaces the member's old
 * one. The steps do all I/O through struct install_actions, so that they work both on real
 * directories and in the simulator. Thread: the loop's, before the loop runs.
 */
#ifndef CONSENSUS_START_INSTALL_STEPS_H
#define CONSENSUS_START_INSTALL_STEPS_H

#include "log/log.h"

/* The two parts of a node directory that are replaced. A new part is ready when it is complete but
 * has not been moved into place yet. */
enum install_part { INSTALL_STATE, INSTALL_LOG };

/* The values from the member's old log that are needed to create the new one. All are 0 if there is
 * no old log. */
struct old_log {
    uint64_t term, vote;
    /* The index of the old log's last entry. A fetched state that ends before this entry is too
     * old, and is not installed. The index is 0, so that any state is installed, if the log is
     * damaged or if the member already abstains from voting (abstention.h). */
    uint64_t last_index;
    bool damaged; /* If set, the member must abstain from voting from now on. */
};

/* Each action ends the process if it fails, and is durable when it returns. After a crash during
 * replace(), the member has the old part, the new one, or neither. In the last case the new part is
 * still ready, so that the next start can move it into place. */
struct install_actions {
    void *context;
    /* Returns whether this part is ready to be moved to its place. */
    bool (*is_ready)(void *context, enum install_part part);
    /* Returns where the new log starts: the output of consensus_describe_start(). Valid until the
     * installation ends. */
    struct bytes (*start)(void *context);
    /* Calls install_read_old_log(). */
    struct old_log (*old_log)(void *context);
    /* Creates the new log, so that is_ready() returns true for INSTALL_LOG. After a crash, the new
     * log is complete or does not exist. */
    void (*create_log)(void *context, const struct log_base *base);
    /* Replaces the member's part with the one that is ready, if there is one. */
    void (*replace)(void *context, enum install_part part);
    /* Removes everything that is left of the installation, once all parts are in place. */
    void (*finish)(void *context);
    /* Called if the state is too old to be installed. Moves its files back to the directory for
     * incoming files instead of deleting them, because the next state that the member fetches will
     * have most of these files too. */
    void (*put_back)(void *context);
};

/* Installs the parts that are ready, or continues an installation that a crash interrupted. */
void install_run_steps(const struct install_actions *actions);

/* Reads the old log, or only its term and vote if the member abstains or the log is damaged.
 * Returns false if not even the vote can be read. */
bool install_read_old_log(const struct log_options *options, bool abstains, struct old_log *old_out,
                          struct log_failure *failure_out);

/* Returns whether a member whose log is damaged can continue without it. For this, its stored vote
 * must be readable, and there must be another member from which it can fetch a state. */
bool install_can_replace_log(const struct log_disk *disk, uint32_t members_count,
                             const struct log_failure *failure);

#endif
