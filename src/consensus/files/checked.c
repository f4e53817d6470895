/* See checked.h. Thread: any. */
#include "files/checked.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/assert.h"
#include "common/directory.h"
#include "common/hash.h"
#include "files/path.h"

enum { HEAD_BYTES = 8 };

bool
checked_write(const char *directory, const char *name, uint32_t magic, struct bytes content)
{
    char path[QO_PATH_MAX], fresh[QO_PATH_MAX];
    QO_PRE(content.size < CHECKED_BYTES_MAX - HEAD_BYTES);
    path_in(directory, name, path);
    int size = snprintf(fresh, sizeof fresh, "%s.new", path);
    QO_ASSERT(size > 0 && size < (int)QO_PATH_MAX);
    uint8_t head[HEAD_BYTES];
    put_le32(head, magic);
    put_le32(head + 4, hash_crc32c(content));
    int fd = open(fresh, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0) {
        return false;
    }
    bool written = write(fd, head, sizeof head) == (ssize_t)sizeof head &&
                   write(fd, content.data, content.size) == (ssize_t)content.size && fsync(fd) == 0;
    written = close(fd) == 0 && written;
    return written && rename(fresh, path) == 0 && directory_sync(directory);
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
