/*
 * assert: assertions, which are on in every build, and fatal errors.
 *
 * A node that detects an impossible state stops. If it continued, it could give wrong answers; the
 * cluster can continue without it. Data from outside (sockets, files, definitions) is never
 * asserted: it is checked, and rejected with an error. Thread: any.
 */
#ifndef COMMON_ASSERT_H
#define COMMON_ASSERT_H

#include <assert.h> /* static_assert */
#include <errno.h>
#include <stdbool.h>

/* Conditions must be cheap and have no side effects. */
#define QO_PRE(cond) QO_CHECK("precondition", cond)   /* The caller has a bug. */
#define QO_POST(cond) QO_CHECK("postcondition", cond) /* This function has a bug. */
#define QO_ASSERT(cond) QO_CHECK("assertion", cond)
#define QO_IMPLIES(a, b) (!(a) || (b))
#define QO_CHECK(kind, cond) ((cond) ? (void)0 : assert_failed(kind, #cond, __FILE__, __LINE__))

/* QO_VERIFY is checked only in debug, simulation and sanitizer builds, so its condition may be
 * expensive, such as a walk over a whole structure. */
#if defined(QO_VERIFY_ON)
#define QO_VERIFY(cond) QO_CHECK("verification", cond)
#else
#define QO_VERIFY(cond) ((void)sizeof(cond))
#endif

/* Logs the condition, its file and line, and the index from assert_set_log_index() if one is set.
 * Then calls abort(). */
_Noreturn void assert_failed(const char *kind, const char *cond, const char *file, int line);

/* The place in the log that a thread executes. Failed assertions and fatal errors log it. */
struct log_position {
    unsigned long long index; /* 0 between entries. */
    unsigned command;         /* Counted from 1. 0 before and after the entry's commands. */
};

/* Set and return the position of this thread. A new index resets the command. */
void assert_set_log_index(unsigned long long index);
void assert_set_command(unsigned command);
struct log_position assert_position(void);
/* Makes this thread also write each new position to `mirror`. NULL ends that. */
void assert_mirror_position(volatile struct log_position *mirror);

/* Errors that end a node, but are not bugs. The number is the exit status of quorderd.
 * docs/operate/troubleshooting.md explains each one. */
#define QO_FATAL_MAP(X)                                                                            \
    X(FATAL_CONFIG, 10, "configuration")                                                           \
    X(FATAL_DIRECTORY, 11, "data directory")                                                       \
    X(FATAL_STORAGE, 12, "storage")                                                                \
    X(FATAL_CORRUPT, 13, "corruption")                                                             \
    X(FATAL_DIGEST, 14, "digest")                                                                  \
    X(FATAL_RAFT, 15, "consensus")                                                                 \
    X(FATAL_MEMORY, 16, "memory")                                                                  \
    X(FATAL_LEVEL, 17, "newer entry")                                                              \
    X(FATAL_NETWORK, 18, "network")                                                                \
    X(FATAL_REMOVED, 19, "removed")                                                                \
    X(FATAL_COPY, 20, "copy")

enum fatal_reason {
#define X(name, status, text) name = (status),
    QO_FATAL_MAP(X)
#undef X
};

/* Chooses the fatal reason for the errno of a failed operation on a path. Returns FATAL_DIRECTORY
 * if the path or its owner is wrong. Otherwise returns FATAL_STORAGE: the disk has a problem, and
 * the next start may succeed. */
static inline enum fatal_reason
fatal_of_path(int error)
{
    switch (error) {
    case ENOENT:
    case EEXIST:
    case ENOTDIR:
    case EISDIR:
    case EACCES:
    case EPERM:
    case ELOOP:
    case ENAMETOOLONG:
        return FATAL_DIRECTORY;
    default:
        return FATAL_STORAGE;
    }
}

/* Makes qo_fatal() first call `handler` for FATAL_CORRUPT. The handler may exit. NULL removes it.
 * Thread: main, while no store is open. */
void fatal_handle_corruption(void (*handler)(void));

/* Logs the reason and ends the process with its exit status. Nothing is flushed or closed:
 * everything that was acknowledged is durable already. */
_Noreturn void qo_fatal(enum fatal_reason reason, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

#endif
