/* A simple model that computes the expected result of each committed entry. See model.h. Thread:
 * the simulator has only one. */
#include "checks/model.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "apply/take.h"
#include "common/arena.h"
#include "common/assert.h"
#include "common/attributes.h"
#include "common/level.h"
#include "faults/upgrade.h"
#include "faults/wrong.h"
#include "store/forget.h"
#include "story.h"

enum { REMINDER_US = 2000000, FORGET_US = 2000000, KEEP_US = 3000000 };
static bool uses_level_14; /* The run has this definition. */

bool
model_needs_level_14(uint64_t seed)
{
    return seed % 16 == 13;
}

void
model_start(uint64_t seed)
{
    uses_level_14 = model_needs_level_14(seed);
}

bool
model_has_lines(void)
{
    return uses_level_14;
}

uint32_t
model_goods(uint32_t key)
{
    return uses_level_14 ? 1 + key % 3 : 0;
}

bool
model_forgets(uint64_t seed)
{
    return seed % 4 == 1;
}

bool
model_guards(uint64_t seed)
{
    return seed % 4 == 2;
}

bool
model_has_users(uint64_t seed)
{
    return seed % 4 == 3;
}

const int64_t model_timeout_us = 4000000;

struct order {
    bool exists;
    enum model_state state;
    uint64_t version, seq, entered_version, entered_seq;
    int64_t deadline; /* 0 if the order has no deadline. */
    /* If the reminder is pending, the time at which the order expires after it. Otherwise 0. */
    int64_t expires_at;
    uint32_t key, note;
    /* order.forget was accepted, but has not erased the personal data of all versions yet. */
    bool waits;
    uint64_t next_version; /* While `waits` is set, the first version that is not erased yet. */
};

/* The events that the command with a certain request id has created. */
struct done {
    uint64_t first_seq; /* The seq (number) of the first event, or 0 if there are no events. */
    uint32_t count;
    struct content_digest content;
};

struct history {
    struct model_version *versions;
    size_t count, capacity;
};

static struct order orders[MODEL_ORDERS];
static struct history histories[MODEL_ORDERS];
static struct model_event *events; /* Event `seq` is at index seq - 1. */
static size_t events_count, events_capacity;
static struct done *done; /* Indexed by the number in the request id. */
static size_t done_capacity;
static bool defined;
static uint32_t epoch = 1;
static uint8_t level = 1;
static int64_t now;
static uint64_t index_now;
static uint32_t erased_now; /* Events whose personal data the current entry has erased. */
/* The seq of the oldest event that is still kept, or 0 if no event was removed yet. */
static uint64_t first_kept;

/* -- Names ------------------------------------------------------------------------------------- */

const char *
model_state_name(enum model_state state)
{
    static const char *const names[] = {"NEW", "PAID", "DONE", "EXPIRED", "none"};
    return names[state];
}

const char *
model_event_name(enum model_event_kind event)
{
    static const char *const names[] = {"pay",    "touch",  "renew",  "reopen",
                                        "finish", "expire", "create", "@forget"};
    return names[event];
}

void
model_order_id(uint32_t order, char *text)
{
    (void)snprintf(text, 16, "order-%u", order);
}

void
model_request_id(uint32_t request, char *text)
{
    (void)snprintf(text, 16, "r-%u", request);
}

uint32_t
model_number_of(struct bytes text)
{
    uint32_t number = 0;
    for (size_t i = 0; i < text.size; i++) {
        uint8_t c = text.data[i];
        number = c >= '0' && c <= '9' ? number * 10 + c - '0' : number;
    }
    return number;
}

static enum model_event_kind
event_named(struct bytes name)
{
    for (enum model_event_kind event = EVENT_PAY; event < EVENT_CREATE; event++) {
        if (bytes_equal(name, bytes_text(model_event_name(event)))) {
            return event;
        }
    }
    return EVENT_CREATE;
}

/* Returns the number in an attribute's value, such as 7 for "key-7", or 0 if the attribute is
 * missing. */
