/* See common/tzdata.h. Thread: any; blocks on disk. */
#include "common/tzdata.h"

#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

void
tzdata_path(struct bytes name, char path_out[TZDATA_PATH_SIZE])
{
    static const char system_directory[] = "/usr/share/zoneinfo";
    const char *directory = getenv("TZDIR"), *rest = "";
    char program[TZDATA_PATH_SIZE / 2] = "";
    if (directory == NULL || directory[0] == '\0') {
        directory = system_directory;
    }
    if (directory == system_directory && access(directory, F_OK) != 0 &&
        readlink("/proc/self/exe", program, sizeof program - 1) > 0) {
        directory = dirname(program);
        rest = "/../share/zoneinfo";
    }
    (void)snprintf(path_out, TZDATA_PATH_SIZE, "%s%s/%.*s", directory, rest, BYTES_FORMAT(name));
}
