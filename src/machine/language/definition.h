/*
 * definition: the tables of a machine, and their compiled form.
 *
 * The compiler fills the tables from the source (read.c, finish.c) and encodes them (encode.c). A
 * node decodes them (decode.c) and uses them to decide commands (machine.c, decide/). An *edge* is
 * an event that leads from one state to one state. A *rule* is the set of conditions and actions of
 * an edge. Everything is sorted: attributes, states and events by name, edges by state and event,
 * rules by their encoding. So definitions with the same meaning have the same bytes.
 *
 *   compiled  = format:u8 line:le32 column:le32 content
 *   content   = name:bytes8 version:le32 flags:u8 (1 acyclic) description:bytes32
 *               count:le16 attribute*  count:le16 state*  initial:le16  count:le16 event*
 *               count:le16 rule*  (count:le16 edge*) for each state
 *   attribute = name:bytes8 type:u8 flags:u8 (1 required, 2 immutable, 4 unique)
 *               and for an enum: count:le32 value:bytes8*, sorted
 *   state     = name:bytes8 flags:u8 (1 final, 2 timeout) has:set
 *               and with a timeout: after_us:le64 event:le16
 *   event     = name:bytes8
 *   rule      = flags:u8 (1 restart, 2 roles) required:set accepted:set (without required ones)
 *               and with roles: count:le32 role:bytes8*, sorted
 *   edge      = event:le16 to:u8 rule:le16, sorted by event
 *   set       = count:u8 attribute:u8*, ascending
 *
 * A definition "uses rules" if it has conditions, `set`, resources or another of the features that
 * definition_uses_rules() lists. It then has format 2, which differs as shown below. All other
 * definitions have format 1, whose bytes and checksum never change.
 *
 *   content   = … attribute*  count:u8 kind*  count:le16 state*  initial:le16  count:le16 event*
 *               count:le16 rule*  count:u8 creation*  (count:le16 edge*) for each state
 *   attribute = … flags:u8 (also 8 indexed, 16 min, 32 max) bound*
 *   bound     = 1:u8 integer:le64 | 2:u8 binary64:le64 | 3:u8 attribute:u8
 *   kind      = name:bytes8 flags:u8 (1 counts, 2 used by orders) and if used: attribute:u8
 *   state     = … flags:u8 (1 final, 2 timeout, 4 the time is in an attribute) …
 *               after_us:le64 event:le16, and with 4: attribute:u8;  held kinds:le32
 *   rule      = flags:u8 (1 restart, 2 roles, 4 accepts given) set set roles?
 *               when_text:bytes16 when:code  spends:le32
 *               count:u8 (kind:u8 attribute:u8)*     `supplies`, by kind
 *               count:u8 (attribute:u8 value:code)*  `set`, by attribute
 *               count:u8 effect*
 *   effect    = flags:u8 (1 optional, 2 creates) attribute:u8 name:bytes8
 *               count:u8 (name:bytes8 value:code)*   sorted by name
 *   creation  = to:u8 rule:le16, in the sequence of the source
 *   edge      = as above; the edges of one event keep the sequence of the source
 *   code      = bytes16: expression.h
 *
 * Format 3 has the layout of format 2. A definition has format 3 if a timeout expires before the
 * time in an attribute (flag 4 and a negative `after_us`), if a creation has roles, or if orders
 * name the resources that they use in an attribute of type list.
 *
 * Format 4 wraps the content of another format, and appends additions (additions.c):
 *
 *   content   = format:u8 (1, 2 or 3) content of that format, addition*, 0:u8
 *   addition  = 1:u8 keep:bytes8, as in the source | 2:u8 personal:set
 *
 * Format 5 has the layout of format 4, but may have no additions. A definition has format 5 if it
 * uses a feature that definition_uses_format_5() lists. It then always uses rules, unless `forget`
 * is the only such feature.
 *
 *   state     = … flags:u8 (8 `timeouts`) has:set count:u8 timeout*  held kinds:le32
 *   timeout   = at:u8 after_us:le64 event:le16, and if `at` is 1: attribute:u8
 *   addition  = … | 3:u8 forget:bytes8, as in the source | 4:u8 loose:set
 *
 * Format 6 has the layout of format 5. A definition has format 6 if it uses `owners`, `money`,
 * `removes` or `sets`. The last two are listed with `supplies`, and add 64 or 128 to the number of
 * the kind.
 *
 *   addition  = … | 5:u8 count:u8 owner*, sorted | 6:u8 money:set currency:bytes8*, one for each
 *   owner     = role:bytes8 attribute:u8 (255: the id) sees:set
 *
 * Format 7 has the layout of format 6. A definition has format 7 if it has a step under `migrate`.
 *
 *   addition  = … | 7:u8 states:mappings attributes:mappings drop:mappings
 *               default:computed set:computed
 *   mappings  = count:le16 (old:bytes8 to:u8)*, sorted; `to` is 0 for `drop`
 *   computed  = attributes:set value:code*, one for each
 *
 * Format 8 has the layout of format 7. A definition has format 8 if it has `values` under
 * `migrate`.
 *
 *   addition  = … | 8:u8 enums:set renames*, one for each
 *   renames   = count:le16 (old:bytes8 new:bytes8)*, sorted
 *
 * Format 9 has the layout of format 8. A definition has format 9 if an expression uses
 * add_months(), also under `migrate`.
 *
 * Format 10 has the layout of format 9. A definition has format 10 if it has `replaces` under
 * `migrate` or calendars, indexes counts or amounts, or has other arithmetic on amounts than a
 * product with counts. With calendars, the rules of their zones may follow (machine/zones.h).
 *
 *   compiled  = … content zones?
 *   addition  = … | 9:u8 version:le32 | 10:u8 count:le16 calendar*, sorted
 *   calendar  = name:bytes8 zone:bytes8 closed_weekdays:u8 holidays:bytes16
 *
 * Thread: any. Memory: the definition owns its arrays; strings point into the source or the
 * compiled form.
 */
