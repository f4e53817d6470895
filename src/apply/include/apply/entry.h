/*
 * entry: a log entry, encoded by the leader and decoded by the state thread of every member.
 *
 * An entry is a header and commands. Each field of a command is encoded with a tag that identifies
 * it. A node never skips a command that it does not understand: the process exits (FATAL_LEVEL) if
 * the command has an unknown kind or tag, or if the entry has a level above LEVEL_NEWEST. A remark
 * such as LEVEL_4 below names the lowest level of the cluster (common/level.h) at which a command
 * or field is used. An optional field of type struct bytes is absent if its `data` is NULL.
 *
 *   header  magic:le32 format:u8 level:u8 cut_tag:le16 length:le32 crc:le32 node:le32 count:le32
 *           incarnation:le64 counter:le64 term:le64 time:le64
 *   length  the size of the entry before it is padded with zeros to a multiple of 8 bytes
 *   crc     CRC-32C over all other bytes of the entry, without the padding
 *
 * Thread: any; pure. Memory: a decoded entry points into the bytes from which it was decoded.
 */
#ifndef APPLY_ENTRY_H
#define APPLY_ENTRY_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/limits.h"
#include "store/record.h"

/* The name that the proposer gives the entry. No other entry ever has the same name. The proposer
 * uses it to find the requests that wait for the results. */
struct entry_name {
    uint32_t node;
    uint64_t incarnation; /* A random number that identifies the node's data directory. */
    uint64_t counter;
};

struct entry_header {
    struct entry_name name;
    uint64_t term; /* The term in which the entry was proposed. */
    int64_t time;  /* The leader's clock, in microseconds. */
    uint32_t count;
    /* The level that a member must support to execute the entry. If it is 0, entry_end() writes
     * LEVEL_1. */
    uint8_t level;
    /* LEVEL_8: the value of apply_cut_tag() that the proposer knew. If it is 0, the entry is always
     * executed completely. */
    uint16_t cut_tag;
};

enum operation_kind {
    OPERATION_CREATE = 1,
    OPERATION_TRANSITION = 2,
    OPERATION_AMEND = 3, /* LEVEL_4: corrects an order manually. */
    /* LEVEL_8: moves a live order of `machine` up to `machine_version`, unless that has a hazard.
     */
    OPERATION_MIGRATE = 4,
};

struct operation {
    enum operation_kind kind;
    struct bytes id;
    struct bytes machine; /* create */
    /* For create and amend: the version of the machine. If it is 0, a creation uses the latest
     * version at this point of the log, and an amendment keeps the order's version. */
    uint32_t machine_version;
    struct bytes event; /* transition */
    /* For amend: the new state. If it is absent, the order stays in the state of the same name,
     * even if its machine version changes. For create, from LEVEL_5 on: the state in which the
     * order is created directly. If it is absent, the machine decides the state. */
    struct bytes state;
    bool has_expect_version;
    uint64_t expect_version;
    struct bytes expect_state;  /* data NULL: none */
    struct bytes actor, reason; /* data NULL: none */
    /* A list of attributes in the format of common/attributes.h, called a canonical list. A nil
     * value removes the attribute from the order. */
    struct bytes attributes;
    /* LEVEL_4: optional. A canonical list with a single attribute, which selects resources. The
     * value of this attribute is a list of choices. A choice is a string, or from LEVEL_5 on also a
     * list of strings or a map of counts. The order gets the first choice whose resources are
     * available. From LEVEL_5 on, the machine's conditions must also allow the choice. */
    struct bytes first_of;
    /* LEVEL_4, for create and transition: the time at which an imported order entered its new
     * state, or 0 for now. */
    int64_t since;
    /* LEVEL_5, for create with `state`: the time at which an imported order was created. If it is
     * 0, `since` is used. */
    int64_t created;
    bool is_migration; /* LEVEL_8, for amend: see apply/migration.h. */
    uint8_t accepted;  /* For migrate: the hazards that do not prevent it, as in struct hazards. */
    /* LEVEL_8, for create: optional. A canonical list with a map for each kind of resources, from
     * names to the capacities that they must have. */
    struct bytes expect_capacity;
    uint64_t undoes;     /* LEVEL_10, for amend: see struct event_record. */
    bool refuses_hazard; /* LEVEL_14, for amend: HAZARD_STOCK prevents it. */
};

