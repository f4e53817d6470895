/*
 * files: the files of a checkpoint, for copying a store's state to another member or into a backup.
 *
 * A file of a checkpoint never changes, and its name identifies it as long as the store exists.
 * Files of different stores may have the same name, but their last bytes contain a unique id. So a
 * receiver recognizes the files that it already has by their name and a checksum of these last
 * bytes (`mark` in struct store_file).
 *
 * The simulator (tests/simulation) replaces these functions, and those of rocks.h and
 * directories.h, with an implementation in memory. Thread: any; blocks on disk.
 */
#ifndef STORE_FILES_H
#define STORE_FILES_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "store/store.h"

enum { STORE_FILE_NAME_MAX = 63 };

struct store_file {
    char name[STORE_FILE_NAME_MAX + 1];
    uint64_t size;
    uint32_t mark; /* CRC-32C of the last STORE_MARK_BYTES, or of all bytes of a smaller file. */
};
enum { STORE_MARK_BYTES = 65536 };

enum store_receiver { STORE_FOR_MEMBER, STORE_FOR_BACKUP };
/* Makes everything durable that has been written to the store, and creates a checkpoint of it. The
 * store keeps one checkpoint for each kind of receiver, so this one replaces the previous one.
 * `path_out` gets the path of the new checkpoint, up to QO_PATH_MAX + 1 bytes. Calls for the same
 * receiver must not overlap. */
void store_checkpoint_for(struct store *store, enum store_receiver receiver,
                          struct applied_point *applied_out, char *path_out);

/* Opens a second store with the committed state of the first one, in a directory below it. The two
 * share their old files, so the copy is fast and needs little space. A store has at most one copy.
 * store_remove_copy() closes the copy and removes its files. */
#define STORE_COPY "copy"
struct store *store_open_copy(struct store *store, const char *cluster_id);
void store_remove_copy(struct store *copy);

/* Lists the files in a directory. Returns their number, or UINT32_MAX if it cannot be read. The
 * caller frees the list. */
uint32_t files_list(const char *directory, struct store_file **files_out);
/* Appends `size` bytes of the file, beginning at `offset`, to `out`. Returns false if the file is
 * missing or too short. */
bool files_read(const char *directory, const char *name, uint64_t offset, size_t size,
                struct buf *out);

/* Creates a directory and its missing parents. On failure, this function and the following ones,
 * through files_move(), return false and set errno. */
bool files_make_directory(const char *directory);
/* Writes a part of a file that is not complete yet. Creates the file if necessary. */
bool files_write(const char *directory, const char *name, uint64_t offset, struct bytes bytes);
/* Makes a completely written file durable, and renames it to its final name. */
bool files_finish(const char *directory, const char *name);
/* Removes a file, complete or not. */
bool files_remove(const char *directory, const char *name);
/* Removes a directory with its files, if it exists. */
bool files_remove_all(const char *directory);
/* Renames a directory and makes the new name durable. `to` must not exist. */
bool files_move(const char *from, const char *to);

/* Opens the database in a directory and reads its applied point, which records how far the log was
 * executed. Ends the process if the database is damaged. */
void files_applied(const char *directory, uint32_t shards, struct applied_point *applied_out);

#endif
