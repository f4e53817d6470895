/* See auditor.h. Thread: the simulator has only one. */
#include "ledger/auditor.h"

#include "checks/truth.h"
#include "ledger/books.h"
#include "member.h"
#include "store/registry.h"
#include "story.h"
#include "users/user.h"

/* The record is valid until the next call. Its version is 0 if the order does not exist. */
static struct order_record
read_record(struct store_view *view, uint32_t number)
{
    static struct buf encoded;
    struct order_record record = {0};
    buf_clear(&encoded);
    if (store_view_get_order(view, bytes_text(machines_order_id(number)), &encoded)) {
        bool decoded = order_record_decode(buf_bytes(&encoded), &record);
        QO_ASSERT(decoded);
    }
    return record;
}

static void
check_money(struct store_view *view)
{
    int64_t sum = 0, issued = books_event_at(store_view_applied(view)->seq)->issued;
    for (uint32_t number = LEDGER_BOOKINGS; number < LEDGER_JOURNAL; number++) {
        const struct order_record record = read_record(view, number);
        sum += record.version == 0 ? 0 : machines_attribute(record.attributes, "total");
    }
    EXPECT(sum == issued, "member %u: the accounts have %lld of %lld", member_running(),
           (long long)sum, (long long)issued);
}

static void
expect_field(const struct books_order *order, const char *field, int64_t stored, int64_t expected)
{
    EXPECT(stored == expected, "member %u: %s@%u has the %s %lld, not %lld", member_running(),
           machines_order_id(order->number), order->machine_version, field, (long long)stored,
           (long long)expected);
}

static bool
has_state(const struct books_order *order, const struct machine *machine, uint16_t state)
{
    return machine_version(machine) == order->machine_version &&
           bytes_equal(machine_state_name(machine, state),
                       bytes_text(machines_state_name(order->machine_version, order->is_open)));
}

/* An overdue timeout may have any deadline from its own time up to `now`. */
static void
check_deadline(const struct books_order *order, int64_t deadline, int64_t now)
{
    int64_t due = books_next_due(order);
    if (due == 0 || deadline < due || deadline > now) {
        expect_field(order, "deadline", deadline, due);
    }
}

static void
check_order(struct store_view *view, uint32_t number, bool verifies_chain)
{
    const struct books_order *order = books_order_at(number, store_view_applied(view)->seq);
    const struct order_record record = read_record(view, number);
    const char *id = machines_order_id(number);
    char why[FEED_WHY_MAX];
    EXPECT(record.version == order->version, "member %u: %s has the wrong version",
           member_running(), id);
    if (order->version == 0) {
        return;
    }
    const struct definition *definition =
        registry_get(store_registry(store_view_store(view)), REGISTRY_PUBLISHED, record.definition);
    EXPECT(has_state(order, definition->machine, record.state), "member %u: %s has the wrong state",
           member_running(), id);
    expect_field(order, "total", machines_attribute(record.attributes, "total"), order->total);
    expect_field(order, "room",
                 machines_attribute(record.attributes, booking_terms[order->machine_version].room),
                 order->room);
    expect_field(order, "entered_at", record.entered_at, order->entered_at);
    check_deadline(order, record.deadline, record.updated_at);
    EXPECT(!verifies_chain || feed_verify_order(view, bytes_text(id), why), "member %u: %s: %s",
           member_running(), id, why);
}

static bool
lists_refusal(struct bytes not_done, enum qo_error expected)
{
    if (not_done.data == NULL) {
        return expected == QO_OK;
    }
    struct wire_reader list = wire_reader_of(not_done);
    struct bytes first;
    if (wire_read_array(&list) != 1 || !wire_skip(&list, &first)) {
        return false;
    }
    struct wire_reader code = wire_reader_of(user_field(first, "code"));
    return bytes_equal(wire_read_text(&code), bytes_text(error_code(expected)));
}

static bool
check_event(void *context, const struct event_record *event, const struct definition *definition)
{
    uint64_t *checked_seq = context;
    const struct books_event *expected = books_event_at(++*checked_seq);
    const struct books_order *order = &expected->order;
    struct bytes name = event->event == RECORD_NONE ? bytes_text("create")
                        : event->event == RECORD_AMEND
                            ? bytes_text("@amend")
                            : machine_event_name(definition->machine, event->event);
    bool same = event->seq == *checked_seq && model_number_of(event->id) == order->number &&
                event->version == order->version && bytes_equal(name, bytes_text(expected->name)) &&
                has_state(order, definition->machine, event->to) &&
                event->cause_seq == expected->cause &&
                lists_refusal(event->not_done, expected->not_done);
    EXPECT(same, "member %u: event %llu differs from the model's `%s` of %s", member_running(),
           (unsigned long long)*checked_seq, expected->name, machines_order_id(order->number));
    check_deadline(order, event->deadline, event->at);
    return true;
}

static void
audit_member(void *context)
{
    static uint64_t checked_seqs[MEMBERS_MAX + 1];
    const bool *verifies_chains = context;
    uint64_t *checked_seq = &checked_seqs[member_running()];
    struct store_view *view = store_view_begin(member_store(member_running()));
    check_money(view);
    while (*checked_seq < store_view_applied(view)->seq) {
        const struct feed_filter filter = {.from_seq = *checked_seq + 1, .limit = QO_LIMIT_MAX};
        struct feed_page page = feed_read(view, &filter, check_event, checked_seq);
        EXPECT(page.given > 0, "member %u: the feed ends early", member_running());
    }
    for (uint32_t number = 0; number < LEDGER_ORDERS; number++) {
        check_order(view, number, *verifies_chains);
    }
    store_view_end(view);
    story->counts.ledger[LEDGER_AUDITS]++;
    member_skip_turn();
}

void
auditor_check(unsigned id, bool verifies_chains)
{
    if (member_up(id)) {
        member_run(id, audit_member, &verifies_chains);
    }
}
