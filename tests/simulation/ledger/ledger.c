/* See ledger.h. Thread: the simulator has only one. */
#include "ledger/ledger.h"

#include "faults/network.h"
#include "ledger/auditor.h"
#include "ledger/bookkeepers.h"
#include "ledger/books.h"
#include "ledger/observer.h"
#include "ledger/traffic.h"
#include "member.h"
#include "story.h"
#include "users/user.h"
#include "users/users.h"

enum {
    BURST_GAP_US = 1000, /* The writes of a burst often share a log entry. */
    WRITE_GAP_US = 100000,
    AUDIT_GAP_US = 300000,
    STEP_US = 200000,
    FINISH_US = 600000000, /* After a jump of the clocks, an abandoned lease can last minutes. */
};

static bool is_stopped;

static void
keep_writing(void *context)
{
    if (!is_stopped) {
        traffic_send_any();
        event_plan(chance_between(1, chance_permille(500) ? BURST_GAP_US : WRITE_GAP_US), 0,
                   keep_writing, context);
    }
}

static void
keep_auditing(void *context)
{
    auditor_check(1 + (unsigned)chance_below(members_count()), false);
    event_plan(chance_between(1, AUDIT_GAP_US), 0, keep_auditing, context);
}

void
ledger_start(void)
{
    truth_set_model(&observer_model);
    machines_compile();
    bookkeepers_start();
    event_plan(1, 0, keep_writing, NULL);
    event_plan(1, 0, keep_auditing, NULL);
}

void
ledger_stop(void)
{
    is_stopped = true;
    user_set_phase(USER_RELIABLE);
    network_renew_links();
}

static bool
has_pending_timeout(void)
{
    for (uint32_t number = 0; number < LEDGER_BOOKINGS; number++) {
        if (books_next_due(books_order(number)) != 0) {
            return true;
        }
    }
    return false;
}

void
ledger_check_end(bool clocks_jumped)
{
    int64_t end_us = events_now_us() + FINISH_US;
    while (books_first_unbooked() != 0 || (!clocks_jumped && has_pending_timeout())) {
        if (events_now_us() > end_us) {
            EXPECT(books_first_unbooked() == 0, "credit %u is never booked",
                   books_first_unbooked());
            finding("a timeout never fires");
        }
        traffic_open_journal();
        int64_t until_us = events_now_us() + STEP_US;
        while (event_next(until_us)) {
        }
    }
    users_check_release();
    for (unsigned id = 1; id <= members_count(); id++) {
        auditor_check(id, true);
    }
}
