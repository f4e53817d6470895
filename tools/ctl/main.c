/*
 * quorderctl: controls orders, machines, the feed and the cluster from the command line.
 *
 * Thread: main.
 */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/arguments.h"
#include "cli/failures.h"
#include "cli/help.h"
#include "cli/output.h"
#include "commands.h"
#include "ctl.h"
#include "root.h"
#include "tools/text.h"

enum { TIMEOUT_MS_DEFAULT = 5000 };

/* Returns whether to check --node before running the command. The commands that are listed here
 * need no node, or report an unreachable one themselves. */
static bool
needs_node_check(const struct command *command)
{
    return command->run != run_ping && command->run != run_feed_tail &&
           command->run != run_machine_check && command->run != run_machine_import &&
           command->run != run_cert_ca && command->run != run_cert_make &&
           command->run != run_completion;
}

static int
run_command(struct ctl *ctl, int argc, char **argv)
{
    bool help = false;
    bool version = false;
    int status = arguments_read(ctl, argc, argv, &help, &version);
    if (status != EXIT_OK) {
        return status;
    }
    if (version) {
        printf("quorderctl " QO_TOOLS_VERSION "\n");
        return EXIT_OK;
    }
    if (ctl->arguments_count > 0 && strcmp(ctl->arguments[0], "help") == 0) {
        ctl->arguments++;
        ctl->arguments_count--;
        help = true;
    }
    const struct command *command = arguments_find_command(ctl, help, &status);
    if (command == NULL) {
        return status;
    }
    if (help) {
        help_print_command(stdout, command);
        return EXIT_OK;
    }
    status = arguments_check(ctl, command);
    if (status == EXIT_OK && needs_node_check(command)) {
        status = ctl_check_node(ctl);
    }
    return status == EXIT_OK ? command->run(ctl) : status;
}

/* Returns the errno of a failed write to standard output, or 0. */
static int
flush_output(void)
{
    if (ctl_output_error() != 0) {
        return ctl_output_error();
    }
    errno = 0;
    if (fflush(stdout) == 0 && ferror(stdout) == 0) {
        /* NFS may report a full disk only when the file is closed. */
        return close(STDOUT_FILENO) == 0 || errno == EBADF ? 0 : errno;
    }
    if (errno != 0) {
        return errno;
    }
    /* An earlier write has failed, and its errno is lost. poll() shows whether the reader has
     * closed the pipe. */
    struct pollfd out = {.fd = STDOUT_FILENO};
    return poll(&out, 1, 0) > 0 && (out.revents & POLLERR) != 0 ? EPIPE : EIO;
}

static void
exit_as_if_killed(int number)
{
    _exit(128 + number);
}

int
main(int argc, char **argv)
{
    /* If the reader goes away (`| head`), a write fails, and the program ends without a message. */
    (void)signal(SIGPIPE, SIG_IGN);
    if (getpid() == 1) { /* The first process of a container ignores signals without a handler. */
        (void)signal(SIGTERM, exit_as_if_killed);
        (void)signal(SIGINT, exit_as_if_killed);
    }
    stderr = text_guard(stderr);
    struct ctl *ctl = mem_zalloc(sizeof *ctl);
    ctl->argc = argc;
    ctl->line = mem_alloc(((size_t)argc + 1) * sizeof *ctl->line);
    memcpy(ctl->line, argv, ((size_t)argc + 1) * sizeof *ctl->line);
    ctl->timeout_ms = TIMEOUT_MS_DEFAULT;
    int status = run_command(ctl, argc, argv);
    qo_client_close(ctl->client);
    root_close(ctl->root);
    int error = flush_output();
    if (error != 0 && error != EPIPE) {
        fprintf(stderr, "quorderctl: cannot write the output: %s.\n", strerror(error));
        status = status == EXIT_OK ? EXIT_ERROR : status;
    }
    json_decref(ctl->brought);
    mem_free(ctl->line);
    mem_free(ctl);
    return status;
}
