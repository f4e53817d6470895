/* See consensus/consensus.h, "The shared port". Thread: the loop; consensus_link_opening(): any. */
#include "common/assert.h"
#include "common/thread.h"
#include "links/links.h"
#include "state.h"

enum consensus_opening
consensus_link_opening(struct bytes first)
{
    if (!links_may_be_opening(first)) {
        return CONSENSUS_OPENING_NO;
    }
    return first.size >= LINKS_PREFIX_BYTES ? CONSENSUS_OPENING_YES : CONSENSUS_OPENING_MAYBE;
}

void
consensus_accept_link(struct consensus *consensus, int fd, struct tls_stream *tls,
                      struct bytes already_read)
{
    QO_PRE(thread_is(THREAD_LOOP) && consensus->environment.links != NULL);
    links_accept(consensus->environment.links, fd, tls, already_read);
}

void
consensus_port_opened(struct consensus *consensus)
{
    QO_PRE(thread_is(THREAD_LOOP) && consensus->environment.links != NULL);
    links_port_opened(consensus->environment.links);
}
