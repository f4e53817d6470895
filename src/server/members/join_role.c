/* See join_role.h. Thread: any. */
#include "join_role.h"

#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "common/directory.h"
#include "common/file.h"
#include "common/limits.h"

enum { ROLE_PATH_SIZE = QO_PATH_MAX + 16 };

static void
role_path(const char *directory, char out[ROLE_PATH_SIZE])
{
    int size = snprintf(out, ROLE_PATH_SIZE, "%s/joins", directory);
    QO_PRE(size > 0 && size < ROLE_PATH_SIZE);
}

static const char *const role_lines[] = {[JOIN_ROLE_REACHED] = "done\n",
                                         [JOIN_ROLE_VOTER] = "voter\n",
                                         [JOIN_ROLE_STANDBY] = "standby\n"};

bool
join_role_write(const char *directory, enum join_role role)
{
    char path[ROLE_PATH_SIZE];
    role_path(directory, path);
    return file_replace(path, ".new", bytes_text(role_lines[role]), 0600) &&
           directory_sync(directory);
}

enum join_role
join_role_read(const char *directory)
{
    char path[ROLE_PATH_SIZE], line[16] = "";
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
