/* See node_directory.h and consensus/consensus.h. Thread: any without a running event loop, because
 * the functions block on disk. */
#include "node_directory.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/assert.h"
#include "common/directory.h"
#include "common/entropy.h"
#include "fetched_state.h"
#include "files/checked.h"
#include "files/path.h"
#include "identity.h"
#include "log/log_disk.h"
#include "raft/io.h"
#include "reason.h"

static const uint32_t boot_magic = 0x31425151; /* "QQB1" */

/* -- Creating ---------------------------------------------------------------------------------- */

/* A process creates and locks this marker file while it sets up a node directory. If the marker
 * exists but the file `identity` does not, the setup is either still in progress, or was killed and
 * has left useless files. */
static const char unfinished_name[] = "being-born";

/* The files that create_files() makes, and their temporary names. */
static const char *const created_names[] = {"log",      "identity", "identity.new", "boot",
                                            "boot.new", "joins",    "joins.new"};
enum { CREATED_NAMES = sizeof created_names / sizeof created_names[0] };

static bool
is_one_of(const char *name, const char *const *names, size_t count)
{
    bool is = false;
    for (size_t i = 0; i < count; i++) {
        is = is || strcmp(name, names[i]) == 0;
    }
    return is;
}

bool
consensus_directory_is_free(const char *directory)
{
    /* A directory still counts as empty if it has these entries. They exist in every new file
     * system, or belong to a restore that has failed or is in progress. */
    static const char *const ignored[] = {"lost+found", INCOMING_DIRECTORY, READY_DIRECTORY};
    DIR *listing = opendir(directory);
    if (listing == NULL) {
        return errno == ENOENT;
    }
    bool unfinished = false, has_identity = false, has_created = false, has_other = false;
    int error;
    for (const char *name; (name = directory_next(listing, &error)) != NULL;) {
        if (is_one_of(name, ignored, sizeof ignored / sizeof ignored[0])) {
            continue;
        }
        bool is_mark = strcmp(name, unfinished_name) == 0;
        bool is_created = is_one_of(name, created_names, CREATED_NAMES);
        unfinished = unfinished || is_mark;
        has_identity = has_identity || strcmp(name, "identity") == 0;
        has_created = has_created || is_created;
        has_other = has_other || (!is_mark && !is_created);
    }
    (void)closedir(listing);
    bool free = !has_other && !has_identity && (unfinished || !has_created);
    errno = error == 0 && !free ? ENOTEMPTY : error;
    return errno == 0;
}

/* Creates the log with the first configuration in it. */
static bool
create_first_log(const char *directory, const struct consensus_identity *identity, char *text_out)
{
    char path[QO_PATH_MAX];
    const struct log_shape shape = {.salt = identity->incarnation};
    struct log_failure failure = {0};
    struct raft_configuration members;
    path_in(directory, "log", path);
    struct log_disk_real *disk = mkdir(path, 0700) == 0 ? log_disk_open(path, NULL) : NULL;
    if (disk == NULL) {
        return write_reason(text_out, "cannot create %.300s: %s", path, strerror(errno));
    }
    identity_configuration(identity, &members);
    bool created = io_create(log_disk_table(disk), &shape, &members, &failure);
    raft_configuration_close(&members);
    log_disk_close(disk, NULL, NULL);
    return created || write_reason(text_out, "%.300s: %.200s", path, failure.text);
}

static bool
sync_parent(const char *directory)
{
    char parent[QO_PATH_MAX];
    (void)snprintf(parent, sizeof parent, "%s", directory);
    char *slash = strrchr(parent, '/');
    if (slash == NULL) {
        (void)snprintf(parent, sizeof parent, ".");
    } else {
        slash[slash == parent ? 1 : 0] = '\0';
    }
    return directory_sync(parent);
}

/* Writes the identity last, because a directory counts as a node directory once it has that
 * file. */
