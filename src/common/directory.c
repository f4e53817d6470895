/* See directory.h. Thread: any. */
#include "common/directory.h"

#include <errno.h>
#include <string.h>

const char *
directory_next(DIR *listing, int *error_out)
{
    const struct dirent *entry;
    do {
        errno = 0;
        entry = readdir(listing);
    } while (entry != NULL &&
             (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0));
    *error_out = entry == NULL ? errno : 0;
    return entry == NULL ? NULL : entry->d_name;
}
