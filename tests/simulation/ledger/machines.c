/* See machines.h. Thread: the simulator has only one. */
#include "ledger/machines.h"

#include <stdio.h>

#include "checks/model.h"
#include "common/attributes.h"
#include "machine/machine.h"
#include "story.h"

enum { SOURCE_MAX = 2048 };
_Static_assert((int)LEDGER_BOOKINGS <= (int)MODEL_ORDERS, "truth.c tracks each booking's timer");

const struct booking_terms booking_terms[BOOKING_LAST + 1] = {
    [BOOKING_FIRST] = {"OPEN", "room", 400, 1000},
    [BOOKING_RENAMED] = {"BOOKED", "suite", 400, 1000},
    [BOOKING_LATER_DEPOSIT] = {"BOOKED", "suite", 900, 1000},
    [BOOKING_NO_DEPOSIT] = {"BOOKED", "suite", 0, 2000},
};

static const char account_source[] =
    "machine: account\n"
    "version: 1\n"
    "initial: OPEN\n"
    "attributes:\n"
    "  amount: {type: integer}\n"
    "  payee: {type: string}\n"
    "  source: {type: integer}\n"
    "  total: {type: integer}\n"
    "states: {OPEN: {}, CLOSED: {final: true}}\n"
    "events:\n"
    "  pay:\n"
    "    from: OPEN\n"
    "    requires: [amount, payee]\n"
    "    when: amount <= total\n"
    "    set: {total: total - amount}\n"
    "    then: [{order: payee, event: credit, with: [amount]}]\n"
    "  credit: {from: OPEN, requires: [amount], set: {total: total + amount}}\n"
    "  book: {from: OPEN, requires: [amount, source], set: {total: total + amount}}\n"
    "  close: {from: OPEN, to: CLOSED}\n";

static struct command commands[BOOKING_LAST + 1];

static const char *
booking_source(uint32_t version)
{
    const struct booking_terms *terms = &booking_terms[version];
    const char *open = terms->open_state;
    char *source = mem_alloc(SOURCE_MAX), deposit[64] = "";
    if (terms->deposit_ms != 0) {
        (void)snprintf(deposit, sizeof deposit, "{after: %dms, event: charge}, ",
                       terms->deposit_ms);
    }
    (void)snprintf(
        source, SOURCE_MAX,
        "machine: booking\n"
        "version: %u\n%s"
        "initial: %s\n"
        "attributes:\n"
        "  amount: {type: integer}\n"
        "  arrival: {type: timestamp, required: true}\n"
        "  guest: {type: string}\n"
        "  hotel: {type: string}\n"
        "  %s: {type: string, required: true, immutable: true, unique: true}\n"
        "  tipper: {type: string}\n"
        "  total: {type: integer}\n"
        "  waiter: {type: string}\n"
        "states:\n"
        "  %s: {timeouts: [%s{at: arrival - %dms, event: charge}]}\n"
        "  CLOSED: {final: true}\n"
        "events:\n"
        "  buy:\n"
        "    from: %s\n"
        "    requires: [amount]\n"
        "    set: {total: total + amount}\n"
        "    then:\n"
        "      - {order: tipper, event: pay, with: {amount: %d, payee: waiter}, optional: true}\n"
        "      - {order: guest, event: pay, with: {amount: amount, payee: hotel}}\n"
        "  charge:\n"
        "    from: %s\n"
        "    then: [{order: guest, event: pay, with: {amount: %d, payee: hotel}, optional: true}]\n"
        "  close: {from: %s, to: CLOSED}\n",
        version,
        version == BOOKING_RENAMED
            ? "migrate: {states: {OPEN: BOOKED}, attributes: {room: suite}}\n"
            : "",
        open, terms->room, open, deposit, terms->balance_ms, open, LEDGER_TIP, open, LEDGER_CHARGE,
        open);
    return source;
}

void
machines_compile(void)
{
    for (uint32_t version = 0; version <= BOOKING_LAST; version++) {
        const struct bytes source =
            bytes_text(version == 0 ? account_source : booking_source(version));
        struct buf compiled = {0};
        struct machine_error error;
        enum qo_error status = machine_compile(source, &compiled, &error);
        EXPECT(status == QO_OK, "definition %u does not compile: line %u: %s", version, error.line,
               error.why);
        commands[version] = (struct command){
            .kind = COMMAND_DEFINITION, .compiled = buf_bytes(&compiled), .source = source};
    }
}

const struct command *
machines_command(uint32_t version)
{
    return &commands[version];
}

uint32_t
machines_account_of(uint32_t booking, enum booking_party party)
{
    return LEDGER_BOOKINGS + (booking + party) % LEDGER_ACCOUNTS;
}

const char *
machines_order_id(uint32_t number)
{
    static char ids[LEDGER_ORDERS][24];
    if (ids[number][0] == '\0') {
        (void)snprintf(ids[number], sizeof ids[number], "%s-%u",
                       number < LEDGER_BOOKINGS ? "booking" : "account", number);
    }
    return ids[number];
}

const char *
machines_state_name(uint32_t version, bool is_open)
{
    return is_open ? booking_terms[version].open_state : "CLOSED";
}

int64_t
machines_attribute(struct bytes attributes, const char *name)
{
    struct attribute found;
    if (!attributes_find(attributes, bytes_text(name), &found)) {
        return -1;
    }
    return found.type == VALUE_TEXT ? model_number_of(value_text(found.value))
                                    : value_integer(found.value);
}
