/* The definitions that model.c implements. See model.h. Thread: the simulator has only one. */
#include "checks/model.h"

#define SOURCE(note, keep)                                                                         \
    "machine: shop\n"                                                                              \
    "version: 1\n" keep "initial: NEW\n"                                                           \
    "attributes:\n"                                                                                \
    "  key: {type: string, required: true, immutable: true, unique: true}\n"                       \
    "  note: {type: integer" note "}\n"                                                            \
    "states:\n"                                                                                    \
    "  NEW: {timeout: {after: 4s, event: expire}}\n"                                               \
    "  PAID: {}\n"                                                                                 \
    "  DONE: {final: true}\n"                                                                      \
    "  EXPIRED: {final: true}\n"                                                                   \
    "events:\n"                                                                                    \
    "  pay: {from: NEW, to: PAID, accepts: [note]}\n"                                              \
    "  touch: {from: [NEW, PAID], accepts: [note]}\n"                                              \
    "  renew: {from: NEW, restart: true}\n"                                                        \
    "  reopen: {from: PAID, to: NEW}\n"                                                            \
    "  finish: {from: PAID, to: DONE}\n"                                                           \
    "  expire: {from: NEW, to: EXPIRED}\n"

#define GROSS "gross: lines * rates + (lines * rates * 19 + 50) / 100"
static const char source_of_level_14[] =
    "machine: shop\n"
    "version: 1\n"
    "forget: 2s\n"
    "calendars: {shop: {zone: " MODEL_ZONE "}}\n"
    "initial: NEW\n"
    "attributes:\n"
    "  key: {type: string, required: true, immutable: true, unique: true, indexed: loose}\n"
    "  note: {type: integer, indexed: true, personal: true}\n"
    "  keys: {type: list, indexed: true}\n"
    "  cents: {type: integer}\n"
    "  goods: {type: counts}\n"
    "  prices: {type: amounts}\n"
    "  lines: {type: counts, indexed: true, personal: true}\n"
    "  rates: {type: amounts}\n"
    "  gross: {type: amounts, indexed: true, personal: true}\n"
    "  cutoff: {type: timestamp}\n"
    "resources: {stock: goods}\n"
    "states:\n"
    "  NEW: {timeouts: [{after: 4s, event: expire}, {after: 2s, event: touch}], holds: [stock]}\n"
    "  PAID: {holds: [stock]}\n"
    "  DONE: {final: true}\n"
    "  EXPIRED: {final: true}\n"
    "events:\n"
    "  create: {supplies: {stock: goods}, \n"
    "    set: {cutoff: 'at_time(add_days(now, 1, shop), 20:00, shop)', " GROSS "}}\n"
    "  pay: {from: NEW, to: PAID, accepts: [note, lines],\n"
    "    set: {keys: keys + key + id, " GROSS "}}\n"
    "  touch: {from: [NEW, PAID], accepts: [note, lines], set: {cents: size(keys) * 950 / 3}}\n"
    "  renew: {from: NEW, restart: true, sets: {stock: goods}}\n"
    "  reopen: {from: PAID, to: NEW, set: {keys: keys - key - id}, removes: {stock: goods}}\n"
    "  finish: {from: PAID, to: DONE, spends: [stock]}\n"
    "  expire: {from: NEW, to: EXPIRED, supplies: {stock: goods}}\n";

const char *
model_source(uint64_t seed)
{
    static const char *const sources[] = {
        SOURCE(", indexed: true", ""),
        SOURCE(", indexed: true, personal: true", ""),
        SOURCE(", indexed: true", "keep: 3s\n"),
        SOURCE("", ""),
    };
    return model_needs_level_14(seed) ? source_of_level_14 : sources[seed % 4];
}
