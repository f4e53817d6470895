/*
 * encodings: makes the static programs of the archive load the converters of iconv from the
 * archive. The host's converters need the host's C library, which may be any version, or missing.
 * Thread: main.
 */
#include <dlfcn.h>
#include <errno.h>
#include <iconv.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The linker's --wrap defines these names. */
/* NOLINTBEGIN(readability-identifier-naming) */
iconv_t __real_iconv_open(const char *to, const char *from);
iconv_t __wrap_iconv_open(const char *to, const char *from);
/* NOLINTEND(readability-identifier-naming) */

/* Returns false if the path is too long, or if /proc is not mounted. */
static bool
find_bundled(const char *name, char path[static PATH_MAX])
{
    char program[PATH_MAX];
    if (realpath("/proc/self/exe", program) == NULL) {
        return false;
    }
    *strrchr(program, '/') = '\0';
    int size = snprintf(path, PATH_MAX, "%s/../lib/quorder/%s", program, name);
    return size > 0 && size < PATH_MAX;
}

static bool
load_bundled(const char *name)
{
    char path[PATH_MAX];
    return find_bundled(name, path) && dlopen(path, RTLD_NOW) != NULL;
}

/* The C library reads GCONV_PATH once, when it opens its first converter. The variable is restored
 * afterwards, because child processes use the host's C library. */
static bool
register_converters(const char *directory)
{
    const char *given = getenv("GCONV_PATH"); /* The C library never frees this string. */
    if (setenv("GCONV_PATH", directory, 1) != 0) {
        return false;
    }
    iconv_t first = __real_iconv_open("UTF-8", "UTF-16LE");
    bool is_open = (long)first != -1;
    if (is_open) {
        (void)iconv_close(first);
    }
    return (given == NULL ? unsetenv("GCONV_PATH") : setenv("GCONV_PATH", given, 1)) == 0 &&
           is_open;
}

iconv_t
__wrap_iconv_open(const char *to, const char *from)
{
    static bool is_ready;
    static bool has_warned;
    char directory[PATH_MAX];
    /* Converters need the shared C library. If it is already loaded, the host is not searched. */
    is_ready = is_ready || (load_bundled("ld.so") && load_bundled("libc.so.6") &&
                            find_bundled("gconv", directory) && register_converters(directory));
    if (!is_ready) {
        if (!has_warned) {
            (void)fputs("cannot convert encodings: this program needs the directory lib/quorder of "
                        "its archive, next to its directory bin\n",
                        stderr);
        }
        has_warned = true;
        errno = ENOENT;
        return (iconv_t)-1; /* NOLINT(performance-no-int-to-ptr): the interface of iconv_open(). */
    }
    return __real_iconv_open(to, from);
}