static bool
create_files(const char *directory, const struct consensus_identity *identity,
             consensus_role_writer write_role, char *text_out)
{
    uint8_t boot[8] = {0};
    if (identity->joined_index == 0 && !create_first_log(directory, identity, text_out)) {
        return false;
    }
    bool written = checked_write(directory, "boot", boot_magic, bytes_make(boot, sizeof boot)) &&
                   (write_role == NULL || write_role(directory)) &&
                   identity_write(directory, identity) && sync_parent(directory);
    return written ||
           write_reason(text_out, "cannot write to %.300s: %s", directory, strerror(errno));
}

static void
remove_created_files(const char *directory)
{
    char path[QO_PATH_MAX];
    for (size_t i = 0; i < CREATED_NAMES; i++) {
        path_in(directory, created_names[i], path);
        (void)tree_remove(path);
    }
}

bool
node_directory_can_create(const char *directory, char *text_out)
{
    if (consensus_directory_is_free(directory)) {
        return true;
    }
    return errno == ENOTEMPTY || errno == ENOTDIR
               ? write_reason(text_out,
                              "%.300s is not an empty directory; each node needs a new directory",
                              directory)
               : write_reason(text_out, "cannot read %.300s: %s", directory, strerror(errno));
}

/* Creates and locks the file that marks the directory as unfinished, and returns its descriptor. On
 * failure, returns -1 and writes the reason to `text_out`. */
static int
lock_unfinished(const char *directory, const char *path, char *text_out)
{
    struct stat found;
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0) {
        (void)write_reason(text_out, "cannot write to %.300s: %s", directory, strerror(errno));
    } else if (flock(fd, LOCK_EX | LOCK_NB) != 0 || fstat(fd, &found) != 0 ||
               found.st_nlink == 0) { /* Another process deleted it between open() and flock(). */
        (void)write_reason(text_out, "%.300s is being created by another process", directory);
        (void)close(fd);
        fd = -1;
    }
    return fd;
}

/* Creates the files in the directory itself, not under a temporary name: the directory may be a
 * mount point, and rename() cannot replace a mount point. */
static bool
create_under_lock(const char *directory, const struct consensus_identity *identity,
                  consensus_role_writer write_role, char *text_out)
{
    char path[QO_PATH_MAX];
    path_in(directory, unfinished_name, path);
    int fd = lock_unfinished(directory, path, text_out);
    if (fd < 0) {
        return false;
    }
    /* Another process may have created a node here before this one got the lock. */
    bool created = node_directory_can_create(directory, text_out);
    if (created) {
        remove_created_files(directory);
        if (!identity->recovered) {
            (void)fetched_state_remove(directory); /* Left by a restore that was not completed. */
        }
        created = create_files(directory, identity, write_role, text_out);
        if (!created) {
            remove_created_files(directory);
        }
    }
    (void)unlink(path);
    (void)close(fd);
    return created;
}

bool
consensus_init_with_role(const char *directory, const struct consensus_identity *identity,
                         consensus_role_writer write_role, char *text_out)
{
    char path[QO_PATH_MAX / 2];
    struct consensus_identity complete = *identity;
    size_t size = strlen(directory);
    if (consensus_identity_fault(identity, text_out) != NULL) {
        return false;
    }
    while (size > 1 && directory[size - 1] == '/') {
        size--;
    }
    if (size == 0 || size >= sizeof path) {
        return write_reason(text_out, "the directory's path is empty or too long");
    }
    memcpy(path, directory, size);
    path[size] = '\0';
    if (!node_directory_can_create(path, text_out)) {
        return false;
    }
    entropy_fill(&complete.incarnation, sizeof complete.incarnation);
    bool is_new = mkdir(path, 0700) == 0;
    if (!is_new && errno != EEXIST) {
        return write_reason(text_out, "cannot create %.300s: %s", path,
                            errno == ENOENT ? "its parent directory does not exist"
                                            : strerror(errno));
    }
    bool created = create_under_lock(path, &complete, write_role, text_out);
    if (!created && is_new) {
        (void)rmdir(path);
    }
    return created;
}

