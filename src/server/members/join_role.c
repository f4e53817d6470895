/* See join_role.h. Thread: any. */
#include "join_role.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/assert.h"
#include "common/limits.h"

static void
role_path(const char *directory, char out[QO_PATH_MAX + 8])
{
    int size = snprintf(out, QO_PATH_MAX + 8, "%s/joins", directory);
    QO_PRE(size > 0 && size < (int)QO_PATH_MAX + 8);
}

static const char *const role_lines[] = {[JOIN_ROLE_REACHED] = "done\n",
                                         [JOIN_ROLE_VOTER] = "voter\n",
                                         [JOIN_ROLE_STANDBY] = "standby\n"};

bool
join_role_write(const char *directory, enum join_role role)
{
    char path[QO_PATH_MAX + 8];
    role_path(directory, path);
    FILE *file = fopen(path, "we");
    bool written = file != NULL && fputs(role_lines[role], file) >= 0 && fflush(file) == 0 &&
                   fsync(fileno(file)) == 0;
    written = file != NULL && fclose(file) == 0 && written;
    if (!written) {
        int reason = errno;
        /* The failed write may have left an empty file. If unlink() cannot remove it, that is
         * harmless: join_role_read() treats an empty file like a missing one. */
        (void)unlink(path);
        errno = reason;
    }
    return written;
}

enum join_role
join_role_read(const char *directory)
{
    char path[QO_PATH_MAX + 8], line[16] = "";
    role_path(directory, path);
    FILE *file = fopen(path, "re");
    bool read = file != NULL && fgets(line, sizeof line, file) != NULL;
    if (file != NULL) {
        (void)fclose(file);
    }
    for (int role = JOIN_ROLE_REACHED; read && role <= JOIN_ROLE_STANDBY; role++) {
        if (strcmp(line, role_lines[role]) == 0) {
            return (enum join_role)role;
        }
    }
    return JOIN_ROLE_VOTER;
}
