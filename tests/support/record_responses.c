/*
 * record_responses: a preloaded library that appends the HTTP responses of quorder-gate to the file
 * QO_RESPONSES, for harness/recordings.py. It records the bytes that libmicrohttpd sends, so the
 * kind of client does not matter. The gateway encrypts HTTPS only afterwards (net/tunnel.h).
 *
 * Thread: any. Only one thread uses a connection, and each record is one atomic append.
 */
#include <fcntl.h>
#include <microhttpd.h>
#include <stdarg.h>
#include <stdbool.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include "preload.h"

#define ORIGINAL(name) REAL(__typeof__(&(name)), name)

enum { FILES_MAX = 1 << 20, DAEMONS_MAX = 1024 };
enum record_kind { RECORD_CONNECTION, RECORD_METHOD, RECORD_PATH, RECORD_TIMES, RECORD_OUTPUT };

struct handler {
    MHD_AccessHandlerCallback function;
    void *context;
};

static int recording = -1;
static _Atomic bool is_recorded[FILES_MAX];

static void
require(bool condition, const char *action)
{
    if (!condition) {
        (void)fprintf(stderr, "record_responses: cannot %s\n", action);
        abort();
    }
}

static bool
records(int fd)
{
    return fd >= 0 && fd < FILES_MAX && is_recorded[fd];
}

static void
append_record(int fd, enum record_kind kind, const void *data, size_t size)
{
    uint32_t head[] = {(uint32_t)fd, kind, (uint32_t)size};
    struct iovec parts[] = {{head, sizeof head}, {NULL, size}};
    memcpy(&parts[1].iov_base, &data, sizeof data); /* iov_base is not const. */
    require(writev(recording, parts, 2) == (ssize_t)(sizeof head + size), "write a record");
}

/* -- Requests -------------------------------------------------------------------------------- */

static enum MHD_Result
/* NOLINTNEXTLINE(readability-function-size): the library dictates the signature. */
record_request(void *context, struct MHD_Connection *connection, const char *path,
               const char *method, const char *version, const char *data, size_t *size,
               void **state)
{
    const struct handler *handler = context;
    int fd = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
    if (*state == NULL && records(fd)) {
        append_record(fd, RECORD_METHOD, method, strlen(method));
        append_record(fd, RECORD_PATH, path, strlen(path));
        const char *times = MHD_lookup_connection_value(connection, MHD_GET_ARGUMENT_KIND, "times");
        if (times != NULL) {
            append_record(fd, RECORD_TIMES, times, strlen(times));
        }
    }
    return handler->function(handler->context, connection, path, method, version, data, size,
                             state);
}

/* Only the main thread starts daemons. */
struct MHD_Daemon *
MHD_start_daemon(unsigned flags, uint16_t port, MHD_AcceptPolicyCallback apc, void *apc_cls,
                 MHD_AccessHandlerCallback dh, void *dh_cls, ...)
{
    static struct handler handlers[DAEMONS_MAX];
    static size_t count;
    const char *path = getenv("QO_RESPONSES");
    if (recording < 0 && path != NULL) {
        recording = open(path, O_WRONLY | O_APPEND | O_CLOEXEC);
    }
    require(recording >= 0, "open QO_RESPONSES");
    require(count < DAEMONS_MAX, "record so many daemons");
    struct handler *handler = &handlers[count++];
    *handler = (struct handler){dh, dh_cls};
    va_list options;
    va_start(options, dh_cls);
    struct MHD_Daemon *daemon =
        MHD_start_daemon_va(flags, port, apc, apc_cls, record_request, handler, options);
    va_end(options);
    return daemon;
}

/* -- Connections ----------------------------------------------------------------------------- */

enum MHD_Result
MHD_add_connection(struct MHD_Daemon *daemon, MHD_socket client_socket, const struct sockaddr *addr,
                   socklen_t addrlen)
{
    require(client_socket < FILES_MAX, "record so many connections");
    is_recorded[client_socket] = true;
    append_record(client_socket, RECORD_CONNECTION, "", 0);
    return ORIGINAL(MHD_add_connection)(daemon, client_socket, addr, addrlen);
}

int
close(int fd)
{
    if (records(fd)) {
        is_recorded[fd] = false;
    }
    return ORIGINAL(close)(fd);
}

ssize_t
send(int fd, const void *buf, size_t n, int flags)
{
    ssize_t sent = ORIGINAL(send)(fd, buf, n, flags);
    if (sent > 0 && records(fd)) {
        append_record(fd, RECORD_OUTPUT, buf, (size_t)sent);
    }
    return sent;
}

ssize_t
sendmsg(int fd, const struct msghdr *message, int flags)
{
    ssize_t sent = ORIGINAL(sendmsg)(fd, message, flags);
    size_t left = sent > 0 && records(fd) ? (size_t)sent : 0;
    for (const struct iovec *part = message->msg_iov; left > 0; part++) {
        size_t size = left < part->iov_len ? left : part->iov_len;
        append_record(fd, RECORD_OUTPUT, part->iov_base, size);
        left -= size;
    }
    return sent;
}
