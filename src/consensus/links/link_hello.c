/* See link_hello.h. Thread: any. */
#include "link_hello.h"

#include <stdio.h>

#include "common/assert.h"

enum {
    FLAG_SECRET = 1,
    AT_FROM = 4,
    AT_TO = 8,
    AT_PROCESS = 12,
    AT_ORIGIN = 20,
    AT_INCARNATION = 28,
    AT_NONCE = 36,
    AT_CLUSTER = AT_NONCE + HELLO_NONCE_BYTES
};

static_assert(AT_CLUSTER + QO_CLUSTER_ID_MAX + 1 == HELLO_BYTES,
              "the cluster id is the last field");

/* The request [0, 1, "peer.link", [hello]] in MessagePack, up to the type of the hello (bin 8). The
 * size of the hello follows. */
const uint8_t hello_prefix[HELLO_PREFIX_BYTES] = {0x94, 0x00, 0x01, 0xa9, 'p', 'e',  'e', 'r',
                                                  '.',  'l',  'i',  'n',  'k', 0x91, 0xc4};

const char *
hello_refusal_name(uint8_t reason)
{
    static const char *const names[] = {
#define X(name, number, text) [name] = (text),
        HELLO_REFUSAL_MAP(X)
#undef X
    };
    bool known = reason < sizeof names / sizeof names[0] && names[reason] != NULL;
    return known ? names[reason] : "unknown";
}

void
hello_write(const struct hello *hello, uint8_t out[HELLO_BYTES])
{
    size_t size = strlen(hello->cluster_id);
    memset(out, 0, HELLO_BYTES);
    out[0] = hello->version;
    out[1] = hello->has_secret ? FLAG_SECRET : 0;
    put_le32(out + AT_FROM, hello->from);
    put_le32(out + AT_TO, hello->to);
    put_le64(out + AT_PROCESS, hello->process);
    put_le64(out + AT_ORIGIN, hello->origin);
    put_le64(out + AT_INCARNATION, hello->incarnation);
    memcpy(out + AT_NONCE, hello->nonce, HELLO_NONCE_BYTES);
    memcpy(out + AT_CLUSTER, hello->cluster_id, size);
}

/* Accepts only the characters that are valid in a cluster id, followed by zeros. So the id is safe
 * to log. */