static uint32_t
attribute_number(struct bytes attributes, const char *name)
{
    struct attribute attribute;
    if (attributes.data == NULL || !attributes_find(attributes, bytes_text(name), &attribute)) {
        return 0;
    }
    /* The value is a MessagePack integer of one byte, or a string with a header of one byte. */
    return attribute.value.size == 1
               ? attribute.value.data[0]
               : model_number_of(bytes_make(attribute.value.data + 1, attribute.value.size - 1));
}

/* -- The machine ------------------------------------------------------------------------------- */

/* Returns the state after `event` in `state`, or STATE_NONE if the event is not allowed. */
static enum model_state
leads_to(enum model_state state, enum model_event_kind event)
{
    switch (event) {
    case EVENT_PAY:
        return state == STATE_NEW ? STATE_PAID : STATE_NONE;
    case EVENT_TOUCH:
        return state == STATE_NEW || state == STATE_PAID ? state : STATE_NONE;
    case EVENT_RENEW:
        return state == STATE_NEW ? STATE_NEW : STATE_NONE;
    case EVENT_REOPEN:
        return state == STATE_PAID ? STATE_NEW : STATE_NONE;
    case EVENT_FINISH:
        return state == STATE_PAID ? STATE_DONE : STATE_NONE;
    case EVENT_EXPIRE:
        return state == STATE_NEW ? STATE_EXPIRED : STATE_NONE;
    case EVENT_CREATE:
    case EVENT_FORGET:
        break;
    }
    return STATE_NONE;
}

static bool
live(const struct order *order)
{
    return order->exists && (order->state == STATE_NEW || order->state == STATE_PAID);
}

/* Returns the live order with this `key`, or MODEL_ORDERS if there is none. */
static uint32_t
key_holder(uint32_t key)
{
    uint32_t holder = 0;
    while (holder < MODEL_ORDERS && (!live(&orders[holder]) || orders[holder].key != key)) {
        holder++;
    }
    return holder;
}

/* Returns the levels of the article after the next event, whose order has this key. The capacity is
 * negative if the event removes too much. */
static struct model_levels
levels_after(enum model_event_kind event, uint32_t key)
{
    const struct model_levels before =
        events_count == 0 ? (struct model_levels){0} : events[events_count - 1].levels;
    struct model_levels after = before;
    int64_t goods = model_goods(key);
    if (event == EVENT_CREATE || event == EVENT_EXPIRE) {
        after.capacity += goods;
        after.held += event == EVENT_CREATE ? goods : -goods;
    } else if (event == EVENT_FINISH) {
        after.capacity = before.capacity > goods ? before.capacity - goods : 0;
        after.held -= goods;
    } else if (event == EVENT_REOPEN) {
        after.capacity -= goods;
    } else if (event == EVENT_RENEW) {
        after.capacity = goods;
    }
    if (after.capacity != before.capacity || after.held != before.held) {
        after.seq = events_count + 1;
    }
    return after;
}

static bool
is_stock_short(enum model_event_kind event, uint32_t key)
{
    const struct model_levels after = levels_after(event, key);
    return after.capacity < (event == EVENT_CREATE ? after.held : 0);
}

/* -- Events ------------------------------------------------------------------------------------ */

static void
add_version(uint32_t order, struct model_version version)
{
    struct history *history = &histories[order];
    if (history->count == history->capacity) {
        history->capacity = history->capacity == 0 ? 16 : 2 * history->capacity;
        history->versions =
            mem_realloc(history->versions, history->capacity * sizeof *history->versions);
    }
    history->versions[history->count++] = version;
}

static void
event_add(struct model_event event)
{
    if (events_count == events_capacity) {
        events_capacity = events_capacity == 0 ? 1024 : 2 * events_capacity;
        events = mem_realloc(events, events_capacity * sizeof *events);
    }
    events[events_count++] = event;
}

