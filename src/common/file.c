/* See common/file.h. Thread: any. */
#include "common/file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

/* A full disk first causes a short write, and only the next one sets errno. */
static bool
write_all(int fd, struct bytes content)
{
    for (size_t at = 0; at < content.size;) {
        ssize_t size = write(fd, content.data + at, content.size - at);
        if (size < 0) {
            return false;
        }
        at += (size_t)size;
    }
    return true;
}

bool
file_replace(const char *path, const char *suffix, struct bytes content, mode_t mode)
{
    char draft[PATH_MAX];
    int size = snprintf(draft, sizeof draft, "%s%s", path, suffix != NULL ? suffix : ".XXXXXX");
    if (size < 0 || (size_t)size >= sizeof draft) {
        errno = ENAMETOOLONG;
        return false;
    }
    int fd = suffix != NULL ? open(draft, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode)
                            : mkstemp(draft);
    if (fd < 0) {
        return false;
    }
    bool written =
        write_all(fd, content) && (suffix != NULL || fchmod(fd, mode) == 0) && fsync(fd) == 0;
    written = close(fd) == 0 && written && rename(draft, path) == 0;
    if (!written) {
        int error = errno;
        (void)unlink(draft);
        errno = error;
    }
    return written;
}
