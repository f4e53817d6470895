/* See record.h. Thread: the worker. */
#include "archive/record.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <zlib.h>

#include "common/bytes.h"

enum { PIECE_SIZE = 4096 };

static void
read_last_line(gzFile stream, struct buf *line)
{
    char piece[PIECE_SIZE];
    while (line->size < RELAY_FILE_BYTES_MAX && gzgets(stream, piece, sizeof piece) != NULL) {
        if (line->size > 0 && line->data[line->size - 1] == '\n') {
            buf_clear(line);
        }
        buf_append(line, piece, strlen(piece));
    }
}

struct record
record_read_last(int file)
{
    struct buf line = {0};
    gzFile stream = gzdopen(file, "rb");
    int error = Z_ERRNO;
    if (stream != NULL) {
        read_last_line(stream, &line);
        (void)gzerror(stream, &error); /* After a wrong checksum, the numbers may be wrong. */
        (void)gzclose(stream);
    } else {
        (void)close(file);
    }
    json_t *object =
        error == Z_OK ? json_loadb((const char *)line.data, line.size, JSON_ALLOW_NUL, NULL) : NULL;
    json_int_t epoch = 0, seq = 0, at_us = 0;
    int personal = -1;
    bool is_read = json_unpack(object, "{s:I,s?I,s?I,s?b}", "epoch", &epoch, "seq", &seq, "at",
                               &at_us, "personal", &personal) == 0;
    json_decref(object);
    buf_free(&line);
    if (!is_read || epoch == 0) {
        return (struct record){.is_damaged = true};
    }
    return (struct record){.epoch = (uint64_t)epoch,
                           .event = {.seq = (uint64_t)seq, .at_us = at_us},
                           .personal = personal < 0   ? PERSONAL_UNCHOSEN
                                       : personal > 0 ? PERSONAL_WITH
                                                      : PERSONAL_WITHOUT};
}

bool
record_write(int file, uint64_t epoch, struct event_mark event, bool has_personal)
{
    return dprintf(file,
                   "{\"epoch\":%" PRIu64 ",\"seq\":%" PRIu64 ",\"at\":%" PRId64
                   ",\"personal\":%s}\n",
                   epoch, event.seq, event.at_us, has_personal ? "true" : "false") > 0;
}
