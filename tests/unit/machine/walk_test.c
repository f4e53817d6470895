/*
 * Goal: the machines in cluster/definitions accept exactly the intended events in each state, and
 * each event leads to the intended state.
 *
 * Method: a table for each machine, written by hand and not taken from the compiled form. Every
 * pair of state and event is tried; a pair that is not in the table must be refused.
 */
#include "support/test.h"

#include "common/arena.h"
#include "unit/machine/support.h"

struct way {
    const char *from, *event, *to;
    const char *bring; /* The attributes that the event sends; see put_list(). */
    bool restart;
};

struct timeout {
    const char *state, *event;
    int64_t after_us;
};

struct expectation {
    const char *file;
    const char *states; /* Separated by spaces, sorted. `*` follows a final state, `>` precedes the
                           initial one. */
    const char *events; /* Sorted. */
    const char *create; /* The attributes of the creation. */
    const char *carry;  /* All attributes that earlier events may have set. */
    const struct way *ways;
    size_t ways_count;
    const struct timeout *timeouts;
    size_t timeouts_count;
};

#define SECONDS INT64_C(1000000)
#define MINUTES (60 * SECONDS)
#define HOURS (60 * MINUTES)
#define DAYS (24 * HOURS)

/* -- Expectations ---------------------------------------------------------------------------- */

static const struct way order_tracking_ways[] = {
    {"CREATED", "confirm", "CONFIRMED", "", false},
    {"CREATED", "cancel", "CANCELLED", "cancel_reason=CUSTOMER", false},
    {"CONFIRMED", "pack", "PACKED", "", false},
    {"CONFIRMED", "cancel", "CANCELLED", "cancel_reason=OUT_OF_STOCK", false},
    {"PACKED", "ship", "SHIPPED", "carrier=POST tracking_number=T1", false},
    {"PACKED", "cancel", "CANCELLED", "cancel_reason=FRAUD", false},
    {"SHIPPED", "locate", "SHIPPED", "location=Bern", false},
    {"SHIPPED", "out_for_delivery", "OUT_FOR_DELIVERY", "", false},
    {"OUT_FOR_DELIVERY", "locate", "OUT_FOR_DELIVERY", "location=Thun", false},
    {"OUT_FOR_DELIVERY", "attempt_failed", "SHIPPED", "failed_attempts=1", false},
    {"OUT_FOR_DELIVERY", "deliver", "DELIVERED", "received_by=neighbour", false},
};

static const struct way order_ways[] = {
    {"CREATED", "pay", "PAID", "payment_id=P1", false},
    {"CREATED", "correct", "CREATED", "address={}", false},
    {"CREATED", "cancel", "CANCELLED", "", false},
    {"CREATED", "expire", "CANCELLED", "", false},
    {"PAID", "correct", "PAID", "address={}", false},
    {"PAID", "ship", "SHIPPED", "tracking_id=T1", false},
    {"PAID", "cancel", "CANCELLED", "cancel_reason=late refund_cents=100", false},
    {"SHIPPED", "deliver", "DELIVERED", "", false},
    {"SHIPPED", "return", "RETURNED", "return_reason=DAMAGED", false},
    {"DELIVERED", "return", "RETURNED", "refund_cents=5 return_reason=CHANGED_MIND", false},
    {"DELIVERED", "complete", "COMPLETED", "", false},
    {"CANCELLED", "pay", "PAID_LATE", "payment_id=P1", false},
    {"CANCELLED", "close", "CLOSED", "", false},
    {"PAID_LATE", "reopen", "PAID", "", false},
    {"PAID_LATE", "refund", "CLOSED", "refund_cents=100", false},
};
static const struct timeout order_timeouts[] = {{"CREATED", "expire", 30 * MINUTES},
                                                {"DELIVERED", "complete", 30 * DAYS},
                                                {"CANCELLED", "close", 30 * DAYS}};

