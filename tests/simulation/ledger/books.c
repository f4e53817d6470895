/* See books.h. Thread: the simulator has only one. */
#include "ledger/books.h"

#include "checks/model.h"
#include "common/assert.h"
#include "story.h"

enum { EVENTS_MAX = 1 << 15 };

static struct books_event events[EVENTS_MAX]; /* By seq. Event 0 has the absent order. */
static uint32_t last_seq, latest[LEDGER_ORDERS];
static int64_t now;

static struct books_event *
add_event(uint32_t number, const char *name, uint32_t cause)
{
    QO_PRE(last_seq + 1 < EVENTS_MAX);
    struct books_event *event = &events[last_seq + 1];
    *event = (struct books_event){.name = name,
                                  .order = *books_order(number),
                                  .previous = latest[number],
                                  .cause = cause,
                                  .issued = events[last_seq].issued};
    event->order.number = number;
    event->order.version++;
    latest[number] = ++last_seq;
    return event;
}

static void
roll_back_to(uint32_t seq)
{
    for (; last_seq > seq; last_seq--) {
        latest[events[last_seq].order.number] = events[last_seq].previous;
    }
}

static void
enter_state(struct books_order *order, bool is_open)
{
    order->is_open = is_open;
    order->entered_at = now;
    order->owes_deposit = order->owes_balance = is_open && order->number < LEDGER_BOOKINGS;
}

/* -- Transitions and their effects ------------------------------------------------------------- */

/* The payee is the party after the payer. */
static enum qo_error
pay(uint32_t cause, enum booking_party party, int64_t amount, bool is_optional)
{
    uint32_t payer = machines_account_of(events[cause].order.number, party),
             payee = machines_account_of(events[cause].order.number, party + 1);
    if (!books_order(payer)->is_open || books_order(payer)->total < amount) {
        return QO_INVALID_TRANSITION;
    }
    if (!books_order(payee)->is_open) {
        story->counts.ledger[is_optional ? LEDGER_OPTIONAL_UNDONE : LEDGER_REQUIRED_UNDONE]++;
        return QO_INVALID_TRANSITION;
    }
    add_event(payer, "pay", cause)->order.total -= amount;
    struct books_event *credit = add_event(payee, "credit", last_seq);
    credit->order.total += amount;
    credit->needs_booking = true;
    return QO_OK;
}

static enum qo_error
send_event(uint32_t number, const struct operation *operation)
{
    int64_t amount = machines_attribute(operation->attributes, "amount");
    if (!books_order(number)->is_open) {
        return QO_INVALID_TRANSITION;
    }
    if (bytes_equal(operation->event, bytes_text("close"))) {
        enter_state(&add_event(number, "close", 0)->order, false);
        return QO_OK;
    }
    add_event(number, number == LEDGER_JOURNAL ? "book" : "buy", 0)->order.total += amount;
    return QO_OK;
}

static enum qo_error
cause_effects(uint32_t seq, const struct operation *operation)
{
    if (!bytes_equal(operation->event, bytes_text("buy"))) {
        return QO_OK;
    }
    events[seq].not_done = pay(seq, PARTY_TIPPER, LEDGER_TIP, true);
    return pay(seq, PARTY_GUEST, machines_attribute(operation->attributes, "amount"), false);
}

/* -- Timeouts ---------------------------------------------------------------------------------- */

static int64_t
deposit_due(const struct books_order *order)
{
    int64_t after_ms = booking_terms[order->machine_version].deposit_ms;
    return order->owes_deposit && after_ms != 0 ? order->entered_at + after_ms * 1000 : 0;
}

int64_t
books_next_due(const struct books_order *order)
{
    int64_t deposit = deposit_due(order);
    int64_t balance =
        order->arrival - booking_terms[order->machine_version].balance_ms * INT64_C(1000);
    return order->owes_balance && (deposit == 0 || balance < deposit) ? balance : deposit;
}

void
books_fire(uint32_t booking)
{
    int64_t due = books_next_due(books_order(booking));
    EXPECT(due != 0 && due <= now, "booking-%u is charged, although no timeout is due", booking);
    struct books_event *event = add_event(booking, "charge", 0);
    if (due == deposit_due(&event->order)) {
        event->order.owes_deposit = false;
    } else {
        event->order.owes_balance = false;
    }
    event->not_done = pay(last_seq, PARTY_GUEST, LEDGER_CHARGE, true);
    story->counts.ledger[LEDGER_TIMEOUT_NOT_DONE] += event->not_done != QO_OK;
}