/* Applies an event to the order with this number, and returns the expected result. */
static struct model_outcome
move(uint32_t number, enum model_event_kind event, enum model_state to, uint32_t request)
{
    struct order *order = &orders[number];
    enum model_state from = order->exists ? order->state : STATE_NONE;
    bool enters = event != EVENT_TOUCH && event != EVENT_RENEW && event != EVENT_FORGET;
    order->exists = true;
    order->state = to;
    order->version++;
    order->seq = events_count + 1;
    if (enters) {
        order->entered_version = order->version;
        order->entered_seq = order->seq;
    }
    if (enters || event == EVENT_RENEW) {
        bool reminds = uses_level_14 && to == STATE_NEW;
        order->expires_at = reminds ? now + model_timeout_us : 0;
        order->deadline = reminds           ? now + REMINDER_US
                          : to == STATE_NEW ? now + model_timeout_us
                                            : 0;
    }
    event_add((struct model_event){.order = number,
                                   .request = request,
                                   .note = order->note,
                                   .event = event,
                                   .from = from,
                                   .to = to,
                                   .version = order->version,
                                   .levels = levels_after(event, order->key),
                                   .at = now});
    return (struct model_outcome){.seq = order->seq,
                                  .version = order->version,
                                  .event = event,
                                  .from = from,
                                  .to = to,
                                  .at = now};
}

static struct model_outcome
refuse(enum qo_error error, const struct order *order)
{
    return (struct model_outcome){.error = error, .version = order->version, .to = order->state};
}

static struct model_outcome
operate(const struct operation *operation, uint32_t request)
{
    uint32_t number = model_number_of(operation->id);
    QO_ASSERT(number < MODEL_ORDERS);
    struct order *order = &orders[number];
    if (operation->kind == OPERATION_CREATE) {
        uint32_t key = attribute_number(operation->attributes, "key");
        if (order->exists) {
            return refuse(QO_ALREADY_EXISTS, order);
        }
        if (!defined) {
            return (struct model_outcome){.error = QO_NOT_FOUND};
        }
        uint32_t holder = key == 0 ? MODEL_ORDERS : key_holder(key);
        if (holder < MODEL_ORDERS) {
            return (struct model_outcome){.error = QO_NOT_UNIQUE, .holder = holder};
        }
        if (is_stock_short(EVENT_CREATE, key)) {
            return (struct model_outcome){.error = QO_INSUFFICIENT};
        }
        order->key = key;
        order->note = attribute_number(operation->attributes, "note");
        return move(number, EVENT_CREATE, STATE_NEW, request);
    }
    enum model_event_kind event = event_named(operation->event);
    if (!order->exists) {
        return (struct model_outcome){.error = QO_NOT_FOUND};
    }
    if (operation->has_expect_version && operation->expect_version != order->version) {
        return refuse(QO_VERSION_CONFLICT, order);
    }
    enum model_state to = leads_to(order->state, event);
    if (to == STATE_NONE) {
        return refuse(QO_INVALID_TRANSITION, order);
    }
    if (is_stock_short(event, order->key)) {
        return (struct model_outcome){.error = QO_INSUFFICIENT};
    }
    uint32_t note = attribute_number(operation->attributes, "note");
    order->note = note != 0 ? note : order->note;
    return move(number, event, to, request);
}

/* -- Commands ---------------------------------------------------------------------------------- */

static struct done *
done_of(uint32_t request)
{
    QO_ASSERT(request < MODEL_REQUESTS_MAX);
    if (request >= done_capacity) {
        size_t capacity = 2 * (size_t)request + 1024;
        done = mem_realloc(done, capacity * sizeof *done);
        memset(done + done_capacity, 0, (capacity - done_capacity) * sizeof *done);
        done_capacity = capacity;
    }
    return &done[request];
}

/* Searches the events that a request id has created. Returns the seq of the event of `order`, or 0
 * if there is none or it was removed. */
