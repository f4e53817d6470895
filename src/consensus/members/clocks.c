/* See clocks.h. Thread: the loop. */
#include "clocks.h"

#include "common/assert.h"
#include "common/clock_guard.h"
#include "common/log.h"

enum { ASK_BYTES = 8, ANSWER_BYTES = 16, JUMP_BYTES = 8 };
static_assert(ANSWER_BYTES + JUMP_BYTES <= QO_LINK_NOTE_BYTES_MAX,
              "the links carry notes of this size");

/* Inserts a value into an ascending array of `count` values. */
static void
insert_sorted(int64_t *sorted, uint32_t count, int64_t value)
{
    for (; count > 0 && sorted[count - 1] > value; count--) {
        sorted[count] = sorted[count - 1];
    }
    sorted[count] = value;
}

/* Returns this member's wall clock, and sets `*jump_us_out` from the same reading. */
static int64_t
read_own_clock(const struct clocks *clocks, int64_t *jump_us_out)
{
    const struct host *host = clocks->host;
    const int64_t wall_us = host->wall_us(host->context);
    const int64_t ahead_us =
        clocks->has_baseline ? wall_us - host->uptime_us(host->context) - clocks->baseline_us : 0;
    *jump_us_out = ahead_us > CLOCK_JUMP_US ? ahead_us : 0;
    return wall_us;
}

/* -- Comparing --------------------------------------------------------------------------------- */

/* Computes the median of the voters' clocks, relative to this node's clock. Returns the number of
 * voters whose clocks are known, or 0 if they are not a majority. */
static uint32_t
find_median(const struct clocks *clocks, int64_t *median_ms_out)
{
    int64_t sorted[QO_MEMBERS_MAX];
    uint32_t voters = 0, known = 0;
    for (uint32_t i = 0; i < clocks->members_count; i++) {
        const struct clocks_member *member = &clocks->members[i];
        voters += member->votes ? 1 : 0;
        if (member->votes && member->known) {
            insert_sorted(sorted, known++, member->ahead_ms);
        }
    }
    if (known <= voters / 2) {
        return 0;
    }
    *median_ms_out = (sorted[(known - 1) / 2] + sorted[known / 2]) / 2;
    return known;
}

static void
log_if_off(struct clocks_member *member, int64_t off_ms, uint32_t clocks_count)
{
    const int64_t most = QO_CLOCK_OFF_MS_MAX;
    if (off_ms >= -most && off_ms <= most) {
        if (member->off_rounds > 0) {
            log_line(LOG_INFO, "clock_right", "member=%u", member->id);
        }
        member->off_rounds = 0;
        return;
    }
    if (member->off_rounds % QO_CLOCK_REPORT_ROUNDS == 0) {
        log_line(LOG_WARN, "clock_off", "member=%u off_ms=%lld clocks=%u", member->id,
                 (long long)off_ms, clocks_count);
    }
    member->off_rounds++;
}

static void
compare_clocks(struct clocks *clocks)
{
    int64_t median_ms = 0;
    uint32_t clocks_count = find_median(clocks, &median_ms);
    for (uint32_t i = 0; i < clocks->members_count; i++) {
        struct clocks_member *member = &clocks->members[i];
        member->judged = clocks_count > 0 && member->known;
        if (member->judged) {
            member->off_ms = member->ahead_ms - median_ms;
            log_if_off(member, member->off_ms, clocks_count);
        }
    }
}

/* -- Questions and answers --------------------------------------------------------------------- */

static void
ask_clocks(struct clocks *clocks)
{
    const struct transport *transport = clocks->transport;
    uint8_t body[ASK_BYTES];
    clocks->asked_us = clocks->host->wall_us(clocks->host->context);
    clocks->asked_monotonic_us = clocks->host->monotonic_us(clocks->host->context);
    put_le64(body, (uint64_t)clocks->asked_monotonic_us);
    for (uint32_t i = 0; i < clocks->members_count; i++) {
        struct clocks_member *member = &clocks->members[i];
        member->known = member->id == clocks->self; /* This node's `ahead_ms` is always 0. */
        if (!member->known) {
            transport->note(transport->context, member->id, CLOCKS_ASK,
                            bytes_make(body, sizeof body));
        }
    }
}

