/*
 * coverage: writes the coverage data before a node exits with _exit(), which skips the exit handler
 * that normally writes the data. Linked into the coverage build of quorderd with -Wl,--wrap=_exit.
 * Thread: any.
 */
#include <unistd.h>

void __gcov_dump(void);
_Noreturn void __real__exit(int status);
_Noreturn void __wrap__exit(int status);

void
__wrap__exit(int status)
{
    __gcov_dump();
    __real__exit(status);
}
