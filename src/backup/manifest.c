/* See backup/manifest.h. Thread: any. */
#include "backup/manifest.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/assert.h"
#include "common/moment.h"

enum { LINE_MAX = 512, VERSION = 2 };
static const char first_line[] = "quorder-backup";

/* -- Writing ----------------------------------------------------------------------------------- */

struct hex {
    char text[2 * sizeof(struct sha256) + 1];
};

static struct hex
hex_of(const void *bytes, size_t size)
{
    struct hex hex;
    QO_PRE(size <= sizeof(struct sha256));
    hash_hex(bytes_make(bytes, size), hex.text);
    return hex;
}

void
manifest_write(const struct manifest *manifest, struct buf *out)
{
    size_t begin = out->size;
    char time[MOMENT_TEXT_SIZE];
    uint32_t files_count;
    const struct manifest_file *files = manifest_files(manifest, &files_count);
    QO_PRE(manifest->members_count <= QO_MEMBERS_MAX && manifest->shards <= QO_SHARDS_MAX);
    moment_to_text(manifest->at, time);
    /* Releases before 0.6.0 read only version 1. They cannot run a cluster with a lineage. */
    buf_format(out, "%s %d\n", first_line, manifest->lineage != 0 ? VERSION : 1);
    buf_format(out, "cluster %s\n", manifest->cluster_id);
    buf_format(out, "shards %" PRIu32 "\n", manifest->shards);
    buf_format(out, "index %" PRIu64 "\n", manifest->index);
    buf_format(out, "term %" PRIu64 "\n", manifest->term);
    buf_format(out, "seq %" PRIu64 "\n", manifest->seq);
    buf_format(out, "time %s\n", time);
    buf_format(out, "epoch %" PRIu32 "\n", manifest->epoch);
    if (manifest->lineage != 0) {
        buf_format(out, "lineage %" PRIu32 "\n", manifest->lineage);
    }
    buf_format(out, "level %" PRIu32 "\n", manifest->level);
    buf_format(out, "digest %s\n", hex_of(&manifest->digest, sizeof manifest->digest).text);
    for (uint32_t i = 0; i < manifest->members_count; i++) {
        buf_format(out, "member %" PRIu32 " %s\n", manifest->members[i].id,
                   manifest->members[i].address);
    }
    for (uint32_t i = 0; i < files_count; i++) {
        buf_format(out, "file %" PRIu64 " %s %s\n", files[i].size,
                   hex_of(&files[i].checksum, sizeof files[i].checksum).text, files[i].name);
    }
    struct sha256 all = hash_sha256(bytes_make(out->data + begin, out->size - begin));
    buf_format(out, "checksum %s\n", hex_of(&all, sizeof all).text);
}

/* -- Reading ----------------------------------------------------------------------------------- */

/* Reads line by line. Once `failed` is set, it stays set. */
struct lines {
    struct bytes text; /* The lines after `line`. */
    char line[LINE_MAX];
    char *at; /* The rest of `line`. */
    bool failed;
};

/* Moves to the next line if it begins with `key`. */
static bool
next_line(struct lines *lines, const char *key)
{
    size_t key_size = strlen(key);
    const uint8_t *end = memchr(lines->text.data, '\n', lines->text.size);
    size_t size = end == NULL ? 0 : (size_t)(end - lines->text.data);
    if (size <= key_size || size >= sizeof lines->line ||
        memcmp(lines->text.data, key, key_size) != 0 || lines->text.data[key_size] != ' ') {
        return false;
    }
    memcpy(lines->line, lines->text.data, size);
    lines->line[size] = '\0';
    lines->at = lines->line + key_size + 1;
    lines->text = bytes_make(end + 1, lines->text.size - size - 1);
    return true;
}

static void
require_line(struct lines *lines, const char *key)
{
    static char none[1];
    if (lines->failed || !next_line(lines, key)) {
        lines->failed = true;
        lines->at = none;
    }
}

static uint64_t
read_manifest_number(struct lines *lines, uint64_t max)
{
    char *end;
    errno = 0;
    uint64_t number = strtoull(lines->at, &end, 10);
    lines->failed = lines->failed || end == lines->at || errno != 0 || number > max;
    lines->at = *end == ' ' ? end + 1 : end;
    return number;
}

