/*
 * archive: stores one state of a cluster (a checkpoint of its store) in one plain tar file.
 *
 *   store/...   the files of a checkpoint (store/files.h)
 *   manifest    describes the state and has the checksum of each file. It comes last, because
 *               the checksums are known only after the other files have been written.
 *
 * Each byte is either determined by the manifest or covered by one of its checksums, so all damage
 * is detected. In particular, headers and padding have only one valid form (tar.h), and no data may
 * follow the end of the archive.
 *
 * Those checksums cannot show damage that a table already had on the node's disk. So the tables'
 * own checksums are compared too (store/table_check.h).
 *
 * Thread: any; blocks on the disk.
 */
#ifndef BACKUP_ARCHIVE_H
#define BACKUP_ARCHIVE_H

#include <stdbool.h>
#include <stdint.h>

#include "backup/manifest.h"
#include "common/bytes.h"

#define ARCHIVE_STORE "store/"
enum { ARCHIVE_MANIFEST_BYTES_MAX = 64 * 1024 * 1024 };

/* -- Writing ----------------------------------------------------------------------------------- */

struct archive {
    int fd;
    struct manifest *manifest;
    uint64_t size; /* Bytes written so far. */
    struct manifest_file file;
    uint64_t left; /* Bytes of `file` that are still to be added. */
    struct sha256_stream *checksum;
};

/* Starts an archive on `fd`, which may be a pipe. `manifest` describes the state; each archived
 * file is added to its list. `fd` and `manifest` are borrowed until archive_end(). */
void archive_begin(struct archive *archive, int fd, struct manifest *manifest);

/* On failure the next three functions return false and set errno, and the archive is useless. */

/* Starts a file. archive_put() adds its bytes, in pieces of any size. */
bool archive_add(struct archive *archive, const char *name, uint64_t size);
bool archive_put(struct archive *archive, struct bytes bytes);
/* Writes the manifest and the end of the tar file. */
bool archive_end(struct archive *archive);

/* -- Reading ----------------------------------------------------------------------------------- */

/* Receives the files while they are read, before their checksums are compared. On failure the
 * callbacks return false and set errno. */
struct archive_sink {
    void *context;
    bool (*begin)(void *context, const char *name);
    bool (*put)(void *context, struct bytes bytes);
    bool (*end)(void *context);
    bool (*mark_damaged)(void *context); /* The current file is a damaged table. May be NULL. */
};

enum archive_pass {
    ARCHIVE_SKIM, /* Reads the manifest, and checks that all files exist with their sizes. */
    ARCHIVE_READ, /* Reads and checks every byte. */
};

#define ARCHIVE_WHY_MAX 1024u
/* Part of the reason if a damaged table is the only defect. The sink then has all files. */
#define ARCHIVE_DAMAGED_TABLE "was already damaged on the node's disk"

/* Reads an archive. `sink` may be NULL. If the archive is damaged or cannot be read, or the sink
 * fails, returns false and writes the reason and the position in the file to `why_out`
 * (ARCHIVE_WHY_MAX bytes). On success the caller frees the manifest. */
bool archive_read(const char *path, enum archive_pass pass, const struct archive_sink *sink,
                  struct manifest *manifest_out, char *why_out);

/* Finds the text of an intact manifest in the last bytes of an archive. `tail` must have a whole
 * number of tar blocks. Returns false if the manifest is damaged, or begins before `tail`. */
bool archive_find_manifest(struct bytes tail, struct bytes *text_out);
/* Reads a file that has only this text. On success the caller frees the manifest. */
bool archive_read_manifest(const char *path, struct manifest *manifest_out);

#endif
