/* See restart.h. Thread: loop. */
#include "restart.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "common/assert.h"

extern char **environ;
static char **command_line;

void
restart_remember(char **arguments)
{
    command_line = arguments;
}

_Noreturn void
restart_process(void)
{
    sigset_t none;
    QO_PRE(command_line != NULL);
    (void)sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, NULL); /* execve() keeps the mask of blocked signals. */
    /* /proc/self/exe is the binary that is running now, even if another build has since been
     * installed at its path. */
    (void)execve("/proc/self/exe", command_line, environ);
    qo_fatal(FATAL_STORAGE, "cannot restart: %s", strerror(errno));
}