static void
send_answer(const struct clocks *clocks, uint32_t to, uint64_t question)
{
    const struct transport *transport = clocks->transport;
    uint8_t body[ANSWER_BYTES + JUMP_BYTES];
    int64_t jump_us;
    put_le64(body, question);
    put_le64(body + 8, (uint64_t)read_own_clock(clocks, &jump_us));
    put_le64(body + ANSWER_BYTES, (uint64_t)jump_us);
    transport->note(transport->context, to, CLOCKS_ANSWER,
                    bytes_make(body, jump_us != 0 ? sizeof body : ANSWER_BYTES));
}

static void
learn_trip(struct clocks_member *member, uint16_t trip_ms)
{
    static_assert(QO_CLOCK_TRIP_MS_MAX <= UINT16_MAX, "a round trip fits");
    member->trips_ms[member->trips_count++ % QO_CLOCK_TRIPS] = trip_ms;
    member->shortest_trip_ms = trip_ms;
    for (uint32_t i = 0; i < QO_CLOCK_TRIPS && i < member->trips_count; i++) {
        if (member->trips_ms[i] < member->shortest_trip_ms) {
            member->shortest_trip_ms = member->trips_ms[i];
        }
    }
}

/* Records the offset of a member's clock for clocks_majority(). Uses an answer even if a newer
 * question has been sent in the meantime, as happens over slow links. */
static void
learn_offset(const struct clocks *clocks, struct clocks_member *member, int64_t asked_us,
             int64_t wall_us, int64_t jump_us)
{
    int64_t now_us = clocks->host->monotonic_us(clocks->host->context);
    int64_t trip_us = now_us - asked_us;
    if (trip_us >= 0 && trip_us <= QO_CLOCK_TRIP_MS_MAX * INT64_C(1000)) {
        /* The member read its clock before `now_us`. So its wall clock now shows at least this
         * node's monotonic clock plus `offset_us`. */
        member->offset_us = wall_us - now_us;
        member->jump_us = jump_us;
        member->answered_us = now_us;
        learn_trip(member, (uint16_t)(trip_us / 1000));
    }
}

static void
learn_difference(const struct clocks *clocks, struct clocks_member *member, int64_t wall_us)
{
    int64_t trip_us = clocks->host->wall_us(clocks->host->context) - clocks->asked_us;
    if (trip_us >= 0 && trip_us <= QO_CLOCK_ANSWER_MS_MAX * INT64_C(1000)) {
        member->known = true;
        /* Converted to ms before the subtraction, so that no received value can overflow. */
        member->ahead_ms = wall_us / 1000 - (clocks->asked_us + trip_us / 2) / 1000;
    }
}

static void
receive_answer(struct clocks *clocks, uint32_t from, int64_t question, int64_t wall_us,
               int64_t jump_us)
{
    for (uint32_t i = 0; i < clocks->members_count; i++) {
        struct clocks_member *member = &clocks->members[i];
        if (member->id == from && question == clocks->asked_monotonic_us) {
            learn_difference(clocks, member, wall_us);
        }
        if (member->id == from) {
            learn_offset(clocks, member, question, wall_us, jump_us);
        }
    }
}

/* -- Interface --------------------------------------------------------------------------------- */

void
clocks_init(struct clocks *clocks, const struct host *host, const struct transport *transport,
            uint32_t self)
{
    QO_PRE(host != NULL && transport != NULL);
    *clocks = (struct clocks){.host = host, .transport = transport, .self = self};
}

void
clocks_add(struct clocks *clocks, uint32_t id, bool votes)
{
    for (uint32_t i = 0; i < clocks->members_count; i++) {
        if (clocks->members[i].id == id) {
            clocks->members[i].votes = votes;
            return;
        }
    }
    QO_PRE(id != 0 && clocks->members_count < QO_MEMBERS_MAX);
    clocks->members[clocks->members_count] = (struct clocks_member){.id = id, .votes = votes};
    clocks->members_count++;
}