/* Reads the next word. If `last`, reads the rest of the line, which may contain spaces. */
static void
read_manifest_word(struct lines *lines, bool last, char *out, size_t room)
{
    size_t size = last ? strlen(lines->at) : strcspn(lines->at, " ");
    if (size >= room) {
        lines->failed = true;
        size = 0;
    }
    memcpy(out, lines->at, size);
    out[size] = '\0';
    lines->at += size + (lines->at[size] == ' ' ? 1 : 0);
}

static void
read_hex(struct lines *lines, uint8_t *out, size_t size)
{
    for (size_t i = 0; i < size && !lines->failed; i++) {
        char pair[3], *end;
        (void)snprintf(pair, sizeof pair, "%.2s", lines->at);
        out[i] = (uint8_t)strtoul(pair, &end, 16);
        lines->failed = end != pair + 2;
        lines->at += lines->failed ? 0 : 2;
    }
    lines->at += *lines->at == ' ' ? 1 : 0;
}

bool
manifest_set_digest(struct manifest *manifest, const char *hex)
{
    struct lines lines = {0};
    if (strlen(hex) != 2 * sizeof manifest->digest) {
        return false;
    }
    (void)snprintf(lines.line, sizeof lines.line, "%s", hex);
    lines.at = lines.line;
    read_hex(&lines, manifest->digest.bytes, sizeof manifest->digest.bytes);
    return !lines.failed;
}

/* Reads a line that consists of a key and a number. */
static uint64_t
read_number_line(struct lines *lines, const char *key, uint64_t max)
{
    require_line(lines, key);
    return read_manifest_number(lines, max);
}

static void
read_facts(struct lines *lines, struct manifest *manifest)
{
    require_line(lines, "cluster");
    read_manifest_word(lines, true, manifest->cluster_id, sizeof manifest->cluster_id);
    manifest->shards = (uint32_t)read_number_line(lines, "shards", QO_SHARDS_MAX);
    manifest->index = read_number_line(lines, "index", UINT64_MAX);
    manifest->term = read_number_line(lines, "term", UINT64_MAX);
    manifest->seq = read_number_line(lines, "seq", UINT64_MAX);
    require_line(lines, "time");
    lines->failed = lines->failed || !moment_read(lines->at, &manifest->at);
    manifest->epoch = (uint32_t)read_number_line(lines, "epoch", UINT32_MAX);
    if (next_line(lines, "lineage")) {
        manifest->lineage = (uint32_t)read_manifest_number(lines, UINT32_MAX);
    }
    manifest->level = (uint32_t)read_number_line(lines, "level", UINT32_MAX);
    require_line(lines, "digest");
    read_hex(lines, manifest->digest.bytes, sizeof manifest->digest.bytes);
}

static void
read_lists(struct lines *lines, struct manifest *manifest)
{
    while (!lines->failed && manifest->members_count < QO_MEMBERS_MAX &&
           next_line(lines, "member")) {
        struct manifest_member *member = &manifest->members[manifest->members_count++];
        member->id = (uint32_t)read_manifest_number(lines, UINT32_MAX);
        read_manifest_word(lines, true, member->address, sizeof member->address);
    }
    while (!lines->failed && next_line(lines, "file")) {
        struct manifest_file file = {.size = read_manifest_number(lines, INT64_MAX)};
        read_hex(lines, file.checksum.bytes, sizeof file.checksum.bytes);
        read_manifest_word(lines, true, file.name, sizeof file.name);
        buf_append(&manifest->files, &file, sizeof file);
    }
}

/* Only one text is valid for each manifest: this function formats the parsed manifest again, and
 * compares the result with `text`. That comparison also verifies the checksum. */
bool
manifest_read(struct bytes text, struct manifest *manifest, const char **why_out)
{
    struct lines lines = {.text = text};
    struct buf again = {0};
    *manifest = (struct manifest){0};
    *why_out = "it is damaged";
    uint64_t version = read_number_line(&lines, first_line, UINT64_MAX);
    if (!lines.failed && version > VERSION) {
        *why_out = MANIFEST_TOO_NEW;
        return false;
    }
    read_facts(&lines, manifest);
    read_lists(&lines, manifest);
    if (!lines.failed) {
        manifest_write(manifest, &again);
        lines.failed = !bytes_equal(buf_bytes(&again), text);
    }
    buf_free(&again);
    if (lines.failed) {
        manifest_free(manifest);
    }
    return !lines.failed;
}

void
manifest_free(struct manifest *manifest)
{
    buf_free(&manifest->files);
}
