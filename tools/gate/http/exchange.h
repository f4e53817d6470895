/*
 * exchange: an HTTP request and its response.
 *
 * server.c reads the request and calls the function `begin` of the matching route. That function
 * either responds at once, or starts a call to the cluster with exchange_call() and returns. In the
 * second case, the connection is suspended until the result arrives, and the function in
 * `exchange->then` continues the exchange. So no thread ever blocks on a node or a client.
 *
 * Thread: the loop of its connection (net/loop.h). Results arrive on a thread of
 * libquorder.
 * Memory: an exchange owns its fields, and is freed after the last byte of the response.
 */
#ifndef GATE_HTTP_EXCHANGE_H
#define GATE_HTTP_EXCHANGE_H

#include <jansson.h>
#include <microhttpd.h>
#include <stdatomic.h>

#include "budget.h"
#include "common/bytes.h"
#include "etags.h"
#include "gate_limits.h"
#include "net/loop.h"
#include "quorder.h"
#include "unsent.h"

struct caller;
struct gate;
struct route;
struct sse;
struct stream;
struct user;
struct watch;
struct websocket;
struct exchange;

/* A handler, which responds or makes another call. Its return value goes to libmicrohttpd, which
 * closes the connection on MHD_NO. */
typedef enum MHD_Result (*exchange_fn)(struct exchange *exchange);

enum { PATH_WORDS_MAX = 2 };

struct exchange {
    struct gate *gate;
    struct MHD_Connection *connection;
    struct loop *loop;
    struct loop_task flush, resumption;
    const struct route *route;
    char *words[PATH_WORDS_MAX]; /* The values of the route's placeholders, such as {id}. */
    const char *origin;          /* The header Origin of a cross-origin request, or NULL. */
    const char *allow;           /* The response header Allow, or NULL. */
    const char *method;
    json_t *error_code; /* The `code` of an error response, or NULL. */
    bool is_head;       /* The method is HEAD. */
    bool is_http_1_0;   /* It has no chunked encoding. */
    bool must_close;    /* The connection ends after the response. */
    bool counted;       /* See exchange_count(). */
    bool reading;       /* The body has not arrived completely. */
    int64_t began_us;
    uint64_t received;    /* Bytes of the body, including discarded ones. */
    struct buf body;      /* Empty until it is complete. */
    struct charge charge; /* For `body`, and for its values in `given` and `operations`. */
    struct unsent unsent_result, unsent_response;
    bool is_over_share; /* The result was dropped, because its owner has too many unsent bytes. */

    /* See login.h. */
    const char *token;              /* NULL if the request has none. */
    struct buf session;             /* The token, if it is in several cookies or in the query. */
    struct user *user;              /* The user of a valid JWT, or NULL. */
    const char *invalid_jwt;        /* Why the JWT is invalid, or NULL. */
    bool needs_key;                 /* It may become valid with new keys. */
    exchange_fn verified, admitted; /* Continue after login_verify() and login_admit(). */
    bool is_open_for_owner;         /* It counts as an open request of `user` (allowance.h). */

    json_t *given;          /* All parameters of the request, by their names in the protocol. */
    bool iso;               /* Respond with times as strings. */
    bool if_match;          /* The order must have one of the versions in the header If-Match. */
    struct etags versions;  /* The versions in the header If-Match. */
    uint32_t versions_next; /* Index in `versions` of the next one to try as `expect_version`. */
    struct qo_operation *operations; /* The operations of a batch. */
    size_t operations_count;

    exchange_fn then;      /* Continues when the connection is resumed, or NULL. */
    exchange_fn answer;    /* Continues after a successful exchange_call(). */
    struct caller *caller; /* The client for the request's token (callers.h), or NULL. */
    struct qo_result *result;
    enum qo_code refused;              /* Why libquorder did not accept the call, or QO_CODE_OK. */
    struct waiting_client *waits_with; /* The pooled client of a long poll (waiting.h). */
    struct qo_client *client;          /* The client of the latest call. */
    struct watcher *hangup;            /* Only during a long poll. */