static uint64_t
seen(const struct done *before, uint32_t order)
{
    for (uint32_t i = 0; i < before->count; i++) {
        if (before->first_seq + i >= first_kept &&
            events[before->first_seq + i - 1].order == order) {
            return before->first_seq + i;
        }
    }
    return 0;
}

static struct model_outcome
replayed(uint64_t seq)
{
    const struct model_event *event = &events[seq - 1];
    return (struct model_outcome){.seq = seq,
                                  .version = event->version,
                                  .event = event->event,
                                  .from = event->from,
                                  .to = event->to,
                                  .at = event->at,
                                  .replayed = true};
}

/* Returns whether order.forget has erased the event's data before the current entry. If so, a new
 * request cannot be compared with the one that created the event. It then counts as a repeat if it
 * has the same request id, whatever it contains. */
static bool
is_erased(uint64_t seq)
{
    uint64_t at = events[seq - 1].erased_at;
    return at != 0 && at < index_now;
}

/* Handles a request id that was used before. If the earlier command has changed one of this
 * command's orders, sets `result` and returns true. Otherwise returns false, and the caller must
 * execute the command. */
static bool
handle_used_id(const struct command *command, const struct done *before,
               struct model_result *result)
{
    uint64_t first_seen = 0;
    uint32_t missing = command->operations_count;
    for (uint32_t i = 0; i < command->operations_count; i++) {
        uint64_t seq = seen(before, model_number_of(command->operations[i].id));
        first_seen = first_seen == 0 ? seq : first_seen;
        missing = seq == 0 && missing == command->operations_count ? i : missing;
    }
    if (first_seen == 0) {
        return false;
    }
    if (missing == command->operations_count && before->count == command->operations_count &&
        (is_erased(first_seen) ||
         memcmp(&before->content, &command->content, sizeof before->content) == 0)) {
        result->count = command->operations_count;
        for (uint32_t i = 0; i < result->count; i++) {
            result->outcomes[i] = replayed(before->first_seq + i);
        }
        return true;
    }
    result->failed = true;
    result->index = missing == command->operations_count ? 0 : missing;
    result->count = 1;
    result->outcomes[0] = (struct model_outcome){.error = QO_REQUEST_ID_REUSED, .seq = first_seen};
    return true;
}

static void
group(const struct command *command, struct model_result *result)
{
    struct order before[MODEL_ORDERS];
    size_t events_before = events_count;
    QO_ASSERT(command->operations_count <= MODEL_GROUP_MAX && command->request_id.data != NULL);
    result->request = model_number_of(command->request_id);
    struct done *memory = done_of(result->request);
    if (handle_used_id(command, memory, result)) {
        return;
    }
    memcpy(before, orders, sizeof before);
    result->count = command->operations_count;
    for (uint32_t i = 0; i < command->operations_count; i++) {
        result->outcomes[i] = operate(&command->operations[i], result->request);
        if (result->outcomes[i].error != QO_OK) {
            memcpy(orders, before, sizeof before);
            events_count = events_before;
            result->failed = true;
            result->index = i;
            result->count = 1;
            result->outcomes[0] = result->outcomes[i];
            return;
        }
    }
    *memory = (struct done){events_before + 1, result->count, command->content};
}

static void
timer(const struct command *command, struct model_result *result)
{
    uint32_t number = model_number_of(command->timer_id);
    struct order *order = &orders[number];
    if (order->exists && order->deadline != 0 && order->deadline == command->timer_deadline &&
        order->entered_version == command->timer_entered_version && now >= order->deadline) {
        result->count = 1;
        if (order->expires_at == 0) {
            result->outcomes[0] = move(number, EVENT_EXPIRE, STATE_EXPIRED, 0);
        } else {
            result->outcomes[0] = move(number, EVENT_TOUCH, STATE_NEW, 0);
            order->deadline = order->expires_at > now ? order->expires_at : now;
            order->expires_at = 0;
        }
    }
}

/* Returns the order that has been in the state for the longest time, or MODEL_ORDERS if the state
 * has none. A take does not see orders that have entered the state in its own entry. */