/* -- Creations, amendments and migrations ------------------------------------------------------ */

static enum qo_error
set_attributes(struct books_event *event, struct bytes attributes)
{
    struct books_order *order = &event->order;
    int64_t total = machines_attribute(attributes, "total"),
            room = machines_attribute(attributes, booking_terms[order->machine_version].room);
    if (total >= 0) {
        event->issued += order->number >= LEDGER_BOOKINGS ? total - order->total : 0;
        order->total = total;
    }
    order->room = room >= 0 ? room : order->room;
    for (uint32_t i = 0; i < LEDGER_BOOKINGS && order->is_open; i++) {
        if (i != order->number && books_order(i)->is_open && books_order(i)->room == order->room) {
            return QO_NOT_UNIQUE;
        }
    }
    return QO_OK;
}

static enum qo_error
create_order(uint32_t number, const struct operation *operation)
{
    if (books_order(number)->version != 0) {
        return QO_ALREADY_EXISTS;
    }
    struct books_event *event = add_event(number, "create", 0);
    event->order.machine_version = operation->machine_version;
    event->order.arrival = machines_attribute(operation->attributes, "arrival");
    event->order.room = -1;
    enter_state(&event->order, true);
    return set_attributes(event, operation->attributes);
}

static enum qo_error
amend_order(uint32_t number, const struct operation *operation)
{
    if (operation->has_expect_version &&
        operation->expect_version != books_order(number)->version) {
        return QO_VERSION_CONFLICT;
    }
    struct books_event *event = add_event(number, "@amend", 0);
    bool opens = !bytes_equal(operation->state, bytes_text("CLOSED"));
    if (operation->state.data != NULL && opens != event->order.is_open) {
        enter_state(&event->order, opens);
    }
    return set_attributes(event, operation->attributes);
}

static enum qo_error
migrate_order(uint32_t number, const struct operation *operation)
{
    const struct books_order *order = books_order(number);
    if (!order->is_open || order->machine_version >= operation->machine_version) {
        return QO_VERSION_CONFLICT;
    }
    add_event(number, "@amend", 0)->order.machine_version = operation->machine_version;
    return QO_OK;
}

enum qo_error
books_execute(const struct command *command)
{
    static enum qo_error (*const execute[])(uint32_t, const struct operation *) = {
        [OPERATION_CREATE] = create_order,
        [OPERATION_TRANSITION] = send_event,
        [OPERATION_AMEND] = amend_order,
        [OPERATION_MIGRATE] = migrate_order,
    };
    const struct operation *operations = command->operations;
    uint32_t before = last_seq;
    enum qo_error error = QO_OK;
    for (uint32_t i = 0; i < command->operations_count && error == QO_OK; i++) {
        error = execute[operations[i].kind](model_number_of(operations[i].id), &operations[i]);
        story->counts.ledger[LEDGER_BATCH_UNDONE] += error != QO_OK && i > 0;
    }
    for (uint32_t i = 0; i < command->operations_count && error == QO_OK; i++) {
        error = cause_effects(before + 1 + i, &operations[i]);
    }
    if (error != QO_OK) {
        roll_back_to(before);
    }
    return error;
}

/* -- The journal ------------------------------------------------------------------------------- */

void
books_mark_booked(uint32_t seq)
{
    EXPECT(books_event_at(seq)->needs_booking, "credit %u is booked twice", seq);
    events[seq].needs_booking = false;
    for (uint32_t older = seq; older != 0; older = events[older].previous) {
        EXPECT(!events[older].needs_booking, "credit %u is booked before credit %u", seq, older);
    }
}

uint32_t
books_first_unbooked(void)
{
    for (uint32_t seq = 1; seq <= last_seq; seq++) {
        if (events[seq].needs_booking) {
            return seq;
        }
    }
    return 0;
}

/* -- The state --------------------------------------------------------------------------------- */

void
books_set_time(int64_t time)
{
    now = time;
}

int64_t
books_time(void)
{
    return now;
}

uint32_t
books_seq(void)
{
    return last_seq;
}

const struct books_event *
books_event_at(uint64_t seq)
{
    EXPECT(seq <= last_seq, "the model has no event %llu", (unsigned long long)seq);
    return &events[seq];
}

const struct books_order *
books_order(uint32_t number)
{
    return &events[latest[number]].order;
}

const struct books_order *
books_order_at(uint32_t number, uint64_t seq)
{
    uint32_t found = latest[number];
    while (found > seq) {
        found = events[found].previous;
    }
    return &events[found].order;
}
