/* See report.h. Thread: main. */
#include "bulk/report.h"

#include <errno.h>
#include <stdarg.h>
#include <string.h>
#include <sys/stat.h>

#include "common/clock.h"

enum { PROGRESS_US = 5000000, PRINTED_SKIPS_MAX = 10 };

void
bulk_progress(int64_t *printed_us, const char *format, ...)
{
    int64_t now_us = clock_monotonic_us();
    if (*printed_us == 0) {
        *printed_us = now_us;
    } else if (now_us - *printed_us >= PROGRESS_US) {
        va_list arguments;
        va_start(arguments, format);
        (void)vfprintf(stderr, format, arguments);
        va_end(arguments);
        (void)fputc('\n', stderr);
        *printed_us = now_us;
    }
}

static bool
is_same_file(const char *one, const char *other)
{
    struct stat a;
    struct stat b;
    return stat(one, &a) == 0 && stat(other, &b) == 0 && a.st_dev == b.st_dev &&
           a.st_ino == b.st_ino;
}

static bool
open_skips(struct bulk_skips *skips, const char *input, const char *mode)
{
    if (skips->path == NULL) {
        return true;
    }
    if (input != NULL && is_same_file(input, skips->path)) {
        fprintf(stderr, "--refused: '%s' is the input file; choose another one.\n", skips->path);
        return false;
    }
    skips->file = fopen(skips->path, mode);
    if (skips->file == NULL) {
        fprintf(stderr, "--refused: cannot write '%s': %s.\n", skips->path, strerror(errno));
    }
    return skips->file != NULL;
}

bool
bulk_skips_open(struct bulk_skips *skips, const struct ctl *ctl, const char *noun,
                const char *input)
{
    *skips = (struct bulk_skips){.path = ctl->refused_path, .noun = noun};
    return open_skips(skips, input, "we");
}

bool
bulk_skips_append(struct bulk_skips *skips, const struct ctl *ctl, const char *noun)
{
    *skips = (struct bulk_skips){.path = ctl->refused_path, .noun = noun};
    return open_skips(skips, NULL, "ae");
}

void
bulk_skip(struct bulk_skips *skips, json_t *row, const char *format, ...)
{
    if (++skips->count <= PRINTED_SKIPS_MAX || skips->prints_all) {
        va_list arguments;
        va_start(arguments, format);
        (void)vfprintf(stderr, format, arguments);
        va_end(arguments);
        (void)fputc('\n', stderr);
    }
    if (skips->count == PRINTED_SKIPS_MAX && skips->file == NULL && !skips->prints_all) {
        fprintf(stderr,
                "Further %s are counted but not shown; add --refused FILE to save them all.\n",
                skips->noun);
    }
    if (row != NULL && skips->file != NULL) {
        (void)json_dumpf(row, skips->file, JSON_COMPACT);
        (void)fputc('\n', skips->file);
    }
    json_decref(row);
}

bool
bulk_skips_close(struct bulk_skips *skips)
{
    bool fails = skips->file != NULL && (ferror(skips->file) != 0) + (fclose(skips->file) != 0) > 0;
    skips->file = NULL;
    if (fails) {
        fprintf(stderr, "--refused: '%s' is incomplete; check the free space on its disk.\n",
                skips->path);
    }
    return !fails;
}