static uint32_t
oldest_in(struct bytes state, size_t events_before)
{
    uint32_t oldest = MODEL_ORDERS;
    for (uint32_t i = 0; i < MODEL_ORDERS; i++) {
        if (orders[i].exists && orders[i].entered_seq <= events_before &&
            bytes_equal(state, bytes_text(model_state_name(orders[i].state))) &&
            (oldest == MODEL_ORDERS || orders[i].entered_seq < orders[oldest].entered_seq)) {
            oldest = i;
        }
    }
    return oldest;
}

/* Returns the next candidate that is still in the queue, or MODEL_ORDERS if there is none. Queue
 * runs (jobs/jobs.h) check how the leader chooses candidates. */
static uint32_t
next_candidate(struct cursor *candidates)
{
    struct take_item item;
    while (take_item_next(candidates, &item)) {
        uint32_t number = model_number_of(item.name);
        QO_ASSERT(item.kind == TAKE_ORDER); /* Only claims of resources have guards. */
        if (orders[number].entered_seq == item.number) {
            return number;
        }
    }
    return MODEL_ORDERS;
}

/* Executes a take whose event makes every order leave the state. */
static void
take_oldest(const struct take *take, size_t events_before, struct model_result *result)
{
    enum model_event_kind event = event_named(take->event);
    struct cursor candidates = cursor_of(take->candidates);
    QO_ASSERT(take->limit <= MODEL_GROUP_MAX);
    if (!defined) {
        result->failed = true;
        result->count = 1;
        result->outcomes[0].error = QO_NOT_FOUND;
        return;
    }
    while (result->count < take->limit) {
        uint32_t number = take->candidates.data != NULL ? next_candidate(&candidates)
                                                        : oldest_in(take->state, events_before);
        if (number == MODEL_ORDERS) {
            return;
        }
        result->outcomes[result->count++] =
            move(number, event, leads_to(orders[number].state, event), 0);
    }
}

/* Erases the personal data from the events of an ended order, as far as the limit for one entry
 * allows. Once all its events are erased, adds the event EVENT_FORGET. If `begins` is false, the
 * leader has generated the command to continue an earlier erasure. */
static enum forget_progress
erase(uint32_t number, size_t events_before, bool begins)
{
    struct order *order = &orders[number];
    uint64_t next = order->waits ? order->next_version : 1, left = order->version + 1 - next;
    uint32_t room = store_replaced_max() - erased_now;
    if (order->seq > events_before || room == 0) {
        return FORGET_CONTINUES;
    }
    if (!begins && !order->waits) {
        return FORGET_DONE;
    }
    uint64_t end = next + (left < room ? left : room);
    for (size_t i = 0; i < events_before; i++) {
        if (events[i].order == number && events[i].version >= next && events[i].version < end) {
            events[i].erased_at = index_now;
            erased_now++;
        }
    }
    order->waits = end <= order->version;
    order->next_version = end;
    if (!order->waits) {
        order->note = 0;
        (void)move(number, EVENT_FORGET, order->state, 0);
    }
    return order->waits ? FORGET_CONTINUES : FORGET_DONE;
}

static void
forget(const struct command *command, size_t events_before, struct model_result *result)
{
    uint32_t number = model_number_of(command->forget->id);
    bool begins = command->forget->reason.data != NULL;
    struct order *order = &orders[number];
    result->count = 1;
    if (!order->exists) {
        result->failed = true;
        result->outcomes[0].error = QO_NOT_FOUND;
    } else if (live(order)) {
        order->next_version = order->waits ? order->next_version : 1;
        order->waits = order->waits || begins;
        result->outcomes[0].forget = FORGET_WAITS;
    } else if (events[order->seq - 1].event == EVENT_FORGET) {
        result->outcomes[0].forget = FORGET_DONE;
    } else {
        result->outcomes[0].forget = erase(number, events_before, begins);
    }
}

