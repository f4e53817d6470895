/* Lets other modules send parcels to other members. A parcel is a message outside the Raft
 * protocol; parcels arrive in order as long as the connection is up. See consensus/consensus.h.
 * Thread: the loop. */
#include "common/assert.h"
#include "common/level.h"
#include "common/thread.h"
#include "state.h"

void
consensus_set_post(struct consensus *consensus, const struct consensus_post *post)
{
    QO_PRE(!consensus->started && post->parcel != NULL && post->linked != NULL);
    consensus->post = *post;
}

bool
consensus_send_parcel(struct consensus *consensus, uint32_t to, uint8_t kind, struct bytes body)
{
    const struct transport *transport = consensus->environment.transport;
    QO_PRE(thread_is(THREAD_LOOP) && body.size <= QO_LINK_PARCEL_BYTES_MAX);
    /* A member that runs the first release would close the connection if it received a parcel, so
     * the receiver must support LEVEL_4. */
    return (consensus->started || consensus->without_log) &&
           levels_of(&consensus->levels, to) >= FEATURE_MEMBER_MESSAGES &&
           transport->parcel(transport->context, to, kind, body);
}