enum command_kind {
    COMMAND_GROUP = 1,
    COMMAND_TIMER = 2,
    COMMAND_DEFINITION = 3,
    COMMAND_LEVEL = 4,
    COMMAND_MEMBER = 5,    /* LEVEL_4 */
    COMMAND_RESOURCE = 6,  /* LEVEL_4 */
    COMMAND_TAKE = 7,      /* LEVEL_4 */
    COMMAND_ACCESS = 8,    /* LEVEL_5 */
    COMMAND_KEEP = 10,     /* LEVEL_5 */
    COMMAND_FORGET = 11,   /* LEVEL_5 */
    COMMAND_CONSUMER = 12, /* LEVEL_5 */
    COMMAND_PAUSE = 13,    /* LEVEL_9 */
    /* 9 is not a command: it marks a struct caller (entry.c). */
};

#define EPOCH_ANY UINT32_MAX
/* As `ends_epoch`, ends the pause of a cluster that was restored or recovered below LEVEL_9. For
 * earlier releases, it is an epoch that the cluster is not in, so they compute the same digest. */
#define EPOCH_RESUMES (UINT32_MAX - 1)
/* Likewise, opens a closed cluster (store/closure.h) of any level. */
#define EPOCH_OPENS (UINT32_MAX - 2)

enum member_change {
    MEMBER_GIVEN = 1, /* An id was given to a joining member. */
    MEMBER_MOVED = 2, /* A member has a new address. */
    MEMBER_GONE = 3,  /* A member has left the cluster. */
};

/* Takes up to `limit` of the oldest orders in a state, by sending `event` to each of them. */
struct take {
    struct bytes machine, state, event;
    /* An optional canonical list. Only orders that have all these attribute values are taken. */
    struct bytes match;
    struct bytes attributes; /* The event's attributes, a canonical list. */
    struct bytes actor;      /* data NULL: none */
    struct bytes trace;      /* data NULL: none */
    uint32_t limit;
    /* LEVEL_10: see apply/take.h. If it is absent, the command itself searches the oldest orders.
     */
    struct bytes candidates;
    bool covers_aliases; /* LEVEL_10: the orders may have any name of a renamed state. */
};

/* A principal is a service or a person with rights (docs/reference/methods/access.md).
 * Clients that know the cluster's secret have the principal `root`, which is not in the store. */
#define ACCESS_ROOT "root"

/* The client that has sent a command. LEVEL_5. A command without a caller comes from a member, or
 * from a client without a principal. */
struct caller {
    struct bytes principal; /* data NULL: none */
    /* SHA-256 of the client's token. It is absent if the client has proved its identity with a
     * certificate or the cluster's secret. */
    struct bytes token;
    uint8_t right; /* The right that the command needs (common/right.h). */
    /* Method and target for the audit record, which is written if the command succeeds. If `method`
     * is absent, no record is written. COMMAND_DEFINITION ignores `target`, and records
     * machine@version instead. */
    struct bytes method, target;
};

enum access_change {
    ACCESS_PUT = 1,    /* Adds or changes a principal. */
    ACCESS_REMOVE = 2, /* Removes a principal. */
    ACCESS_SET = 3,    /* Turns access control on or off. */
    ACCESS_RECORD = 4, /* Only writes the audit record of its caller. */
};

/* A change of access control. `roles`, `machines` and `tokens` are lists: their items are sorted
 * and without duplicates, and each item follows its length, which takes one byte
 * (buf_put_bytes8()). If a list has data NULL, ACCESS_PUT keeps the principal's present list. */
struct access {
    uint8_t change; /* enum access_change */
    bool on;        /* ACCESS_SET */
    struct bytes name;
    bool has_rights;
    uint64_t rights; /* Bits of enum right. */
    struct bytes roles, machines;
    struct bytes tokens; /* A list with the SHA-256 of each token. */
};

/* Erases a person's data from an order: at once if the order has ended, otherwise after its end. If
 * the erasure takes several commands (apply/retention/forget.c), the actor and reason of the first
 * one are used. A command without a reason only continues an erasure that an earlier command has
 * begun. */
struct forget {
    struct bytes id;
    struct bytes actor;  /* data NULL: none */
    struct bytes reason; /* data NULL: none */
};

enum keep_action {
    KEEP_REMOVE = 1,  /* Removes a machine's events before `seq`, and old ended orders. */
    KEEP_HOLD = 2,    /* Adds a hold, or changes its `seq`. */
    KEEP_RELEASE = 3, /* Removes a hold. */
    /* The next two repair the data of clusters that have run at level 5. They need LEVEL_6. */
    /* Lowers the machine's first kept seq from `seq` to `from`. The machine has had no event in
     * between. Does nothing if the first kept seq is not `seq`. */
    KEEP_LOWER = 4,
    /* Erases the personal data of event `from`, an amendment whose order was removed, unless `from`
     * is 0. Records that no other such event precedes `seq` (struct store_repair). */
    KEEP_REPAIR = 5,
    /* LEVEL_6. Forgets the order of event `from` for the machine's `forget`, unless `from` is 0.
     * Records that all such events before `seq` are done (apply/forget_due.h). */
    KEEP_FORGET = 6,
};