static bool
awaits_forgetting(const struct order *order)
{
    return order->exists && !live(order) && events[order->seq - 1].event != EVENT_FORGET;
}

/* Reports whether the period of an event is over. Only a wrong leader may name another event. */
static bool
has_expired(uint64_t seq, int64_t period_us)
{
    bool expired = seq >= 1 && seq <= events_count && now >= events[seq - 1].at + period_us;
    EXPECT(expired || wrong_has_begun(), "entry %llu names event %llu before its period is over",
           (unsigned long long)index_now, (unsigned long long)seq);
    return expired;
}

/* Forgets the order that has ended with the event `seq`, because its period is over. */
static void
forget_ended(uint64_t seq, size_t events_before)
{
    if (!has_expired(seq, FORGET_US)) {
        return;
    }
    uint32_t number = events[seq - 1].order;
    struct order *order = &orders[number];
    if (live(order) || seq < order->entered_seq) {
        EXPECT(wrong_has_begun(), "entry %llu forgets order %u too early",
               (unsigned long long)index_now, number);
        return;
    }
    if (awaits_forgetting(order) && erase(number, events_before, true) == FORGET_CONTINUES &&
        !order->waits) {
        order->waits = true;
        order->next_version = 1;
    }
}

/* Removes the events with a seq below `end`, and the ended orders whose last event is one of them.
 */
static void
remove_before(uint64_t end)
{
    for (uint32_t i = 0; i < MODEL_ORDERS; i++) {
        if (orders[i].exists && !live(&orders[i]) && orders[i].seq < end) {
            orders[i] = (struct order){.exists = false};
            add_version(i, (struct model_version){.index = index_now});
            story->counts.removed++;
        }
    }
    first_kept = end;
}

/* Whether access control is on, and whether the guest exists. The guest is the principal (user)
 * that sends all creations and transitions. */
static bool guarded, guest_exists;

static bool
change_access(const struct access *access)
{
    bool *place = access->change == ACCESS_SET ? &guarded : &guest_exists;
    bool wanted = access->change == ACCESS_SET ? access->on : access->change == ACCESS_PUT;
    bool changed = *place != wanted;
    *place = wanted;
    return changed;
}

static bool
admits_guest(const struct command *command, struct model_result *result)
{
    bool admitted = !guarded || guest_exists;
    if (!admitted) {
        result->failed = true;
        result->count = 1;
        result->request = model_number_of(command->request_id);
        result->outcomes[0].error = QO_UNAUTHORIZED;
    }
    return admitted;
}

static void
remember_versions(size_t events_before)
{
    for (size_t at = events_before; at < events_count; at++) {
        const struct model_event *event = &events[at];
        const bool reprices = event->event == EVENT_CREATE || event->event == EVENT_PAY ||
                              event->event == EVENT_FORGET;
        const uint32_t priced_note =
            reprices ? event->note : model_order_at(event->order, index_now)->priced_note;
        add_version(event->order, (struct model_version){index_now, event->version, at + 1,
                                                         event->to, event->note, priced_note});
    }
}

/* Returns the seq of the first event that COMMAND_KEEP retains; older events are removed. It always
 * retains the events of the current entry, which follow `last_seq`. `earlier_end` is not 0 if the
 * entry already had a removal, which fails the check. */
static uint64_t
removal_end(const struct keep *keep, uint64_t last_seq, uint64_t earlier_end)
{
    EXPECT(earlier_end == 0, "entry %llu has two removals", (unsigned long long)index_now);
    return keep->seq <= last_seq + 1 ? keep->seq : last_seq + 1;
}

/* A removal happens after the other commands of its entry, so only `removes_to` is set. */
static void
keep(const struct keep *command, size_t events_before, uint64_t *removes_to,
     struct model_result *result)
{
    result->count = 1;
    if (command->action != KEEP_FORGET) {
        *removes_to = removal_end(command, events_before, *removes_to);
    } else if (command->from != 0) {
        forget_ended(command->from, events_before);
    }
}

