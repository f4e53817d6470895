/*
 * transport: the interface that carries messages between members. Implemented by links.h and by the
 * simulation. It may lose and delay messages. Messages on one connection keep their order, but
 * those on a new connection may overtake those on the previous one. Each delivered message is
 * complete, and its sender is verified. Besides the messages of libraft, it carries two other
 * kinds. Notes are small and may be lost (notes.h). Parcels are larger, and arrive in order as long
 * as the link (the connection to the member) is up (consensus/parcels.h).
 *
 * Thread: the loop. No function calls back from inside itself.
 */
#ifndef CONSENSUS_TRANSPORT_H
#define CONSENSUS_TRANSPORT_H

#include <raft.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/limits.h"

struct transport_member {
    uint32_t id;
    char address[QO_ADDRESS_MAX + 1]; /* host:port, for members and clients. */
};

/* The callbacks through which the transport notifies its user. */
struct transport_client {
    void *context;
    /* A message for libraft has arrived. If it has entries, the callback owns two blocks of memory
     * from raft_malloc(), like the receive callback of raft_io: the array of entries, and their
     * batch, which contains the data of all entries. */
    void (*message)(void *context, struct raft_message *message);
    /* A note has arrived (notes.h). `body` is borrowed until return. */
    void (*note)(void *context, uint32_t from, uint8_t kind, struct bytes body);
    /* A parcel has arrived. `body` is borrowed until return. */
    void (*parcel)(void *context, uint32_t from, uint8_t kind, struct bytes body);
    /* If `up`, a link to this member has been established. Otherwise the link was lost, together
     * with all parcels that had not arrived yet. */
    void (*linked)(void *context, uint32_t member, bool up);
    /* The process of this member has ended: its connection was reset or closed, and it immediately
     * refused a new one. Called once for each process that has ended. If the process is in fact
     * still running, the only harm is an early election. */
    void (*gone)(void *context, uint32_t member);
    /* Member `by` has rejected this node, and has proved that it knows the cluster's secret.
     * `copied` means that this process is a duplicate: it runs on a copy of a member's data
     * directory. `removed` means that this member was removed from the cluster. `recovered` means
     * that `by` has replaced the whole cluster by a new one. Only one of them is called, and only
     * once. */
    void (*copied)(void *context, uint32_t by);
    void (*removed)(void *context, uint32_t by);
    void (*recovered)(void *context, uint32_t by);
};

struct transport {
    void *context;
    /* Starts to accept connections and to deliver messages. Called once, before the other
     * functions. `client` is copied. */
    void (*start)(void *context, const struct transport_client *client);
    /* Sets the members. Messages are exchanged only with them. `members` is copied. */
    void (*members)(void *context, const struct transport_member *members, uint32_t count);
    /* Like raft_io.send: entries are borrowed until the callback, which is called exactly once,
     * later. Its status is not 0 if the message was not, or may not have been, delivered. */
    int (*send)(void *context, struct raft_io_send *request, const struct raft_message *message,
                raft_io_send_cb callback);
    /* Sends a note of at most QO_LINK_NOTE_BYTES_MAX, or drops it if there is no link. `body` is
     * copied. */
    void (*note)(void *context, uint32_t to, uint8_t kind, struct bytes body);
    /* Sends a parcel of at most QO_LINK_PARCEL_BYTES_MAX, after all messages and earlier parcels.
     * `body` is copied. Returns false if there is no link, or if too many parcels wait. */
    bool (*parcel)(void *context, uint32_t to, uint8_t kind, struct bytes body);
};

#endif
