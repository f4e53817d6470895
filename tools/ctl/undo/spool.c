/* See spool.h. Thread: main.
 *
 *   record  size body size
 *   body    count:le32 code:bytes8 message:bytes16 events:bytes32 */
#include "undo/spool.h"

#include <errno.h>

static void
fail_spool(struct spool *spool)
{
    if (!spool->has_failed) {
        fprintf(stderr, "quorderctl: cannot use a temporary file in /tmp: %s.\n", strerror(errno));
    }
    spool->has_failed = true;
}

void
spool_add(struct spool *spool, const struct step *step)
{
    struct buf body = {0};
    buf_put_le32(&body, step->count);
    buf_put_bytes8(&body, step->code);
    buf_put_bytes16(&body, step->message);
    buf_put_bytes32(&body, step->encoded);
    const long size = (long)body.size;
    spool->file = spool->file != NULL ? spool->file : tmpfile();
    if (spool->file == NULL || fwrite(&size, sizeof size, 1, spool->file) != 1 ||
        fwrite(body.data, body.size, 1, spool->file) != 1 ||
        fwrite(&size, sizeof size, 1, spool->file) != 1) {
        fail_spool(spool);
    }
    spool->end += size + 2 * (long)sizeof size;
    spool->count++;
    buf_free(&body);
}

static bool
read_at(struct spool *spool, long offset, void *out, long size)
{
    if (fseek(spool->file, offset, SEEK_SET) != 0 ||
        fread(out, (size_t)size, 1, spool->file) != 1) {
        fail_spool(spool);
    }
    return !spool->has_failed;
}

struct step *
spool_remove(struct spool *spool, bool from_end, struct arena *arena)
{
    const long frame = sizeof(long);
    long size = 0;
    if (spool->count == 0 || spool->has_failed ||
        !read_at(spool, from_end ? spool->end - frame : spool->start, &size, frame)) {
        return NULL;
    }
    void *body = arena_alloc(arena, (size_t)size);
    if (!read_at(spool, from_end ? spool->end - frame - size : spool->start + frame, body, size)) {
        return NULL;
    }
    spool->start += from_end ? 0 : size + 2 * frame;
    spool->end -= from_end ? size + 2 * frame : 0;
    spool->count--;

    struct cursor cursor = cursor_of(bytes_make(body, (size_t)size));
    uint32_t count = cursor_le32(&cursor);
    struct bytes code = cursor_bytes8(&cursor), message = cursor_bytes16(&cursor);
    struct step *step = step_decode(cursor_bytes32(&cursor), count, arena);
    spool->has_failed = step == NULL;
    if (step != NULL) {
        step->code = code;
        step->message = message;
    }
    return step;
}

void
spool_close(struct spool *spool)
{
    if (spool->file != NULL) {
        (void)fclose(spool->file);
    }
    *spool = (struct spool){0};
}
