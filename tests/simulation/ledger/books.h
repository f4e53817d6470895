/*
 * books: the model of a ledger run (ledger.h). It is a list of events, each with a copy of its
 * order, and shares no rules with the code under test. Unlike a migration, it knows which timeout
 * is the deposit and which the balance. Thread: the simulator has only one.
 */
#ifndef SIMULATION_LEDGER_BOOKS_H
#define SIMULATION_LEDGER_BOOKS_H

#include "common/error.h"
#include "ledger/machines.h"

struct books_order {
    uint32_t number, machine_version;
    uint64_t version; /* 0 if the order does not exist. */
    bool is_open;
    int64_t total, entered_at;
    /* Only for a booking. */
    int64_t room, arrival;
    bool owes_deposit, owes_balance;
};

struct books_event {
    const char *name;
    struct books_order order; /* After the event. */
    uint32_t previous, cause; /* The seqs of the order's previous event and of the cause, or 0. */
    enum qo_error not_done;   /* The result of its optional effect. */
    int64_t issued;           /* All money that creations and amendments have added so far. */
    bool needs_booking;       /* A credit that is not in the journal yet. */
};

void books_set_time(int64_t time);
/* Executes the command's operations and then their effects, or else returns the first refusal. */
enum qo_error books_execute(const struct command *command);
/* Fires the booking's next timeout. Ends the run if none is due. */
void books_fire(uint32_t booking);
/* Ends the run unless `seq` is the oldest credit of its account that is not booked yet. */
void books_mark_booked(uint32_t seq);

int64_t books_time(void);
uint32_t books_seq(void);
const struct books_event *books_event_at(uint64_t seq);
const struct books_order *books_order(uint32_t number);
const struct books_order *books_order_at(uint32_t number, uint64_t seq);
/* These two return 0 if there is none. */
int64_t books_next_due(const struct books_order *order);
uint32_t books_first_unbooked(void);

#endif
