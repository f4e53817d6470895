/* See replace_file.h. Thread: any. */
#include "replace_file.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

bool
replace_file(const char *path, struct bytes content, mode_t mode)
{
    char draft[PATH_MAX + 8];
    (void)snprintf(draft, sizeof draft, "%s.XXXXXX", path);
    int fd = mkstemp(draft);
    if (fd < 0) {
        return false;
    }
    bool written = write(fd, content.data, content.size) == (ssize_t)content.size &&
                   fchmod(fd, mode) == 0 && fsync(fd) == 0;
    written = close(fd) == 0 && written && rename(draft, path) == 0;
    if (!written) {
        int error = errno;
        (void)unlink(draft);
        errno = error;
    }
    return written;
}
