/*
 * Computes the digest, a running hash with which members compare their states. For each log entry,
 * the input of the hash is collected in a buffer called the trail. Thread: state.
 *
 *   digest  = H(digest, entry), once for each executed entry; H is hash_digest()
 *   entry   = index:le64 time:le64 outcome*
 *   outcome = command:le32 operation:le32 code:le32 value:le64
 *
 * `time` is the entry's time, but never earlier than the time of the previous entry. `code` is an
 * `enum trail_code` or the error number of a refusal. `value` depends on the code:
 *   - the event's seq, for an applied or repeated operation and for the error request_id_reused
 *   - the order's version, for the errors already_exists and version_conflict
 *   - the number of the definition, for a definition that is new or was already stored
 *   - the value that `enum trail_code` (state.h) describes, or 0, for all other codes
 *
 * An atomic group of operations (COMMAND_GROUP) has an outcome for each operation if it succeeds,
 * and a single outcome if it fails. The digest does not depend on the format in which the store
 * keeps data, with two exceptions: the values of TRAIL_CONSUMER and TRAIL_AUDITED are hashes of
 * stored rows.
 *
 * Each shard has a digest of the contents of its events, made from their chain hashes. After an
 * erasure, it must not depend on the old hashes, which would confirm a guess of an erased value.
 *   - From level 8 on, it is the XOR of the last chain hash of each order. An erasure replaces the
 *     hash of its own order, so all differences in other data remain visible.
 *   - Below level 8, it is a running hash that each erasure restarts. This hides the differences
 *     that the members have not compared yet.
 */
#include "common/assert.h"
#include "common/level.h"
#include "state.h"
#include "store/forget.h"

void
trail_begin(struct apply *apply, uint64_t index)
{
    buf_clear(&apply->trail);
    buf_put_le64(&apply->trail, index);
    buf_put_le64(&apply->trail, (uint64_t)apply->applied.time);
}

void
trail_add(struct apply *apply, uint32_t command, uint32_t operation, uint32_t code, uint64_t value)
{
    buf_put_le32(&apply->trail, command);
    buf_put_le32(&apply->trail, operation);
    buf_put_le32(&apply->trail, code);
    buf_put_le64(&apply->trail, value);
}

void
trail_refusal(struct apply *apply, uint32_t command, uint32_t operation,
              const struct outcome *outcome)
{
    uint64_t value = outcome->error == QO_REQUEST_ID_REUSED ? outcome->seq : outcome->version;
    trail_add(apply, command, operation, (uint32_t)outcome->error, value);
    apply->counters.refusals++;
}

void
trail_end(struct apply *apply)
{
    QO_PRE(apply->trail.size > 0); /* trail_begin() was called. */
    apply->applied.digest = hash_digest(apply->applied.digest, buf_bytes(&apply->trail));
}

static void
toggle_chain(struct digest *sum, const struct sha256 *chain)
{
    put_le64(sum->bytes, get_le64(sum->bytes) ^ get_le64(chain->bytes));
    put_le64(sum->bytes + 8, get_le64(sum->bytes + 8) ^ get_le64(chain->bytes + 8));
}

void
digest_add_change(struct apply *apply, const struct change *change)
{
    struct digest *shard = &apply->applied.shards[change->shard];
    if (apply->applied.level < FEATURE_SUMMED_DIGESTS) {
        *shard = hash_digest(*shard, bytes_make(change->chain.bytes, sizeof change->chain.bytes));
        return;
    }
    if (change->before_seq > apply->digest_base) {
        toggle_chain(shard, &change->before);
    }
    toggle_chain(shard, &change->chain);
}

void
digest_begin_sums(struct apply *apply)
{
    memset(apply->applied.shards, 0, sizeof apply->applied.shards);
    apply->digest_base = apply->applied.seq;
    store_put_digest_base(apply->store, apply->digest_base);
}

void
digest_restart(struct apply *apply, uint32_t shard)
{
    uint8_t seq[8];
    put_le64(seq, apply->applied.seq);
    apply->applied.shards[shard] = hash_digest((struct digest){{0}}, bytes_make(seq, sizeof seq));
}

struct digest
apply_digest_at(const struct applied_point *point, uint32_t shards)
{
    return hash_digest(point->digest, bytes_make(point->shards, shards * sizeof point->shards[0]));
}

struct digest
apply_digest(const struct apply *apply)
{
    return apply_digest_at(&apply->applied, apply->shards);
}
