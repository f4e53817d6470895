/* At startup, replaces this member's store and log with a state that it has fetched from another
 * member. See install.h. Thread: the loop's, before the loop runs. */
#include "install.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/assert.h"
#include "common/directory.h"
#include "discarded_state.h"
#include "fetched_state.h"
#include "files/checked.h"
#include "files/path.h"
#include "files/trees.h"
#include "install_steps.h"
#include "log/log_disk.h"
#include "members/abstention.h"

/* The node directory during an installation. */
struct install {
    const char *directory;
    const struct consensus_identity *identity;
    char ready[QO_PATH_MAX]; /* DIRECTORY/reborn, which holds the fetched state. */
    uint8_t start[CHECKED_BYTES_MAX];
};

static const char *const part_names[] = {[INSTALL_STATE] = "store", [INSTALL_LOG] = "log"};

static _Noreturn void
end_process(const char *action, const char *path)
{
    qo_fatal(FATAL_STORAGE, "cannot %s %s: %s", action, path, strerror(errno));
}

static bool
is_part_ready(void *context, enum install_part part)
{
    const struct install *install = context;
    return tree_exists(install->ready, part_names[part]);
}

static struct bytes
read_start_file(void *context)
{
    struct install *install = context;
    struct bytes start;
    if (!fetched_state_read_start(install->ready, install->start, &start)) {
        qo_fatal(FATAL_CORRUPT,
                 "%s/start is missing or damaged. Remove %s: the member then fetches it again",
                 install->ready, install->ready);
    }
    return start;
}

static struct log_disk_real *
open_log_disk(const char *path)
{
    struct log_disk_real *disk = log_disk_open(path, NULL);
    if (disk == NULL) {
        end_process("open", path);
    }
    return disk;
}

static struct old_log
read_old_log(void *context)
{
    const struct install *install = context;
    char path[QO_PATH_MAX];
    struct log_failure failure;
    struct old_log old = {0};
    if (install->identity->joined_index != 0 && !tree_exists(install->directory, "log")) {
        return old; /* A new member has no log yet. */
    }
    path_in(install->directory, "log", path);
    struct log_disk_real *disk = open_log_disk(path);
    const struct log_options options = {.disk = log_disk_table(disk)};
    if (!install_read_old_log(&options, abstention_is_recorded(install->directory), &old,
                              &failure)) {
        qo_fatal(failure.reason, "%s: %s", path, failure.text);
    }
    log_disk_close(disk, NULL, NULL);
    if (old.damaged) {
        abstention_record(install->directory);
    }
    return old;
}

/* Creates the log under a temporary name, so that a crash leaves no incomplete log. */
static void
create_new_log(void *context, const struct log_base *base)
{
    const struct install *install = context;
    const struct log_shape shape = {.salt = install->identity->incarnation, .base = base};
    char path[QO_PATH_MAX], temporary[QO_PATH_MAX];
    struct log_failure failure;
    path_in(install->ready, "log", path);
    path_in(install->ready, "log.new", temporary);
    if (!tree_remove(temporary) || mkdir(temporary, 0700) != 0) {
        end_process("create", temporary);
    }
    struct log_disk_real *disk = open_log_disk(temporary);
    if (!log_create(log_disk_table(disk), &shape, &failure)) {
        qo_fatal(failure.reason, "%s: %s", temporary, failure.text);
    }
    log_disk_close(disk, NULL, NULL);
    if (rename(temporary, path) != 0 || !directory_sync(install->ready)) {
        end_process("create", path);
    }
}

static void
replace_part(void *context, enum install_part part)
{
    const struct install *install = context;
    char from[QO_PATH_MAX], to[QO_PATH_MAX];
    if (!is_part_ready(context, part)) {
        return; /* An earlier, interrupted installation has moved this part already. */
    }
    path_in(install->ready, part_names[part], from);
    path_in(install->directory, part_names[part], to);
    if (!tree_remove(to) || rename(from, to) != 0 || !directory_sync(install->directory) ||
        !directory_sync(install->ready)) {
        end_process("replace", to);
    }
}

static void
remove_leftovers(void *context)
{
    const struct install *install = context;
    discarded_state_remove(install->directory);
    if (!tree_remove(install->ready) || !directory_sync(install->directory)) {
        end_process("remove", install->ready);
    }
}

static void
return_to_incoming(void *context)
{
    const struct install *install = context;
    char incoming[QO_PATH_MAX];
    path_in(install->directory, INCOMING_DIRECTORY, incoming);
    if (!tree_remove(incoming) || rename(install->ready, incoming) != 0 ||
        !directory_sync(install->directory)) {
        end_process("rename", install->ready);
    }
}

void
install_fetched_state(const char *directory, const struct consensus_identity *identity)
{
    struct install install = {.directory = directory, .identity = identity};
    const struct install_actions actions = {
        .context = &install,
        .is_ready = is_part_ready,
        .start = read_start_file,
        .old_log = read_old_log,
        .create_log = create_new_log,
        .replace = replace_part,
        .finish = remove_leftovers,
        .put_back = return_to_incoming,
    };
    path_in(directory, READY_DIRECTORY, install.ready);
    if (tree_exists(directory, READY_DIRECTORY)) {
        install_run_steps(&actions);
        QO_POST(!tree_exists(directory, READY_DIRECTORY));
    }
}