static const struct way food_delivery_ways[] = {
    {"PLACED", "confirm", "CONFIRMED", "prep_minutes=20", false},
    {"PLACED", "reject", "REJECTED", "reject_reason=TOO_BUSY", false},
    {"PLACED", "no_answer", "REJECTED", "", false},
    {"PLACED", "cancel", "CANCELLED", "", false},
    {"CONFIRMED", "prepare", "PREPARING", "", false},
    {"CONFIRMED", "delay", "CONFIRMED", "prep_minutes=30", false},
    {"CONFIRMED", "cancel", "CANCELLED", "cancel_reason=hungry", false},
    {"PREPARING", "delay", "PREPARING", "prep_minutes=40", false},
    {"PREPARING", "ready", "READY", "", false},
    {"PREPARING", "cancel", "CANCELLED", "", false},
    {"READY", "assign_driver", "DRIVER_ASSIGNED", "distance_km=3 driver_id=D1", false},
    {"READY", "cancel", "CANCELLED", "", false},
    {"DRIVER_ASSIGNED", "assign_driver", "DRIVER_ASSIGNED", "driver_id=D2", true},
    {"DRIVER_ASSIGNED", "no_answer", "REJECTED", "", false},
    {"DRIVER_ASSIGNED", "unassign_driver", "READY", "driver_id=nil", false},
    {"DRIVER_ASSIGNED", "pick_up", "PICKED_UP", "", false},
    {"DRIVER_ASSIGNED", "cancel", "CANCELLED", "", false},
    {"PICKED_UP", "deliver", "DELIVERED", "left_at_the_door=true", false},
    {"PICKED_UP", "cancel", "REFUNDED", "cancel_reason=cold refund_cents=900", false},
};
static const struct timeout food_delivery_timeouts[] = {{"PLACED", "no_answer", 5 * MINUTES},
                                                        {"DRIVER_ASSIGNED", "no_answer", HOURS}};

static const struct way checkout_ways[] = {
    {"SHIPPING", "enter_shipping", "PAYMENT", "reserved_until=5 shipping_address={}", false},
    {"SHIPPING", "renew", "SHIPPING", "reserved_until=6", true},
    {"SHIPPING", "expire", "FAILED", "", false},
    {"PAYMENT", "enter_payment", "REVIEW", "payment_method=CARD reserved_until=7", false},
    {"PAYMENT", "back", "SHIPPING", "reserved_until=8", false},
    {"PAYMENT", "renew", "PAYMENT", "reserved_until=9", true},
    {"PAYMENT", "expire", "FAILED", "", false},
    {"REVIEW", "back", "PAYMENT", "reserved_until=10", false},
    {"REVIEW", "renew", "REVIEW", "reserved_until=11", true},
    {"REVIEW", "place", "PLACING", "reserved_until=12", false},
    {"REVIEW", "expire", "FAILED", "", false},
    {"PLACING", "confirm", "CONFIRMED", "order_id=O1", false},
    {"PLACING", "fail", "FAILED", "error=declined", false},
    {"PLACING", "no_answer", "FAILED", "", false},
    {"FAILED", "confirm", "CONFIRMED", "order_id=O2", false},
    {"FAILED", "give_up", "LEFT", "", false},
    {"FAILED", "retry", "PAYMENT", "error=nil reserved_until=13 shipping_address={}", false},
};
static const struct timeout checkout_timeouts[] = {{"SHIPPING", "expire", 30 * MINUTES},
                                                   {"PAYMENT", "expire", 30 * MINUTES},
                                                   {"REVIEW", "expire", 30 * MINUTES},
                                                   {"PLACING", "no_answer", 2 * MINUTES},
                                                   {"FAILED", "give_up", 30 * DAYS}};

static const struct way delivery_ways[] = {
    {"CREATED", "pick_up", "PICKED_UP", "delivery_order_number=N1", false},
    {"PICKED_UP", "deliver", "DELIVERED", "", false},
    {"PICKED_UP", "fail", "DELIVERY_FAILED", "failure_reason=LOST", false},
    {"DELIVERED", "confirm", "DELIVERY_CONFIRMED", "", false},
    {"DELIVERY_FAILED", "try_again", "REPLACED", "next_id=D2", false},
    {"DELIVERY_FAILED", "escalate", "PENDING_BY_OPERATOR", "", false},
};
static const struct timeout delivery_timeouts[] = {{"DELIVERED", "confirm", 72 * HOURS}};