#ifndef MACHINE_LANGUAGE_DEFINITION_H
#define MACHINE_LANGUAGE_DEFINITION_H

#include <stdbool.h>
#include <stdint.h>

#include "common/assert.h"
#include "common/bytes.h"
#include "common/limits.h"
#include "machine/types.h"

enum {
    COMPILED_FORMAT = 1,
    COMPILED_FORMAT_RULES = 2,   /* Needs a cluster of LEVEL_4. */
    COMPILED_FORMAT_EARLIER = 3, /* Needs LEVEL_5. */
    COMPILED_FORMAT_MORE = 4,    /* Needs LEVEL_5. */
    COMPILED_FORMAT_5 = 5,       /* Needs LEVEL_6. */
    COMPILED_FORMAT_6 = 6,       /* Needs LEVEL_7. */
    COMPILED_FORMAT_7 = 7,       /* Needs LEVEL_8. */
    COMPILED_FORMAT_8 = 8,       /* Needs LEVEL_9. */
    COMPILED_FORMAT_9 = 9,       /* Needs LEVEL_12. */
    COMPILED_FORMAT_10 = 10,     /* Needs LEVEL_14. */
    COMPILED_SUPPLY_SHIFT = 6,   /* The position of enum machine_supply in the byte of a kind. */
    COMPILED_HEADER_SIZE = 9,    /* Bytes before the content. */
    VERSION_MAX_BITS = 31,
};
#define DEFINITION_VERSION_MAX (UINT32_C(1) << VERSION_MAX_BITS)

/* The name of the event that records the creation of an order. No event between states can have
 * it. */
#define EVENT_RESERVED "create"

