/* Installs the state that a simulated member has fetched from another one. See member_install.h.
 * Thread: the simulator has only one. */
#include "member_install.h"

#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "ground.h"
#include "media/disk.h"
#include "media/media.h"
#include "member.h"
#include "run.h"
#include "start/fetched_state.h"
#include "start/install.h"
#include "start/install_steps.h"
#include "store/files.h"
#include "story.h"

/* A fetched state waits in the member's directory `reborn` until the next start installs it. This
 * struct simulates the contents of that directory, except for the files of the store, which are in
 * media_files.c. */
struct member_install {
    unsigned id;
    struct buf start;
    bool has_log;
    /* A separate simulated disk that holds the new log until it replaces the old one. It is valid
     * while the log is being created, and while `has_log` is set. */
    struct disk log;
};

static struct member_install installs[MEMBERS_MAX + 1];

static struct member_install *
install_of(const char *directory)
{
    unsigned id = (unsigned)(directory[0] - '0');
    installs[id].id = id;
    return &installs[id];
}

static void
path_of(const struct member_install *of, const char *name, char path_out[QO_PATH_MAX + 1])
{
    (void)snprintf(path_out, QO_PATH_MAX + 1, "%s/%s", media_directory(of->id), name);
}

void
consensus_incoming_path(const char *directory, char path_out[QO_PATH_MAX + 1])
{
    path_of(install_of(directory), "incoming", path_out);
}

bool
consensus_prepare_install(const char *directory, struct bytes start)
{
    struct member_install *of = install_of(directory);
    char incoming[QO_PATH_MAX + 1], place[QO_PATH_MAX + 1];
    path_of(of, "incoming", incoming);
    path_of(of, "reborn", place);
    buf_clear(&of->start);
    buf_append(&of->start, start.data, start.size);
    member_may_die(of->id);
    return files_move(incoming, place);
}

bool
fetched_state_remove(const char *directory)
{
    char incoming[QO_PATH_MAX + 1], ready[QO_PATH_MAX + 1];
    path_of(install_of(directory), "incoming", incoming);
    path_of(install_of(directory), "reborn", ready);
    media_files_drop(incoming);
    media_files_drop(ready);
    return true;
}

/* -- The steps --------------------------------------------------------------------------------- */

static bool
is_ready(void *context, enum install_part part)
{
    const struct member_install *of = context;
    char state[QO_PATH_MAX + 1];
    path_of(of, "reborn/store", state);
    return part == INSTALL_LOG ? of->has_log : media_files_any(state);
}

static struct bytes
read_start(void *context)
{
    const struct member_install *of = context;
    return buf_bytes(&of->start);
}

static struct old_log
read_old_log(void *context)
{
    const struct member_install *of = context;
    struct old_log old;
    struct log_failure failure;
    const struct log_options options = {.disk = &member_disk(of->id)->table,
                                        .without = members_options()->rules->log_without};
    bool read = install_read_old_log(&options, member_abstains(of->id), &old, &failure);
    EXPECT(read && QO_IMPLIES(old.damaged, member_flipped(of->id)),
           "member %u cannot read its log: %s", of->id, failure.text);
    if (old.damaged) {
        member_abstain(of->id, failure.text);
    }
    return old;
}

static void
create_new_log(void *context, const struct log_base *base)
{
    struct member_install *of = context;
    struct log_failure failure;
    struct log_shape shape = ground_shape(of->id, members_options()->segment_bytes);
    shape.base = base;
    disk_free(&of->log);
    disk_init(&of->log, of->id);
    bool made = log_create(&of->log.table, &shape, &failure);
    EXPECT(made, "member %u cannot create a log: %s", of->id, failure.text);
    member_may_die(of->id);
    of->has_log = true;
    member_may_die(of->id);
}

static void
replace_part(void *context, enum install_part part)
{
    struct member_install *of = context;
    char place[QO_PATH_MAX + 1], state[QO_PATH_MAX + 1];
    if (!is_ready(of, part)) {
        return;
    }
    if (part == INSTALL_LOG) {
        disk_replace(member_disk(of->id), NULL);
        member_may_die(of->id);
        disk_replace(member_disk(of->id), &of->log);
        of->has_log = false;
    } else {
        path_of(of, "reborn/store", place);
        path_of(of, "reborn/store/db", state);
        media_clear(of->id);
        member_may_die(of->id);
        media_fill(of->id, state);
        media_files_drop(place);
    }
    member_may_die(of->id);
}

static void
finish_install(void *context)
{
    const struct member_install *of = context;
    member_state_installed(of->id);
    story->counts.installs++;
    story_add(of->id, "installs a fetched state");
}

static void
put_state_back(void *context)
{
    const struct member_install *of = context;
    char incoming[QO_PATH_MAX + 1], place[QO_PATH_MAX + 1];
    path_of(of, "incoming", incoming);
    path_of(of, "reborn", place);
    media_files_drop(incoming);
    member_may_die(of->id);
    bool moved = files_move(place, incoming);
    QO_ASSERT(moved);
    story_add(of->id, "keeps its state, because it has caught up");
}

void
install_fetched_state(const char *directory, const struct consensus_identity *identity)
{
    struct member_install *of = install_of(directory);
    const struct install_actions ground = {
        .context = of,
        .is_ready = is_ready,
        .start = read_start,
        .old_log = read_old_log,
        .create_log = create_new_log,
        .replace = replace_part,
        .finish = finish_install,
        .put_back = put_state_back,
    };
    (void)identity;
    if (is_ready(of, INSTALL_STATE) || is_ready(of, INSTALL_LOG)) {
        install_run_steps(&ground);
    }
}

void
member_install_crash(unsigned id)
{
    if (installs[id].has_log) {
        disk_crash(&installs[id].log);
    }
}
