/* See inquiry.h. Threads: main, and one for each member, because a name lookup has no timeout. */
#include "inquiry.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/assert.h"
#include "common/clock.h"
#include "common/dial.h"
#include "common/host_port.h"
#include "process/readyz.h"

enum {
    /* Members still name a leader for a moment after it has lost its majority, so a leader counts
     * only after this time. The rest of INQUIRY_US leaves time for an election. */
    SETTLE_US = 2000000,
    INQUIRY_US = 5000000,
    STEP_MS = 2000, /* For connecting, and for each read. */
    PAUSE_MS = 100,
    RESPONSE_BYTES = 1024,
};

/* Static, because a thread that is blocked outlives inquiry_ask(). */
static struct question {
    struct consensus_member member;
    _Atomic enum inquiry_answer answer; /* The highest so far. */
    _Atomic bool is_closed;             /* The host has reported that nothing listens. */
} questions[QO_MEMBERS_MAX];
static int64_t began_us;
static _Atomic bool has_ended;

static bool
await_socket(int fd, short events)
{
    struct pollfd wait = {.fd = fd, .events = events};
    errno = ETIMEDOUT;
    return poll(&wait, 1, STEP_MS) == 1;
}

/* On failure, returns false and sets errno. */
static bool
request_readyz(int fd, const struct addrinfo *where)
{
    static const char request[] = "GET /readyz HTTP/1.0\r\n\r\n";
    return (connect(fd, where->ai_addr, where->ai_addrlen) == 0 || errno == EINPROGRESS) &&
           await_socket(fd, POLLOUT) && send(fd, request, sizeof request - 1, MSG_NOSIGNAL) > 0;
}

static bool
shows_leader(struct bytes line)
{
    return bytes_equal(line, bytes_text(READYZ_OK)) ||
           bytes_equal(line, bytes_text(READYZ_CATCHING_UP)) ||
           bytes_equal(line, bytes_text(READYZ_BELOW_FLOOR)) ||
           bytes_equal(line, bytes_text(READYZ_STALLED)) ||
           bytes_equal(line, bytes_text(READYZ_JUST_ELECTED));
}

static enum inquiry_answer
read_readyz(int fd)
{
    char response[RESPONSE_BYTES] = "";
    size_t size = 0;
    ssize_t more = 0;
    while (size < sizeof response - 1 && await_socket(fd, POLLIN) &&
           (more = recv(fd, response + size, sizeof response - 1 - size, 0)) > 0) {
        size += (size_t)more;
        const char *blank = strstr(response, "\r\n\r\n");
        const char *end = blank != NULL ? strchr(blank + 4, '\n') : NULL;
        if (end != NULL) {
            struct bytes line = bytes_make(blank + 4, (size_t)(end - blank - 4));
            return shows_leader(line) ? INQUIRY_LEADER : INQUIRY_NO_LEADER;
        }
    }
    return INQUIRY_SILENT;
}

/* Tries the addresses of the member's host until one answers. */
static enum inquiry_answer
ask_member(struct question *question)
{
    struct addrinfo *found = NULL;
    enum inquiry_answer answer = INQUIRY_SILENT;
    bool is_closed = true;
    if (host_port_look_up(question->member.address, &found) != 0) {
        return answer;
    }
    for (struct addrinfo *at = found; at != NULL && answer == INQUIRY_SILENT; at = at->ai_next) {
        int fd = dial_socket(at->ai_family);
        if (fd >= 0) {
            bool is_sent = request_readyz(fd, at);
            is_closed = is_closed && !is_sent && errno == ECONNREFUSED;
            answer = is_sent ? read_readyz(fd) : answer;
            (void)close(fd);
        }
    }
    freeaddrinfo(found);
    question->is_closed = is_closed;
    return answer;
}

static void *
keep_asking(void *context)
{
    struct question *question = context;
    while (!has_ended) {
        enum inquiry_answer answer = ask_member(question);
        if (answer == INQUIRY_LEADER && clock_monotonic_us() - began_us < SETTLE_US) {
            answer = INQUIRY_NO_LEADER;
        }
        if (answer > question->answer) {
            question->answer = answer;
        }
        (void)poll(NULL, 0, PAUSE_MS);
    }
    return NULL;
}

enum inquiry_answer
inquiry_ask(const struct consensus_member *members, uint32_t count, uint32_t *member_out)
{
    QO_PRE(count > 0 && count <= QO_MEMBERS_MAX && !has_ended);
    began_us = clock_monotonic_us();
    for (uint32_t i = 0; i < count; i++) {
        pthread_t thread;
        questions[i].member = members[i];
        if (pthread_create(&thread, NULL, keep_asking, &questions[i]) != 0) {
            qo_fatal(FATAL_MEMORY, "cannot start a thread to ask the members");
        }
        (void)pthread_detach(thread);
    }
    uint32_t best = 0;
    while (!has_ended) {
        bool are_closed = true;
        (void)poll(NULL, 0, PAUSE_MS);
        for (uint32_t i = 0; i < count; i++) {
            best = questions[i].answer > questions[best].answer ? i : best;
            are_closed = are_closed && questions[i].is_closed;
        }
        has_ended = are_closed || questions[best].answer == INQUIRY_LEADER ||
                    clock_monotonic_us() - began_us >= INQUIRY_US;
    }
    *member_out = best;
    return questions[best].answer;
}