/* Durations: whole milliseconds, 1 ms to 3,650 d. */
#define DURATION_US_MIN INT64_C(1000)
#define DURATION_US_MAX (INT64_C(3650) * 24 * 60 * 60 * 1000 * 1000)
/* The period for which data is kept: 1 s to 36,500 d. */
#define KEEP_US_MIN (INT64_C(1000) * 1000)
#define KEEP_US_MAX (10 * DURATION_US_MAX)

static_assert(QO_DECLARED_ATTRIBUTES_MAX <= 128, "an attribute is a bit of an attribute_set");
static_assert(QO_KINDS_MAX <= 1 << COMPILED_SUPPLY_SHIFT,
              "a supply's kind and keyword are one byte");
static_assert(QO_STATES_MAX <= 256, "a state is one byte of an edge");
static_assert(QO_EVENTS_MAX <= UINT16_MAX, "an event is two bytes of an edge");

/* A set of attributes of one machine. */
struct attribute_set {
    uint64_t bits[2];
};

static inline bool
set_contains(const struct attribute_set *set, uint16_t attribute)
{
    return (set->bits[attribute / 64] >> (attribute % 64) & 1) != 0;
}

static inline void
set_add(struct attribute_set *set, uint16_t attribute)
{
    set->bits[attribute / 64] |= UINT64_C(1) << (attribute % 64);
}

static inline void
set_remove(struct attribute_set *set, uint16_t attribute)
{
    set->bits[attribute / 64] &= ~(UINT64_C(1) << (attribute % 64));
}

static inline struct attribute_set
set_union(struct attribute_set a, struct attribute_set b)
{
    return (struct attribute_set){{a.bits[0] | b.bits[0], a.bits[1] | b.bits[1]}};
}

/* The attributes of `a` that are not in `b`. */
static inline struct attribute_set
set_without(struct attribute_set a, struct attribute_set b)
{
    return (struct attribute_set){{a.bits[0] & ~b.bits[0], a.bits[1] & ~b.bits[1]}};
}

static inline bool
set_empty(const struct attribute_set *set)
{
    return (set->bits[0] | set->bits[1]) == 0;
}

enum bound_kind { BOUND_NONE = 0, BOUND_INTEGER = 1, BOUND_NUMBER = 2, BOUND_ATTRIBUTE = 3 };
/* `min` or `max` of an attribute. */
struct definition_bound {
    enum bound_kind kind;
    int64_t integer;
    double number;      /* Replaces `integer` for attributes of type number. */
    uint16_t attribute; /* The attribute that is the bound: required, and of the same type. */
};

struct definition_attribute {
    struct bytes name;
    enum machine_type type;
    bool required, immutable, unique, indexed;
    bool loose;                    /* `indexed: loose`. Implies `indexed`. */
    bool personal;                 /* order.forget erases the value. */
    uint32_t values, values_count; /* For an enum: its values, a sorted range of `texts`. */
    /* For an enum: the enum attributes that have no other values than this one. Not encoded. */
    struct attribute_set includes;
    struct definition_bound min, max;
    struct bytes money; /* As in the source, or without data. */
};

static inline bool
attribute_can_name_owner(const struct definition_attribute *attribute)
{
    return attribute->type == MACHINE_STRING && attribute->indexed && !attribute->loose;
}

enum { OWNER_IS_ID = UINT8_MAX };
struct definition_owner {
    struct bytes role; /* The first field, as definition_find() requires. */
    uint8_t attribute; /* `is`: an attribute, or OWNER_IS_ID. */
    struct attribute_set sees;
};

/* A kind of resource, such as stock or tables, that orders use or supply. */
struct definition_kind {
    struct bytes name;
    /* If set, `attribute` has type counts. Otherwise it holds one name or a list of names. */
    bool counts;
    /* Set if orders can hold resources of this kind. Otherwise orders only supply them, and
     * `attribute` is unused. */
    bool used;
    uint16_t attribute;
};

struct definition_timeout {
    /* If `at` is set, the timeout expires `us` after the time in `attribute`, or before that time
     * if `us` is negative. Otherwise it expires when the order has been in the state for `us`. */
    int64_t us;
    bool at;
    uint16_t event, attribute;
};

