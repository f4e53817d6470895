/*
 * link_hello: the messages of an opening, the exchange in which the two sides of a new connection
 * check each other. links.h describes their order. A hello, with which a side introduces itself,
 * has a fixed size (`0` is a zero byte, and `:32` means 32 bytes):
 *
 *   version:u8 flags:u8 0 0  from:le32 to:le32  process:le64  origin:le64 incarnation:le64 nonce:32
 *   cluster id:64, filled with zeros
 *
 * The version is always the first byte. The hello of another version may have another size.
 * A refusal consists of reason:u8 and an explanation for the log file, called its sentence.
 * Releases before 0.4.0 must stop for `recovered` too, but do not know it. So it is sent as
 * `removed`, with its own number as one more byte after the sentence.
 *
 * Thread: any; pure.
 */
#ifndef CONSENSUS_LINKS_LINK_HELLO_H
#define CONSENSUS_LINKS_LINK_HELLO_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/hash.h"
#include "common/limits.h"

enum {
    HELLO_VERSION = 2,
    HELLO_BYTES = 132,
    HELLO_NONCE_BYTES = 32,
    HELLO_PREFIX_BYTES = 15, /* The size of hello_prefix. */
    HELLO_TEXT_MAX = 200,    /* Bytes of the sentence in a refusal. */
};

struct hello {
    uint8_t version;
    bool has_secret;
    uint32_t from, to;
    /* A random number that the sender's process has chosen at its start. */
    uint64_t process;
    uint64_t origin, incarnation; /* Identify the cluster and the sender's data directory. */
    uint8_t nonce[HELLO_NONCE_BYTES];
    char cluster_id[QO_CLUSTER_ID_MAX + 1];
};

/* X(name, number in the protocol, name in logs) */
#define HELLO_REFUSAL_MAP(X)                                                                       \
    X(REFUSED_VERSION, 1, "version")                                                               \
    X(REFUSED_CLUSTER, 2, "cluster")                                                               \
    X(REFUSED_MEMBER, 3, "member")                                                                 \
    X(REFUSED_STRANGER, 4, "stranger")                                                             \
    X(REFUSED_SECRET_MISSING, 5, "secret_missing")                                                 \
    X(REFUSED_SECRET_WRONG, 6, "secret_wrong")                                                     \
    X(REFUSED_ORIGIN, 7, "birth")                                                                  \
    X(REFUSED_INCARNATION, 8, "incarnation")                                                       \
    X(REFUSED_COPY, 9, "copy")                                                                     \
    X(REFUSED_PLACE, 10, "place")                                                                  \
    X(REFUSED_REMOVED, 11, "removed")                                                              \
    X(REFUSED_PLAIN, 12, "tls")                                                                    \
    X(REFUSED_RECOVERED, 13, "recovered")

enum hello_refusal {
    REFUSED_NOT = 0,
#define X(name, number, text) name = (number),
    HELLO_REFUSAL_MAP(X)
#undef X
};

/* Returns the name in logs, or "unknown". */
const char *hello_refusal_name(uint8_t reason);

/* The first bytes of every link. They are followed by one byte with the size of the hello. */
extern const uint8_t hello_prefix[HELLO_PREFIX_BYTES];

void hello_write(const struct hello *hello, uint8_t out[HELLO_BYTES]);

/* Returns false if the bytes are not a hello. If the hello has an unknown version, returns true and
 * sets nothing but the version. */
bool hello_read(struct bytes bytes, struct hello *hello_out);

/* Compares this side's hello, `own`, with the other side's. Returns why the other side must be
 * refused, or REFUSED_NOT. `known` is true if the other side is a member. If this side dialled, the
 * other side must also be the member that was dialled. */
enum hello_refusal hello_check(const struct hello *own, const struct hello *theirs, bool known);

/* Writes the sentence of a refusal to `text_out`, which has HELLO_TEXT_MAX + 1 bytes. `address` is
 * the other side's address in this member's configuration, or NULL if the other side is not a
 * member. */
void hello_explain(enum hello_refusal reason, const struct hello *own, const struct hello *theirs,
                   const char *address, char *text_out);

/* Returns the proof that a side knows the cluster's secret. The proof is valid only for one
 * connection: it covers both hellos and, with TLS, `binding`, a secret of the TLS connection
 * (link_stream_binding()). `dialled` is true for the proof of the side that dialled. If the cluster
 * has no secret, a fixed string takes its place. */
struct sha256 hello_prove(struct bytes secret, bool dialled, const uint8_t dial[HELLO_BYTES],
                          const uint8_t accept[HELLO_BYTES], struct bytes binding);

/* Copies a received sentence for a log line, with a dot for each character that is not printable.
 * `text_out` has HELLO_TEXT_MAX + 1 bytes. */
void hello_clean(struct bytes sentence, char *text_out);

#endif