static const struct way bench_ways[] = {
    {"A", "go", "B", "note=x", false},
    {"B", "back", "A", "", false},
};
static const struct timeout bench_timeouts[] = {{"A", "go", 72 * HOURS}};

static const struct way marketplace_ways[] = {
    {"created", "approve", "approved", "approved_at=1506942420000000", false},
    {"created", "cancel", "canceled", "", false},
    {"created", "mark_unavailable", "unavailable", "", false},
    {"approved", "invoice", "invoiced", "", false},
    {"approved", "process", "processing", "", false},
    {"approved", "ship", "shipped", "carrier_at=1507146900000000", false},
    {"approved", "cancel", "canceled", "", false},
    {"approved", "mark_unavailable", "unavailable", "", false},
    {"invoiced", "process", "processing", "", false},
    {"invoiced", "ship", "shipped", "carrier_at=1507146900000000", false},
    {"invoiced", "cancel", "canceled", "", false},
    {"invoiced", "mark_unavailable", "unavailable", "", false},
    {"processing", "ship", "shipped", "carrier_at=1507146900000000", false},
    {"processing", "cancel", "canceled", "", false},
    {"processing", "mark_unavailable", "unavailable", "", false},
    {"shipped", "deliver", "delivered", "delivered_at=1507670700000000", false},
    {"shipped", "cancel", "canceled", "", false},
};

#define WAYS(table) table, sizeof(table) / sizeof(table)[0]

static const struct expectation expectations[] = {
    {"cluster/definitions/order-tracking.yaml",
     "CANCELLED* CONFIRMED >CREATED DELIVERED* OUT_FOR_DELIVERY PACKED RETURNED* SHIPPED",
     "attempt_failed cancel confirm deliver locate out_for_delivery pack ship",
     "customer_id=C1 order_number=N1", "carrier=POST tracking_number=T0", WAYS(order_tracking_ways),
     NULL, 0},
    {"cluster/definitions/order.yaml",
     "CANCELLED CLOSED* COMPLETED* >CREATED DELIVERED PAID PAID_LATE RETURNED* SHIPPED",
     "cancel close complete correct deliver expire pay refund reopen return ship",
     "currency=CHF customer_id=C1 items=[] total_cents=100", "payment_id=P0 tracking_id=T0",
     WAYS(order_ways), WAYS(order_timeouts)},
    {"cluster/definitions/food-delivery.yaml",
     "CANCELLED* CONFIRMED DELIVERED* DRIVER_ASSIGNED PICKED_UP >PLACED PREPARING READY REFUNDED* "
     "REJECTED*",
     "assign_driver cancel confirm delay deliver no_answer pick_up prepare ready reject "
     "unassign_driver",
     "customer_id=C1 items=[] payment_id=P1 restaurant_id=R1 total_cents=2500",
     "driver_id=D0 prep_minutes=5 refund_cents=1", WAYS(food_delivery_ways),
     WAYS(food_delivery_timeouts)},
    {"cluster/definitions/checkout.yaml",
     "CONFIRMED* FAILED LEFT* PAYMENT PLACING REVIEW >SHIPPING",
     "back confirm enter_payment enter_shipping expire fail give_up no_answer place renew retry",
     "basket=[] customer_id=C1 reserved_until=4",
     "order_id=O0 payment_method=CARD shipping_address={}", WAYS(checkout_ways),
     WAYS(checkout_timeouts)},
    {"cluster/definitions/delivery.yaml",
     ">CREATED DELIVERED DELIVERY_CONFIRMED* DELIVERY_FAILED PENDING_BY_OPERATOR* PICKED_UP "
     "REPLACED*",
     "confirm deliver escalate fail pick_up try_again",
     "customer_id=C1 ordering_id=O1 payment_id=P1",
     "delivery_order_number=N0 failure_reason=DAMAGED", WAYS(delivery_ways),
     WAYS(delivery_timeouts)},
    {"cluster/definitions/bench.yaml", ">A B", "back go", "", "note=y", WAYS(bench_ways),
     WAYS(bench_timeouts)},
    {"cluster/definitions/marketplace.yaml",
     "approved canceled* >created delivered* invoiced processing shipped unavailable*",
     "approve cancel deliver invoice mark_unavailable process ship",
     "customer_id=C1 estimated_at=9 purchased_at=1", "approved_at=2 carrier_at=3 delivered_at=4",
     WAYS(marketplace_ways), NULL, 0},
};
enum { MACHINES = sizeof expectations / sizeof expectations[0] };