struct definition_state {
    struct bytes name;
    bool final;
    bool lists_timeouts; /* The state has `timeouts` instead of `timeout`. */
    uint8_t timeouts_count;
    struct definition_timeout timeouts[MACHINE_TIMEOUTS_MAX]; /* In the sequence of the source. */
    struct attribute_set has;
    uint32_t holds; /* The kinds of resources that an order holds here, one bit for each. */
};

/* Whether a timeout of the state sends the event. */
static inline bool
state_sends_event(const struct definition_state *state, uint16_t event)
{
    for (uint8_t i = 0; i < state->timeouts_count; i++) {
        if (state->timeouts[i].event == event) {
            return true;
        }
    }
    return false;
}

/* In the source, an event consists of one or more entries: YAML maps with `from`, `to` and so on. A
 * rule has the conditions and actions of an entry. Entries with equal conditions and actions share
 * a rule. */
struct definition_rule {
    bool restart, roles_given;
    /* Set if a creation has the keyword `accepts`. Without it, the creation accepts all
     * attributes. */
    bool accepts_given;
    struct attribute_set requires, accepts; /* Disjoint. */
    uint32_t roles, roles_count;            /* A sorted range of `texts`. */
    struct bytes when_text, when;           /* Source and code of the condition; may be empty. */
    uint32_t spends; /* The kinds of resources that are spent, one bit for each. */
    /* Each pair is a range in the definition's table of the same name: the index of the first
     * element, and the number of elements. */
    uint32_t supplies, supplies_count;
    uint32_t sets, sets_count;
    uint32_t effects, effects_count;
};

/* One item of `supplies`, `removes` or `sets`. */
struct definition_supply {
    uint16_t kind, attribute;
    enum machine_supply how;
};

struct definition_set {
    uint16_t attribute;
    struct bytes value; /* A compiled expression (expression.h). */
};

/* An event for other orders, or the creation of one. */
struct definition_effect {
    bool optional, creates;
    uint16_t attribute; /* Holds the id of the other order, or a list of ids. */
    struct bytes name;  /* The event, or the machine of the new order. */
    uint32_t withs, withs_count;
};

/* One item of `with`: a value that an effect sends to the other order. */
struct definition_with {
    /* An attribute of the other order. It must be the first field, as definition_find()
     * requires. */
    struct bytes name;
    struct bytes value; /* A compiled expression (expression.h). */
};

struct definition_edge {
    uint16_t from, event, to, rule;
};

struct definition_creation {
    uint16_t to, rule;
};

/* Names of earlier versions, each with a state or an attribute of this version. */
struct definition_mappings {
    struct definition_mapping {
        struct bytes old; /* The first field, as definition_find() requires. */
        uint8_t to;
    } * items; /* Sorted. */
    uint32_t count;
};

/* The old values of an enum, each with its new name. */
struct definition_renames {
    struct definition_rename {
        struct bytes old; /* The first field, as definition_find() requires. */
        struct bytes to;
    } * items; /* Sorted. */
    uint32_t count;
};

/* The section `migrate`. */
struct definition_migration {
    struct definition_mappings states, attributes, drops;
    struct definition_renames values[QO_DECLARED_ATTRIBUTES_MAX]; /* By attribute. */
    /* Compiled expressions by attribute, or no data. */
    struct bytes defaults[QO_DECLARED_ATTRIBUTES_MAX], sets[QO_DECLARED_ATTRIBUTES_MAX];
    uint32_t replaces; /* A version, or 0. See machine/replaces.h. */
};

#define QO_CALENDARS_MAX 256U
#define QO_CLOSED_DAYS_MAX 4096U /* In one calendar. */
#define QO_ZONES_BYTES_MAX QO_KIB(512U)
static_assert(QO_ZONES_BYTES_MAX + QO_DEFINITION_SOURCE_MAX + QO_EVENTS_MAX * 2 * QO_NAME_MAX <
                  QO_MESSAGE_MAX,
              "the result of machine.get fits into a response");