/* Removes data whose retention period is over, or changes a hold. A hold has a name, and prevents
 * the removal of all events after a seq. */
struct keep {
    uint8_t action;    /* enum keep_action */
    struct bytes name; /* The name of the hold. */
    /* The machine whose data is removed, or that the hold covers. If it is absent, the hold covers
     * all machines. */
    struct bytes machine;
    bool has_seq; /* If false, the hold prevents every removal. */
    uint64_t seq;
    /* KEEP_REMOVE, KEEP_FORGET: the number of the machine's latest definition when the leader
     * computed `seq`. If the machine has a newer definition when the command is executed, nothing
     * is removed, because the new retention period may be longer. */
    uint32_t definition;
    /* LEVEL_6. KEEP_REMOVE: none of the removed events precedes this seq; 0 if that is unknown. */
    uint64_t from;
    bool refuses_hazard; /* LEVEL_14. KEEP_HOLD: HAZARD_HOLD prevents it. */
};

/* A decoded command points to structs in the arena that was passed to entry_next(). */
struct command {
    enum command_kind kind;
    const struct caller *caller; /* NULL: none. */
    /* COMMAND_GROUP: operations that succeed or fail together. `atomic` is true for an atomic
     * order.batch, whose errors contain the index of the operation. */
    bool atomic;
    /* COMMAND_GROUP, LEVEL_4: the command is decided and answered, but writes nothing. A dry run
     * has no request id. */
    bool dry_run;
    /* COMMAND_GROUP with one transition, LEVEL_7: only the roles in which the actor owns the order
     * count (machine/owners.h). */
    bool as_owner;
    struct bytes request_id; /* data NULL: none */
    struct bytes trace;      /* data NULL: none */
    struct content_digest content;
    uint32_t operations_count;
    struct operation *operations;
    /* COMMAND_TIMER */
    struct bytes timer_id;
    uint64_t timer_entered_version;
    int64_t timer_deadline;
    /* COMMAND_DEFINITION */
    struct bytes compiled, source;
    /* COMMAND_LEVEL. `level` becomes the cluster's level if it is higher than the current one. If
     * the cluster is still in the epoch `ends_epoch`, a new epoch begins (include/PROTOCOL.md
     * explains epochs). If `ends_epoch` is 0, the epoch does not change. */
    uint8_t level;
    uint32_t ends_epoch; /* EPOCH_ANY always begins a new epoch. */
    bool secures;        /* LEVEL_14: if the epoch begins, access control is turned on. */
    bool resumes; /* COMMAND_PAUSE: ends the pause of all timeouts, instead of beginning it. */
    /* COMMAND_MEMBER */
    uint8_t member_change; /* enum member_change */
    uint32_t member;
    struct bytes address;        /* MEMBER_MOVED */
    const struct take *take;     /* COMMAND_TAKE */
    const struct access *access; /* COMMAND_ACCESS */
    const struct forget *forget; /* COMMAND_FORGET */
    const struct keep *keep;     /* COMMAND_KEEP */
    /* COMMAND_CONSUMER: see consumer_command_encode(). CONSUMER_DONE may also have operations. */
    struct bytes consumer;
    bool refuses_hazard; /* LEVEL_14. CONSUMER_PUT: HAZARD_FILTER prevents it. */
    /* COMMAND_RESOURCE: sets the capacity of a resource. */
    struct bytes resource_kind, resource_name;
    int64_t capacity, expect_capacity;
    bool has_expect_capacity;
};

/* Encodes an entry into `buf`: call entry_begin(), entry_add() for each command, then entry_end().
 * Commands may also be encoded into another buffer first and appended as bytes. */
void entry_begin(struct buf *buf);
void entry_add(struct buf *buf, const struct command *command);
/* Writes the header, including the checksum, and adds the padding. */
void entry_end(struct buf *buf, const struct entry_header *header);

struct arena;

/* Reads the header without checking the rest. Returns false if the bytes have no header. */
bool entry_peek(struct bytes entry, struct entry_header *header_out);
/* Checks length and checksum and reads the header. Returns false if the bytes are not an entry. The
 * caller must check the level before it reads the commands. */
bool entry_open(struct bytes entry, struct entry_header *header_out, struct cursor *commands_out);
/* Reads the next command; its operations are in `arena`. Call it header.count times. Returns false
 * if the command is malformed or of an unknown kind. The node cannot execute such an entry, and the
 * caller must terminate the process. */
bool entry_next(struct cursor *commands, struct arena *arena, struct command *command_out);

#endif