/* -- Comparing ------------------------------------------------------------------------------- */

static const struct way *
find_expected_transition(const struct expectation *want, struct bytes from, struct bytes event)
{
    for (size_t i = 0; i < want->ways_count; i++) {
        if (bytes_equal(bytes_text(want->ways[i].from), from) &&
            bytes_equal(bytes_text(want->ways[i].event), event)) {
            return &want->ways[i];
        }
    }
    return NULL;
}

/* Compares names and their order, and which states are initial and final. */
static void
compare_names(const struct expectation *want, const struct machine *machine)
{
    char copy[1024];
    uint16_t index = 0;
    (void)snprintf(copy, sizeof copy, "%s", want->states);
    char *rest = copy;
    for (char *word = strtok_r(rest, " ", &rest); word != NULL; word = strtok_r(rest, " ", &rest)) {
        bool initial = word[0] == '>', final = word[strlen(word) - 1] == '*';
        word += initial;
        word[strlen(word) - final] = '\0';
        if (machine_state_find(machine, bytes_text(word)) != index ||
            !bytes_equal(machine_state_name(machine, index), bytes_text(word)) ||
            (machine_initial(machine) == index) != initial ||
            machine_state_final(machine, index) != final) {
            fail_msg("%s: state %s is not as marked, or not number %u", want->file, word, index);
        }
        index++;
    }
    assert_int_equal(machine_state_count(machine), index);
    index = 0;
    (void)snprintf(copy, sizeof copy, "%s", want->events);
    rest = copy;
    for (char *word = strtok_r(rest, " ", &rest); word != NULL; word = strtok_r(rest, " ", &rest)) {
        if (machine_event_find(machine, bytes_text(word)) != index) {
            fail_msg("%s: event %s is not number %u", want->file, word, index);
        }
        index++;
    }
    assert_int_equal(machine_event_count(machine), index);
}

/* Appends the attributes that an order has before the event: those in `carry` and `create` that are
 * not in `bring`. */
static void
put_attributes_before_event(struct buf *out, const struct expectation *want, const char *bring)
{
    struct buf create = {0}, carry = {0}, brought = {0}, all = {0};
    put_list(&create, want->create);
    put_list(&carry, want->carry);
    put_list(&brought, bring);
    attributes_merge(&all, buf_bytes(&create), buf_bytes(&carry));
    struct attributes_builder builder = attributes_build(out);
    struct attributes_iterator iterator = attributes_begin(buf_bytes(&all));
    struct attribute attribute, unused;
    while (attributes_next(&iterator, &attribute)) {
        if (!attributes_find(buf_bytes(&brought), attribute.name, &unused)) {
            attributes_append(&builder, attribute.name, attribute.type, attribute.value);
        }
    }
    (void)attributes_built(&builder);
    buf_free(&create);
    buf_free(&carry);
    buf_free(&brought);
    buf_free(&all);
}

static void
compare_creation(const struct expectation *want, const struct machine *machine)
{
    struct buf brought = {0}, out = {0};
    struct arena arena = {0};
    struct machine_step step;
    struct machine_refusal refusal;
    put_list(&brought, want->create);
    const struct machine_command command = {.brought = buf_bytes(&brought), .arena = &arena};
    assert_int_equal(machine_create(machine, &command, &out, &step, &refusal), QO_OK);
    assert_int_equal(step.to, machine_initial(machine));
    buf_free(&brought);
    buf_free(&out);
    arena_free(&arena);
}