enum { CALENDAR_ALL_WEEKDAYS = 0x7f };
struct definition_calendar {
    struct bytes name; /* The first field, as definition_find() requires. */
    struct bytes zone;
    uint8_t closed_weekdays;  /* One bit for each, from Sunday. */
    struct bytes holidays;    /* Days since 1970, as le32, ascending. */
    const struct zone *rules; /* NULL if the compiled form has no rules. */
};

static inline uint32_t
definition_holidays_count(const struct definition_calendar *calendar)
{
    return (uint32_t)(calendar->holidays.size / sizeof(uint32_t));
}

static inline int64_t
definition_holiday(const struct definition_calendar *calendar, uint32_t index)
{
    return get_le32(calendar->holidays.data + index * sizeof(uint32_t));
}

struct definition {
    struct bytes name, description;
    uint32_t version, line, column;
    bool acyclic;
    /* The retention period as written in the source; `data` is NULL if there is none. */
    struct bytes keep;
    int64_t keep_us; /* `keep` in microseconds, or 0 if everything is kept forever. */
    /* The same for `forget`, the period after which ended orders lose their personal data. */
    struct bytes forget;
    int64_t forget_us;
    struct definition_owner owners[MACHINE_OWNERS_MAX]; /* Sorted by role. */
    uint8_t owners_count;
    struct definition_migration *migration; /* NULL if `migrate` has no step. */
    struct definition_calendar *calendars;
    struct zone *zones; /* Decoded from `zones_text` (decide/zone.h). */
    struct bytes zones_text;
    uint16_t calendars_count, zones_count;
    /* The result of definition_uses_rules(). If set, decide_rules.c decides commands. */
    bool rules_used;
    uint16_t initial;
    uint16_t attributes_count, states_count, events_count, rules_count;
    uint32_t edges_count, texts_count;
    struct definition_attribute *attributes;
    struct definition_state *states;
    struct bytes *events; /* Names. */
    struct definition_rule *rules;
    struct definition_edge *edges; /* Sorted by `from`, then `event`, then as in the source. */
    struct bytes *texts;           /* Values of enums, and roles. */

    /* The remaining tables are used only if `rules_used` is set. */
    struct definition_kind *kinds;
    struct definition_creation *creations; /* Without any, an order starts in `initial`. */
    struct definition_supply *supplies;
    struct definition_set *sets;
    struct definition_effect *effects;
    struct definition_with *withs;
    uint16_t kinds_count, creations_count;
    uint32_t supplies_count, sets_count, effects_count, withs_count;
};

/* Whether `name` has 1 to 64 characters of [A-Za-z0-9_.:-]. */
bool definition_name_valid(struct bytes name);

/* Whether `name` is `UTC`, or has the form of `Europe/Berlin`. As a path, it then stays in the zone
 * directory, and names none of its other files, such as `localtime` or those with leap seconds
 * under `right`. An abbreviation is invalid too, because `EST` has no summer time. */
bool definition_zone_valid(struct bytes name);

/* Returns NULL if there is no such calendar. */
const struct definition_calendar *definition_find_calendar(const struct definition *definition,
                                                           struct bytes name);

/* Each of these functions appends to the table of the same name. */
void definition_add_text(struct definition *definition, struct bytes text);
void definition_add_supply(struct definition *definition, struct definition_supply supply);
void definition_add_set(struct definition *definition, struct definition_set set);
void definition_add_effect(struct definition *definition, struct definition_effect effect);
void definition_add_with(struct definition *definition, struct definition_with with);
void definition_add_mapping(struct definition_mappings *mappings,
                            struct definition_mapping mapping);
void definition_add_rename(struct definition_renames *renames, struct definition_rename rename);

