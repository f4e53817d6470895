/*
 * parcels: the kinds of parcels. A parcel is a message outside the Raft protocol that one member
 * sends to another with consensus_send_parcel(). Members of different releases exchange them, so
 * the meaning of a kind never changes. The comment next to each kind names the file that describes
 * the contents of such a parcel.
 */
#ifndef CONSENSUS_PARCELS_H
#define CONSENSUS_PARCELS_H

enum parcel_kind {
    PARCEL_FORWARD_REQUESTS = 1, /* engine/forward.h */
    PARCEL_FORWARD_ANSWERS = 2,  /* engine/forward.h */
    PARCEL_REBUILD = 3,          /* rebuild/messages.h */
    PARCEL_FORWARD_OFFER = 4,    /* engine/forward.h */
    PARCEL_JOIN = 5,             /* server/members/joins.h: the role that the sender wants, u8 */
    PARCEL_MEMBERS = 6,          /* consensus/members/news.c */
    PARCEL_REPORT = 7,           /* server/members/reports.h */
    PARCEL_PLACES = 8,           /* consensus/members/news.c */
    PARCEL_CLEAN = 9,            /* server/retention/cleans.h */
    PARCEL_WAITING = 10,         /* server/consumers/waiting.h */
    PARCEL_CONNECTIONS = 11,     /* server/status/connections.h */
    PARCEL_OUTAGE = 12,          /* engine/grace_format.h */
    PARCEL_FORWARD_CANCELS = 13, /* engine/forward.h */
};

#endif