/* Decides an event and compares the result with the table. Returns whether it was accepted. */
static bool
compare_step(const struct expectation *want, const struct machine *machine,
             const struct machine_command *command, const struct way *way)
{
    struct buf out = {0};
    struct machine_step step;
    struct machine_refusal refusal;
    enum qo_error result = machine_transition(machine, command, &out, &step, &refusal);
    buf_free(&out); /* The lists in `step` are invalid now, and not needed. */
    struct bytes state = machine_state_name(machine, command->state);
    struct bytes event = machine_event_name(machine, command->event);
    if (way == NULL) {
        if (result != QO_INVALID_TRANSITION || refusal.error != result ||
            machine_accepts(machine, command->state, command->event)) {
            fail_msg("%s: %.*s in %.*s is not refused", want->file, BYTES_FORMAT(event),
                     BYTES_FORMAT(state));
        }
        return false;
    }
    if (result != QO_OK || !machine_accepts(machine, command->state, command->event)) {
        fail_msg("%s: %.*s in %.*s is refused (%s)", want->file, BYTES_FORMAT(event),
                 BYTES_FORMAT(state), error_code(result));
    }
    bool stays = strcmp(way->from, way->to) == 0;
    if (!bytes_equal(machine_state_name(machine, step.to), bytes_text(way->to)) ||
        step.stays != stays || step.restart != way->restart) {
        fail_msg("%s: %.*s in %.*s leads elsewhere", want->file, BYTES_FORMAT(event),
                 BYTES_FORMAT(state));
    }
    return true;
}

static void
accepts_exactly_the_expected_events(void **state)
{
    (void)state;
    for (size_t i = 0; i < MACHINES; i++) {
        const struct expectation *want = &expectations[i];
        struct machine *machine = open_file(want->file);
        size_t allowed = 0;
        compare_names(want, machine);
        compare_creation(want, machine);
        for (uint16_t from = 0; from < machine_state_count(machine); from++) {
            uint16_t events[QO_EVENTS_MAX];
            uint32_t listed = 0, count = machine_allowed(machine, from, events);
            for (uint16_t event = 0; event < machine_event_count(machine); event++) {
                const struct way *way = find_expected_transition(
                    want, machine_state_name(machine, from), machine_event_name(machine, event));
                struct buf held = {0}, brought = {0};
                struct arena arena = {0};
                put_attributes_before_event(&held, want, way == NULL ? "" : way->bring);
                put_list(&brought, way == NULL ? "" : way->bring);
                struct machine_command command = {.state = from,
                                                  .event = event,
                                                  .held = buf_bytes(&held),
                                                  .brought = buf_bytes(&brought),
                                                  .id = bytes_text("O1"),
                                                  .arena = &arena};
                if (compare_step(want, machine, &command, way)) {
                    assert_true(listed < count && events[listed] == event);
                    listed++;
                    allowed++;
                }
                buf_free(&held);
                buf_free(&brought);
                arena_free(&arena);
            }
            assert_int_equal(listed, count);
        }
        assert_int_equal(allowed, want->ways_count); /* Every row of the table was used. */
        machine_close(machine);
    }
}

static void
has_exactly_the_expected_timeouts(void **state)
{
    (void)state;
    for (size_t i = 0; i < MACHINES; i++) {
        const struct expectation *want = &expectations[i];
        struct machine *machine = open_file(want->file);
        size_t found = 0;
        for (uint16_t s = 0; s < machine_state_count(machine); s++) {
            int64_t after_us;
            uint16_t event;
            if (!machine_state_timeout(machine, s, &after_us, &event)) {
                continue;
            }
            for (size_t t = 0; t < want->timeouts_count; t++) {
                const struct timeout *timeout = &want->timeouts[t];
                found +=
                    bytes_equal(machine_state_name(machine, s), bytes_text(timeout->state)) &&
                    bytes_equal(machine_event_name(machine, event), bytes_text(timeout->event)) &&
                    after_us == timeout->after_us;
            }
            /* Each timeout of the machine adds 1,000, and 1 more if it is in the table. So the sum
             * shows both missing and extra timeouts. */
            found += 1000;
        }
        assert_int_equal(found, 1001 * want->timeouts_count);
        machine_close(machine);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(accepts_exactly_the_expected_events),
        cmocka_unit_test(has_exactly_the_expected_timeouts),
    };
    return cmocka_run_group_tests_name("machine/walk", tests, NULL, NULL);
}