/* Returns `to` of the mapping with this old name, or -1. */
int32_t definition_map(const struct definition_mappings *mappings, struct bytes old);
/* Returns the number of mappings that lead to `to`. */
uint32_t definition_count_sources(const struct definition_mappings *mappings, uint16_t to);
bool definition_migration_is_empty(const struct definition_migration *migration);

/* Whether the tables need format 2: they contain conditions, `set`, `then`, `create`, resources, a
 * timeout `at` a time, `timeouts`, counts, amounts, `indexed`, `min` or `max`, or a `unique`
 * attribute that is not both required and immutable. `rules` is a separate argument, because the
 * compiler calls this function while the rules are still in its draft (draft.h). */
bool definition_uses_rules(const struct definition *definition, const struct definition_rule *rules,
                           uint32_t rules_count);

/* Whether a timeout expires before the time in an attribute, a creation has roles, or orders name
 * the resources that they use in an attribute of type list. */
bool definition_uses_format_3(const struct definition *definition);

/* Whether the definition has `timeouts`, `forget`, amounts, an indexed list, a loose index, or an
 * expression that needs format 5 (code.h). */
bool definition_uses_format_5(const struct definition *definition);

/* Whether the definition has `owners`, `money`, `removes` or `sets`. */
bool definition_uses_format_6(const struct definition *definition);

/* Whether the definition has `values` under `migrate`. */
bool definition_uses_format_8(const struct definition *definition);

/* Whether an expression uses add_months(). */
bool definition_uses_format_9(const struct definition *definition);
bool definition_uses_format_10(const struct definition *definition);

/* Returns the version that `replaces` names, or 0. */
uint32_t definition_replaces(const struct definition *definition);

/* The kinds that the rule lists under the keyword, one bit for each. */
uint32_t definition_supplied_kinds(const struct definition *definition,
                                   const struct definition_rule *rule, enum machine_supply how);

/* Whether the definition has `keep` or `personal` attributes, which need format 4 or 5. */
bool definition_has_additions(const struct definition *definition);
/* Whether an attribute is `personal`. */
bool definition_has_personal(const struct definition *definition);
/* Append and read the additions, and the 0 after them. */
void definition_put_additions(struct buf *out, const struct definition *definition);
bool definition_get_additions(struct cursor *cursor, struct definition *definition);

/* The attributes that the rule sets, including those that it removes with nil. */
struct attribute_set definition_sets(const struct definition *definition,
                                     const struct definition_rule *rule);

/* The attributes whose values select the orders that the rule's effects reach, directly or through
 * `set`. */
struct attribute_set definition_targets(const struct definition *definition,
                                        const struct definition_rule *rule);

/* Returns the position of a role in `owners`, or -1. */
int32_t definition_find_owner(const struct definition *definition, struct bytes role);

/* Whether `text` is a valid value of `money`. */
bool definition_is_currency(const struct definition *definition, struct bytes text);

/* Whether the attribute is an enum that has the value. */
bool definition_has_value(const struct definition *definition,
                          const struct definition_attribute *attribute, struct bytes value);

/* Fills `includes` of all attributes, whose types and values must have been read. */
void definition_compare_enums(struct definition *definition);

/* Appends the encoding of one rule. Rules are sorted and compared by this encoding. */
void definition_encode_rule(struct buf *out, const struct definition *definition,
                            const struct definition_rule *rule);

/* Appends the compiled form. */
void definition_encode(struct buf *out, const struct definition *definition);

/* Fills a zeroed `definition` from a compiled form, into which its strings point. Returns false if
 * an index or a range is wrong, or if definition_encode() would not write exactly these bytes. The
 * caller frees the definition in both cases. */
bool definition_decode(struct bytes compiled, struct definition *definition);

void definition_free(struct definition *definition);

/* Returns the position of `name` in a sorted array of `count` elements of `size` bytes that begin
 * with a name, or -1. */
int32_t definition_find(const void *elements, size_t count, size_t size, struct bytes name);

#endif
