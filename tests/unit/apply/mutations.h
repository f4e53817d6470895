/*
 * mutations: a definition, and edits of it for every keyword of the language.
 *
 * `$` stands for the number of the trial, so that trials share no machine, order or resource. `@`
 * precedes the names that a trial may rename.
 */
#ifndef APPLY_TEST_MUTATIONS_H
#define APPLY_TEST_MUTATIONS_H

#include <stddef.h>

static const char stay_source[] =
    "machine: stay$\n"
    "initial: @NEW\n"
    "attributes:\n"
    "  @arrival: {type: timestamp, required: true}\n"
    "  @bill: {type: string}\n"
    "  @cents: {type: integer, min: 0, max: @limit, money: @unit}\n"
    "  @charged: {type: integer}\n"
    "  @desk: {type: enum, values: [front$, side$]}\n"
    "  @goods: {type: counts}\n"
    "  @guest: {type: string, indexed: true}\n"
    "  @limit: {type: integer, required: true}\n"
    "  @mail: {type: string, personal: true}\n"
    "  @room: {type: enum, values: [attic$, cellar$]}\n"
    "  @unit: {type: string}\n"
    "  spare: {type: boolean}\n"
    "resources: {rooms: @room, stock: @goods}\n"
    "owners: {visitor: {is: @guest, sees: [@cents]}}\n"
    "states:\n"
    "  @NEW: {timeout: {after: 9s, event: cancel}}\n"
    "  @BOOKED: {holds: [rooms, stock], timeouts: [{after: 1s, event: charge}, "
    "{at: @arrival - 7s, event: charge}]}\n"
    "  @GONE: {final: true}\n"
    "  @LEFT: {final: true}\n"
    "events:\n"
    "  create: {supplies: {stock: @goods}}\n"
    "  book: {from: @NEW, to: @BOOKED, roles: [clerk]}\n"
    "  cancel: {from: [@NEW], to: @GONE}\n"
    "  charge: [{from: @BOOKED, when: now < @arrival - 30s, set: {@charged: 100}}, "
    "{from: @BOOKED, set: {@charged: 1000, @unit: id}}]\n"
    "  edit: {from: [@NEW, @BOOKED], accepts: [@cents]}\n"
    "  invoice: {from: @BOOKED, then: [{create: desk, id: @bill}]}\n"
    "  leave: {from: @BOOKED, to: @LEFT, when: now > @arrival, spends: [stock]}\n"
    "  refill: {supplies: {stock: @goods}, from: @BOOKED}\n"
    "  ring: {from: @BOOKED, set: {@unit: @desk}, "
    "then: [{order: @unit, event: call, with: {sum: @cents}}]}\n"
    "  wait: {from: @NEW, restart: true}\n";

static const char desk_source[] =
    "machine: desk\nversion: 1\ninitial: OPEN\nattributes: {sum: {type: integer}}\n"
    "states: {OPEN: {}, SHUT: {final: true}}\n"
    "events: {call: {from: OPEN, accepts: [sum]}, shut: {from: OPEN, to: SHUT, accepts: [sum]}}\n";

static const char *const renamable[] = {"NEW",   "BOOKED", "GONE",    "LEFT", "arrival",
                                        "bill",  "cents",  "charged", "desk", "goods",
                                        "guest", "limit",  "mail",    "room", "unit"};

enum { MUTATION_STRINGS_MAX = 8 };

struct mutation {
    const char *name;
    const char *edits[MUTATION_STRINGS_MAX]; /* Pairs of a string and its replacement. */
    const char *step;                        /* Under `migrate`. May be NULL. */
};

static const struct mutation safe_mutations[] = {
    {"nothing", {NULL}, NULL},
    {"description", {"initial:", "description: d\ninitial:"}, NULL},
    {"acyclic", {"initial:", "acyclic: true\ninitial:"}, NULL},
    {"spelling", {"now > @arrival", "(now>@arrival)", "after: 9s", "after: 9000ms"}, NULL},
    {"new event", {"events:\n", "events:\n  abort: {from: @BOOKED, to: @GONE}\n"}, NULL},
    {"new state",
     {"states:\n", "states:\n  ASIDE: {holds: [boxes], timeout: {after: 1s, event: cancel}}\n",
      "events:\n", "events:\n  park: {from: @NEW, to: ASIDE}\n", "cancel: {from: [",
      "cancel: {from: [ASIDE, ", "resources: {", "resources: {boxes: @guest, "},
     NULL},
    {"new optional attribute",
     {"attributes:\n", "attributes:\n  age: {type: integer, max: 9}\n", "accepts: [",
      "accepts: [age, ", "sees: [", "sees: [age, "},
     NULL},
    {"default of a new attribute",
     {"attributes:\n", "attributes:\n  beds: {type: integer}\n"},
     "default: {beds: 1}"},
    {"removed unused attribute", {"  spare: {type: boolean}\n", ""}, "drop: [spare]"},
    {"new enum value", {"cellar$", "cellar$, barn$"}, NULL},
    {"new index", {"@charged: {type", "@charged: {indexed: true, type"}, NULL},
    /* These apply to all versions from the upload on, so the migration adds nothing. */
    {"keep", {"initial:", "keep: 9d\ninitial:"}, NULL},
    {"forget", {"initial:", "forget: 1d\ninitial:"}, NULL},
    {"personal", {"@guest: {type", "@guest: {personal: true, type"}, NULL},
    {"is", {"is: @guest", "is: id"}, NULL},
    {"sees", {"sees: [", "sees: [@limit, "}, NULL},
};