static bool
read_cluster_id(const uint8_t *at, char out[QO_CLUSTER_ID_MAX + 1])
{
    size_t size = 0;
    while (size < QO_CLUSTER_ID_MAX && at[size] != '\0') {
        char c = (char)at[size];
        if (!((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-')) {
            return false;
        }
        size++;
    }
    for (size_t i = size; i <= QO_CLUSTER_ID_MAX; i++) {
        if (at[i] != 0) {
            return false;
        }
    }
    memcpy(out, at, QO_CLUSTER_ID_MAX + 1);
    return true;
}

bool
hello_read(struct bytes bytes, struct hello *hello_out)
{
    memset(hello_out, 0, sizeof *hello_out);
    if (bytes.size == 0) {
        return false;
    }
    hello_out->version = bytes.data[0];
    if (hello_out->version != HELLO_VERSION) {
        return true;
    }
    if (bytes.size != HELLO_BYTES || bytes.data[1] > FLAG_SECRET || bytes.data[2] != 0 ||
        bytes.data[3] != 0) {
        return false;
    }
    hello_out->has_secret = bytes.data[1] == FLAG_SECRET;
    hello_out->from = get_le32(bytes.data + AT_FROM);
    hello_out->to = get_le32(bytes.data + AT_TO);
    hello_out->process = get_le64(bytes.data + AT_PROCESS);
    hello_out->origin = get_le64(bytes.data + AT_ORIGIN);
    hello_out->incarnation = get_le64(bytes.data + AT_INCARNATION);
    memcpy(hello_out->nonce, bytes.data + AT_NONCE, HELLO_NONCE_BYTES);
    return read_cluster_id(bytes.data + AT_CLUSTER, hello_out->cluster_id);
}

enum hello_refusal
hello_check(const struct hello *own, const struct hello *theirs, bool known)
{
    return theirs->version != own->version                    ? REFUSED_VERSION
           : strcmp(theirs->cluster_id, own->cluster_id) != 0 ? REFUSED_CLUSTER
           : theirs->to != own->from                          ? REFUSED_MEMBER
           : !known                                           ? REFUSED_STRANGER
           : theirs->origin != own->origin                    ? REFUSED_ORIGIN
           : theirs->has_secret != own->has_secret            ? REFUSED_SECRET_MISSING
                                                              : REFUSED_NOT;
}

#define WRITE_TEXT(...) (void)snprintf(text_out, HELLO_TEXT_MAX + 1, __VA_ARGS__)

/* The explanation is truncated after HELLO_TEXT_MAX bytes, so addresses, which may be long, come
 * last. */
void
hello_explain(enum hello_refusal reason, const struct hello *own, const struct hello *theirs,
              const char *address, char *text_out)
{
    uint32_t self = own->from, other = theirs->from;
    switch (reason) {
    case REFUSED_NOT:
        QO_ASSERT(false);
        break;
    case REFUSED_VERSION:
        WRITE_TEXT("member %u uses version %u of the link protocol, not %u", self, own->version,
                   theirs->version);
        break;
    case REFUSED_CLUSTER:
        WRITE_TEXT("member %u belongs to cluster '%s', not to '%s'", self, own->cluster_id,
                   theirs->cluster_id);
        break;
    case REFUSED_MEMBER:
        WRITE_TEXT("this is member %u, not %u: the address of a member is wrong", self, theirs->to);
        break;
    case REFUSED_STRANGER:
        WRITE_TEXT("member %u does not expect member %u there: it is not in the configuration, or "
                   "has the address of another member",
                   self, other);
        break;
    case REFUSED_ORIGIN:
        WRITE_TEXT("members %u and %u were created with different members, shards, epochs or "
                   "--insecure: compare the arguments of `quorderd init` or `restore`, or delete "
                   "the old directory after `quorderd recover`",
                   self, other);
        break;
    case REFUSED_SECRET_MISSING:
        WRITE_TEXT("member %u has a cluster secret, but member %u does not",
                   own->has_secret ? self : other, own->has_secret ? other : self);
        break;
    case REFUSED_SECRET_WRONG:
        WRITE_TEXT("members %u and %u have different cluster secrets", self, other);
        break;
    case REFUSED_INCARNATION:
        WRITE_TEXT(
            "member %u has a different data directory from the one that member %u "
            "remembers: it may have lost acknowledged data, so its old id must not vote again",
            other, self);
        break;
    case REFUSED_REMOVED:
        WRITE_TEXT("member %u was removed from the cluster, as member %u reports", other, self);
        break;
    case REFUSED_RECOVERED:
        WRITE_TEXT("`quorderd recover` on member %u has replaced the cluster of member %u, whose "
                   "directory may have writes that the new cluster does not have",
                   self, other);
        break;
    case REFUSED_PLAIN:
        WRITE_TEXT("member %u requires TLS, but member %u has no tls_cert_file", self, other);
        break;
    case REFUSED_COPY:
        WRITE_TEXT("member %u has found another process that is member %u: this one runs on a copy "
                   "of its directory. The other one is at %s",
                   self, other, address);
        break;
    case REFUSED_PLACE:
        WRITE_TEXT(
            "member %u does not reach this process at member %u's address: wait for DNS caches, "
            "listen there, use `member move`, or check `quorderd init`. Address: %s",
            self, other, address);
        break;
    }
}

struct sha256
hello_prove(struct bytes secret, bool dialled, const uint8_t dial[HELLO_BYTES],
            const uint8_t accept[HELLO_BYTES], struct bytes binding)
{
    static const char none[] = "no secret";
    const struct bytes parts[] = {
        bytes_text(dialled ? "quorder link, dialled" : "quorder link, accepted"),
        bytes_make(dial, HELLO_BYTES),
        bytes_make(accept, HELLO_BYTES),
        binding,
    };
    return hash_hmac_sha256(secret.size > 0 ? secret : bytes_text(none), parts,
                            binding.size > 0 ? 4 : 3);
}

void
hello_clean(struct bytes sentence, char *text_out)
{
    size_t size = sentence.size < HELLO_TEXT_MAX ? sentence.size : HELLO_TEXT_MAX;
    for (size_t i = 0; i < size; i++) {
        uint8_t c = sentence.data[i];
        text_out[i] = c >= ' ' && c <= '~' && c != '"' && c != '\\' ? (char)c : '.';
    }
    text_out[size] = '\0';
}