    bool is_stream;              /* It counts for --streams-per-address (feed/outlet.h). */
    uint64_t address;            /* If so, a hash of the client's address, or of the owner. */
    int64_t ends_us;             /* When the stream's JWT expires, by the wall clock. */
    _Atomic bool is_closed;      /* Its WebSocket has ended, and waits for the stream's release. */
    struct stream *stream;       /* See feed/streams.h; or NULL. */
    struct watch *watch;         /* See watch/watch.h; or NULL. */
    struct sse *sse;             /* See feed/sse.h; or NULL. */
    struct websocket *websocket; /* See feed/websocket.h; or NULL. */

    struct exchange *next;  /* Links requests that wait for the same thing. */
    exchange_fn searched;   /* Continues after search_orders(). */
    exchange_fn summarized; /* Continues after versions_summarize(). */
    json_t *kept;           /* Data for the function that continues the exchange. */
};

/* Calls the cluster. If the call succeeds, continues with `answer`. Otherwise, responds with the
 * error. `request` has to stay valid only until exchange_call() returns. */
enum MHD_Result exchange_call(struct exchange *exchange, struct qo_request *request,
                              exchange_fn answer);
/* Calls the cluster and continues with `then`, whether or not the call succeeds. */
enum MHD_Result exchange_try(struct exchange *exchange, struct qo_request *request,
                             exchange_fn then);

/* Suspends the connection. Exactly one call of exchange_resume(), from any thread, must follow;
 * after it, `then` continues the exchange. */
void exchange_suspend(struct exchange *exchange, exchange_fn then);
void exchange_resume(struct exchange *exchange);

/* Responds with JSON; takes ownership of `answer`. */
enum MHD_Result exchange_json(struct exchange *exchange, unsigned status, json_t *answer);
/* Like exchange_json(), for an answer in MessagePack. Also sends `version`, the version of an
 * order, as ETag (unless it is 0), and one more header (unless `header` is NULL). */
enum MHD_Result exchange_versioned(struct exchange *exchange, unsigned status, struct bytes answer,
                                   uint64_t version, const char *header, const char *value);

/* Responds with `text`, whose media type is `type`. `policy` is the Content-Security-Policy. If it
 * is NULL, the response has a policy that allows no scripts and no resources. */
enum MHD_Result exchange_text(struct exchange *exchange, const char *type, const char *policy,
                              struct bytes text, enum MHD_ResponseMemoryMode mode);

/* Adds the common headers and sends `response`, of which it takes ownership. Frees the result of
 * the call and the request's body with its parameters, because a slow client can keep the exchange
 * for a long time. Every function that responds calls this one. */
enum MHD_Result exchange_respond(struct exchange *exchange, unsigned status,
                                 struct MHD_Response *response);

/* Responds with an error as JSON (problems.h), and takes ownership of `problem`. A gateway for
 * owners replaces each message (owners/errors.h), so its callers may pass NULL as `why` below. */
enum MHD_Result exchange_respond_problem(struct exchange *exchange, unsigned status,
                                         json_t *problem, unsigned retry_after_s);
/* Responds with status 400 to an invalid request. `field` may be NULL. */
enum MHD_Result exchange_reject(struct exchange *exchange, const char *field, const char *why);
/* Responds with an error of the gateway. If `retry_after_s` is 0, there is no header Retry-After.
 */
enum MHD_Result exchange_problem(struct exchange *exchange, unsigned status, const char *code,
                                 const char *why, unsigned retry_after_s);
/* Responds with the error of a call. */
enum MHD_Result exchange_failed(struct exchange *exchange);

/* Reports whether the call succeeded. If not, respond with exchange_failed(). */
bool exchange_succeeded(const struct exchange *exchange);

/* Sets whether the request is counted in `gate->requests`. At shutdown, the gateway waits for the
 * responses to the counted requests. */
void exchange_count(struct exchange *exchange, bool counted);

void exchange_free(struct exchange *exchange);

#endif
