/* See checked.h. Thread: any. */
#include "files/checked.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "common/assert.h"
#include "common/directory.h"
#include "common/file.h"
#include "common/hash.h"
#include "files/path.h"

enum { HEAD_BYTES = 8 };

bool
checked_write(const char *directory, const char *name, uint32_t magic, struct bytes content)
{
    char path[QO_PATH_MAX];
    struct buf file = {0};
    QO_PRE(content.size < CHECKED_BYTES_MAX - HEAD_BYTES);
    path_in(directory, name, path);
    buf_put_le32(&file, magic);
    buf_put_le32(&file, hash_crc32c(content));
    buf_append(&file, content.data, content.size);
    bool written = file_replace(path, ".new", buf_bytes(&file), 0600) && directory_sync(directory);
    buf_free(&file);
    return written;
}

void
checked_keep(const char *directory, const char *name, uint32_t magic, struct bytes content)
{
    if (!checked_write(directory, name, magic, content)) {
        qo_fatal(FATAL_STORAGE, "cannot write %s in %s: %s", name, directory, strerror(errno));
    }
}

bool
checked_read(const char *directory, const char *name, uint32_t magic,
             uint8_t file[CHECKED_BYTES_MAX], struct bytes *content_out)
{
    char path[QO_PATH_MAX];
    path_in(directory, name, path);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return false;
    }
    ssize_t size = read(fd, file, CHECKED_BYTES_MAX);
    (void)close(fd);
    errno = EBADMSG;
    if (size < HEAD_BYTES || size == CHECKED_BYTES_MAX || get_le32(file) != magic) {
        return false;
    }
    *content_out = bytes_make(file + HEAD_BYTES, (size_t)size - HEAD_BYTES);
    return get_le32(file + 4) == hash_crc32c(*content_out);
}