bool
consensus_init_directory(const char *directory, const struct consensus_identity *identity,
                         char *text_out)
{
    return consensus_init_with_role(directory, identity, NULL, text_out);
}

/* -- Opening ----------------------------------------------------------------------------------- */

bool
consensus_directory_is_unused(const char *directory)
{
    uint8_t file[CHECKED_BYTES_MAX];
    struct bytes count;
    return checked_read(directory, "boot", boot_magic, file, &count) &&
           count.size == sizeof(uint64_t) && get_le64(count.data) == 0;
}

static void
count_boot(const char *directory, struct consensus_identity *identity)
{
    uint8_t file[CHECKED_BYTES_MAX], next[8];
    struct bytes rest;
    if (!checked_read(directory, "boot", boot_magic, file, &rest) || rest.size != sizeof next) {
        qo_fatal(FATAL_CORRUPT,
                 "%s/boot is missing or damaged. Without it, new entries could be mistaken for old "
                 "ones. `quorderd rebuild` does not fix this: see exit status 13 in "
                 "docs/operate/troubleshooting.md",
                 directory);
    }
    identity->boot = get_le64(rest.data) + 1;
    put_le64(next, identity->boot);
    if (!checked_write(directory, "boot", boot_magic, bytes_make(next, sizeof next))) {
        qo_fatal(FATAL_STORAGE, "cannot write %s/boot: %s", directory, strerror(errno));
    }
}

/* Ends the process if another user owns the directory. If root started the node once by hand, root
 * would own the new files, and the node's own user could never open them again. */
static void
check_owner(int fd, const char *directory)
{
    struct stat found;
    if (fstat(fd, &found) == 0 && found.st_uid != geteuid()) {
        qo_fatal(
            FATAL_DIRECTORY,
            "%s belongs to uid %u, but this process runs as uid %u: start the node as its owner",
            directory, found.st_uid, geteuid());
    }
}

/* Locks the file `identity`. It stays open, and so locked, until the process ends. */
static void
lock_directory(const char *directory)
{
    char path[QO_PATH_MAX];
    path_in(directory, "identity", path);
    int fd = open(path, O_RDWR | O_CLOEXEC);
    if (fd < 0 && errno != ENOENT && errno != ENOTDIR) {
        qo_fatal(fatal_of_path(errno), "cannot open %s: %s%s", path, strerror(errno),
                 errno == EACCES ? ": start the node as its owner" : "");
    }
    if (fd < 0) {
        qo_fatal(FATAL_DIRECTORY,
                 "%s is not a node's data directory (%s: %s). For a new cluster, run quorderd init "
                 "on every initial member. After the loss of a disk, replace the member: its old "
                 "id must never vote again with an empty disk",
                 directory, path, strerror(errno));
    }
    check_owner(fd, directory);
    if (flock(fd, LOCK_EX | LOCK_NB) != 0) {
        qo_fatal(FATAL_DIRECTORY, "%s is in use by another process", directory);
    }
}

bool
node_directory_set_identity(const char *directory, const struct consensus_identity *identity)
{
    bool written = identity_write(directory, identity);
    if (written) {
        lock_directory(directory); /* The lock was on the file that has been replaced. */
    }
    return written;
}

void
node_directory_open(const char *directory, struct consensus_identity *identity_out)
{
    char path[QO_PATH_MAX];
    lock_directory(directory);
    if (!consensus_read_identity(directory, identity_out)) {
        qo_fatal(FATAL_CORRUPT,
                 "%s/identity is damaged. `quorderd rebuild` does not fix this: see exit status 13 "
                 "in docs/operate/troubleshooting.md",
                 directory);
    }
    /* Removes the marker file, which remains if the process that created this directory was killed
     * just after it wrote the identity. */
    path_in(directory, unfinished_name, path);
    (void)unlink(path);
    count_boot(directory, identity_out);
    QO_POST(identity_out->boot > 0);
}