void
clocks_remove(struct clocks *clocks, uint32_t id)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < clocks->members_count; i++) {
        clocks->members[kept] = clocks->members[i];
        kept += clocks->members[i].id != id ? 1 : 0;
    }
    clocks->members_count = kept;
}

void
clocks_receive(struct clocks *clocks, uint32_t from, uint8_t kind, struct bytes body)
{
    struct cursor cursor = cursor_of(body);
    uint64_t question = cursor_le64(&cursor);
    if (kind == CLOCKS_ASK && cursor_done(&cursor)) {
        send_answer(clocks, from, question);
    } else if (kind == CLOCKS_ANSWER) {
        int64_t wall_us = (int64_t)cursor_le64(&cursor);
        int64_t jump_us = body.size > ANSWER_BYTES ? (int64_t)cursor_le64(&cursor) : 0;
        if (cursor_done(&cursor)) {
            receive_answer(clocks, from, (int64_t)question, wall_us, jump_us);
        }
    }
}

bool
clocks_off(const struct clocks *clocks, uint32_t id, int64_t *off_ms_out)
{
    for (uint32_t i = 0; i < clocks->members_count; i++) {
        if (clocks->members[i].id == id && clocks->members[i].judged) {
            *off_ms_out = clocks->members[i].off_ms;
            return true;
        }
    }
    return false;
}

bool
clocks_majority(const struct clocks *clocks, int64_t *time_us_out, struct time_details *details_out)
{
    int64_t times[QO_MEMBERS_MAX], without_jumps[QO_MEMBERS_MAX];
    uint32_t voters = 0, known = 0;
    int64_t now_us = clocks->host->monotonic_us(clocks->host->context);
    for (uint32_t i = 0; i < clocks->members_count; i++) {
        const struct clocks_member *member = &clocks->members[i];
        bool self = member->id == clocks->self;
        bool fresh = member->answered_us != 0 &&
                     now_us - member->answered_us <= 3 * QO_CLOCK_TRIP_MS_MAX * INT64_C(1000);
        voters += member->votes ? 1 : 0;
        if (member->votes && (self || fresh)) {
            int64_t jump_us = member->jump_us;
            int64_t time_us = self ? read_own_clock(clocks, &jump_us) : now_us + member->offset_us;
            insert_sorted(times, known, time_us);
            insert_sorted(without_jumps, known++, time_us - jump_us);
        }
    }
    if (known <= voters / 2) {
        return false;
    }
    QO_ASSERT(known <= voters && voters / 2 < known);
    const uint32_t at = known - 1 - voters / 2;
    *time_us_out = times[at];
    if (details_out != NULL) {
        *details_out = (struct time_details){.jump_us = times[at] - without_jumps[at],
                                             .ceiling_us = times[(voters - 1) / 2]};
    }
    return true;
}

/* A member that has missed its last questions does not count. The time of the last question serves
 * as the present, so that this needs no clock. */
static bool
has_distance(const struct clocks *clocks, const struct clocks_member *member)
{
    return member->id == clocks->self ||
           (member->trips_count > 0 && clocks->asked_monotonic_us - member->answered_us <=
                                           QO_CLOCK_TRIP_MS_MAX * INT64_C(1000));
}

uint32_t
clocks_round_trip_ms(const struct clocks *clocks)
{
    int64_t sorted[QO_MEMBERS_MAX];
    uint32_t voters = 0, known = 0;
    for (uint32_t i = 0; i < clocks->members_count; i++) {
        const struct clocks_member *member = &clocks->members[i];
        voters += member->votes ? 1 : 0;
        if (member->votes && has_distance(clocks, member)) {
            insert_sorted(sorted, known++, member->shortest_trip_ms);
        }
    }
    return known > voters / 2 ? (uint32_t)sorted[voters / 2] : 0;
}

void
clocks_tick(struct clocks *clocks, uint64_t now_ms)
{
    if (now_ms < clocks->next_ms) {
        return;
    }
    compare_clocks(clocks); /* Does nothing at the first tick. */
    ask_clocks(clocks);
    int64_t time_us;
    clocks->next_ms =
        now_ms + (clocks_majority(clocks, &time_us, NULL) ? QO_CLOCK_ASK_MS : QO_CLOCK_SEEK_MS);
}
