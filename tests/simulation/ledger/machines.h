/*
 * machines: the two machines of a ledger run (ledger.h), and the numbers of their orders.
 *
 * An *account* pays another one by an effect, which a closed account refuses. One account is the
 * *journal*, to which bookkeepers add each credit. A *booking* has a unique room. Its event `buy`
 * causes an optional payment, the tip, and then a required one. Each of its timeouts, the deposit
 * and the balance, causes an optional payment. Thread: the simulator has only one.
 */
#ifndef SIMULATION_LEDGER_MACHINES_H
#define SIMULATION_LEDGER_MACHINES_H

#include "apply/entry.h"

/* Bookings have the first numbers, and accounts the next. */
enum {
    LEDGER_BOOKINGS = 150,
    LEDGER_ACCOUNTS = 6,
    LEDGER_JOURNAL = LEDGER_BOOKINGS + LEDGER_ACCOUNTS,
    LEDGER_ORDERS,
};
enum { LEDGER_TIP = 7, LEDGER_CHARGE = 11 };

enum booking_version {
    BOOKING_FIRST = 1,
    BOOKING_RENAMED,       /* Renames the open state and the room. */
    BOOKING_LATER_DEPOSIT, /* Changes one timeout. */
    BOOKING_NO_DEPOSIT,    /* Also moves the balance, which has the same event as the deposit. */
    BOOKING_LAST = BOOKING_NO_DEPOSIT,
};

struct booking_terms {
    const char *open_state, *room;
    int deposit_ms; /* After the order has entered its state; 0 for no deposit. */
    int balance_ms; /* Before the arrival. */
};
extern const struct booking_terms booking_terms[BOOKING_LAST + 1];

/* The guest pays the hotel, and the tipper pays the waiter. */
enum booking_party { PARTY_GUEST, PARTY_HOTEL, PARTY_TIPPER, PARTY_WAITER };
uint32_t machines_account_of(uint32_t booking, enum booking_party party);

void machines_compile(void);
/* Returns the command that stores this version of `booking`, or `account` for 0. */
const struct command *machines_command(uint32_t version);
const char *machines_order_id(uint32_t number);
const char *machines_state_name(uint32_t version, bool is_open);
/* Returns an integer attribute, or the number in a string such as "room-7"; -1 if it is absent. */
int64_t machines_attribute(struct bytes attributes, const char *name);

#endif