/* Safe too, for a definition with the attribute `tins`, whose orders may supply `bins`. */
static const struct mutation held_kind_mutation = {
    "held kind",
    {"states:\n", "states:\n  SWAP: {holds: [bins]}\n", "events:\n",
     "events:\n  swap: {from: @NEW, to: SWAP}\n", "cancel: {from: [", "cancel: {from: [SWAP, ",
     "resources: {", "resources: {bins: tins, "},
    NULL};

static const struct mutation unsafe_mutations[] = {
    {"type", {"type: boolean", "type: list"}, "drop: [spare]"},
    {"required", {"@guest: {", "@guest: {required: true, "}, NULL},
    {"immutable", {"min: 0", "min: 0, immutable: true"}, NULL},
    {"unique", {"min: 0", "min: 0, unique: true"}, NULL},
    {"loose", {"@mail: {", "@mail: {indexed: loose, "}, NULL},
    {"money", {"money: @unit", "money: @guest"}, NULL},
    {"min", {"min: 0", "min: 3"}, NULL},
    {"max", {"max: @limit", "max: 6"}, NULL},
    {"removed enum value", {", side$", ""}, NULL},
    {"new required attribute",
     {"attributes:\n", "attributes:\n  floor: {type: integer, required: true}\n"},
     "default: {floor: 1}"},
    {"default with a moving bound",
     {"attributes:\n", "attributes:\n  tip: {type: integer, max: @limit}\n"},
     "default: {tip: 1}"},
    {"resources", {"rooms: @room", "rooms: @desk"}, NULL},
    {"renamed kind", {"rooms", "suites"}, NULL},
    {"final",
     {"@LEFT: {final: true}", "@LEFT: {}", "cancel: {from: [", "cancel: {from: [@LEFT, "},
     NULL},
    {"has", {"@BOOKED: {", "@BOOKED: {has: [@limit], "}, NULL},
    {"holds", {"@NEW: {", "@NEW: {holds: [rooms], "}, NULL},
    {"after", {"after: 9s", "after: 12s"}, NULL},
    {"at", {"- 7s", "- 35s"}, NULL},
    {"event of a timeout", {"1s, event: charge", "1s, event: edit"}, NULL},
    {"removed timeout", {"timeout: {after: 9s, event: cancel}", "", ", restart: true", ""}, NULL},
    {"new timeout", {"timeouts: [", "timeouts: [{after: 20s, event: charge}, "}, NULL},
    {"no deposit, earlier balance", {"{after: 1s, event: charge}, ", "", "- 7s", "- 14s"}, NULL},
    {"create", {"create: {supplies", "create: {set: {@guest: id}, supplies"}, NULL},
    {"new initial state",
     {"initial: @NEW", "initial: DRAFT", "states:\n", "states:\n  DRAFT: {}\n", "events:\n",
      "events:\n  submit: {from: DRAFT, to: @NEW}\n"},
     NULL},
    {"to of create",
     {"create: {supplies", "create: {to: DRAFT, supplies", "states:\n", "states:\n  DRAFT: {}\n",
      "events:\n", "events:\n  submit: {from: DRAFT, to: @NEW}\n"},
     NULL},
    {"removed event", {"  wait:", "  linger:"}, NULL},
    {"more from", {"cancel: {from: [", "cancel: {from: [@BOOKED, "}, NULL},
    {"less from", {"[@NEW, @BOOKED]", "[@NEW]"}, NULL},
    {"to", {"to: @GONE}\n  charge", "to: @LEFT}\n  charge", "@LEFT, when", "@GONE, when"}, NULL},
    {"new entry", {"charge: [", "charge: [{from: @BOOKED, when: @cents > 4}, "}, NULL},
    {"when", {"now < @arrival", "now >= @arrival"}, NULL},
    {"requires", {"ring: {", "ring: {requires: [@cents], "}, NULL},
    {"accepts", {"@cents]}\n", "@limit]}\n"}, NULL},
    {"set",
     {"@charged: 1000", "@charged: @charged + 900", "@charged: 100}", "@charged: 50}"},
     NULL},
    {"spends", {", spends: [stock]", ""}, NULL},
    {"supplies", {"refill: {supplies: {stock: @goods}, ", "refill: {"}, NULL},
    {"removes", {"refill: {supplies", "refill: {removes"}, NULL},
    {"sets", {"refill: {supplies", "refill: {sets"}, NULL},
    {"restart", {", restart: true", ""}, NULL},
    {"roles", {"[clerk]", "[boss]"}, NULL},
    {"then", {", then: [{create: desk, id: @bill}]", ""}, NULL},
    {"order", {"order: @unit", "order: @bill"}, NULL},
    {"event of an effect", {"event: call", "event: shut"}, NULL},
    {"created machine", {"create: desk", "create: till"}, NULL},
    {"id", {"id: @bill", "id: @guest"}, NULL},
    {"with", {"sum: @cents", "sum: @limit"}, NULL},
    {"with a new attribute",
     {"attributes:\n", "attributes:\n  net: {type: integer}\n", "sum: @cents", "sum: net"},
     NULL},
    {"optional", {"{create:", "{optional: true, create:"}, NULL},
    {"renamed resource", {"attic$", "loft$"}, "values: {@room: {attic$: loft$}}"},
    {"renamed effect target", {"front$", "main$"}, "values: {@desk: {front$: main$}}"},
    {"default of an old attribute", {NULL}, "default: {@charged: 7}"},
    {"set under migrate", {NULL}, "set: {@charged: @charged * 100}"},
};

#endif