static void
raise_level(const struct command *command, struct model_result *result)
{
    result->count = 1;
    result->outcomes[0].changed = command->level > level;
    upgrade_check_step(level, command->level);
    level = command->level > level ? command->level : level;
    epoch = command->ends_epoch == epoch ? (uint32_t)(now / 1000000) : epoch;
}

struct model_entry
model_execute(uint64_t index, struct bytes entry, uint32_t count)
{
    static struct arena arena;
    struct model_entry expected = {0};
    struct cursor commands;
    size_t events_before = events_count;
    uint64_t removes_to = 0;
    index_now = index;
    erased_now = 0;
    if (entry.data != NULL) {
        bool opened = entry_open(entry, &expected.header, &commands);
        EXPECT(opened, "entry %llu does not decode", (unsigned long long)index);
        expected.header.count = count;
        now = expected.header.time > now ? expected.header.time : now;
        expected.results = mem_zalloc((expected.header.count + 1) * sizeof *expected.results);
        for (uint32_t i = 0; i < expected.header.count; i++) {
            struct command command;
            struct model_result *result = &expected.results[i];
            bool read = entry_next(&commands, &arena, &command);
            QO_ASSERT(read);
            result->kind = command.kind;
            switch (command.kind) {
            case COMMAND_GROUP:
                if (admits_guest(&command, result)) {
                    group(&command, result);
                }
                break;
            case COMMAND_TIMER:
                timer(&command, result);
                break;
            case COMMAND_DEFINITION:
                result->count = 1;
                result->outcomes[0].changed = !defined;
                defined = true;
                break;
            case COMMAND_LEVEL:
                raise_level(&command, result);
                break;
            case COMMAND_TAKE:
                take_oldest(command.take, events_before, result);
                break;
            case COMMAND_PAUSE: /* It changes no order. outages/ checks its effect. */
                break;
            case COMMAND_MEMBER: /* Clients of the simulator do not send these. */
            case COMMAND_RESOURCE:
                QO_ASSERT(false);
                break;
            case COMMAND_ACCESS:
                result->count = 1;
                result->outcomes[0].changed = change_access(command.access);
                break;
            case COMMAND_CONSUMER: /* It changes no order. truth.c compares state hashes instead. */
                break;
            case COMMAND_FORGET:
                forget(&command, events_before, result);
                break;
            case COMMAND_KEEP:
                keep(command.keep, events_before, &removes_to, result);
                break;
            }
        }
        arena_reset(&arena);
    }
    remember_versions(events_before);
    if (removes_to > first_kept && has_expired(removes_to - 1, KEEP_US)) {
        remove_before(removes_to);
    }
    expected.seq = events_count;
    expected.time = now;
    return expected;
}

/* -- History ----------------------------------------------------------------------------------- */

uint32_t
model_epoch(void)
{
    return epoch;
}

uint8_t
model_level(void)
{
    return level;
}

uint64_t
model_seq(void)
{
    return events_count;
}

const struct model_event *
model_event_at(uint64_t seq)
{
    return seq >= 1 && seq <= events_count ? &events[seq - 1] : NULL;
}

const struct model_version *
model_order_at(uint32_t order, uint64_t index)
{
    const struct history *history = &histories[order];
    size_t at = history->count;
    while (at > 0 && history->versions[at - 1].index > index) {
        at--;
    }
    return at == 0 || history->versions[at - 1].version == 0 ? NULL : &history->versions[at - 1];
}

uint64_t
model_first_kept(void)
{
    return first_kept == 0 ? 1 : first_kept;
}

uint32_t
model_overdue(int64_t time)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < MODEL_ORDERS; i++) {
        count += orders[i].exists && orders[i].deadline != 0 && orders[i].deadline <= time;
        count += orders[i].waits && !live(&orders[i]) && level >= LEVEL_5;
        count += uses_level_14 && awaits_forgetting(&orders[i]) &&
                 events[orders[i].entered_seq - 1].at + FORGET_US <= time;
    }
    return count;
}
