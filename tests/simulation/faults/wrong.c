/* See wrong.h. Thread: the simulator has only one. */
#include "faults/wrong.h"

#include <stdio.h>

#include "clients.h"
#include "commands.h"
#include "events.h"
#include "member.h"
#include "store/consumer.h"
#include "story.h"
#include "users/user.h"
#include "wire/response.h"
#include "wire/writer.h"

enum {
    CREATIONS_MAX = 12,
    UNNOTICED_US_MAX = 9000000, /* Longer than the timeout and the periods of the machines. */
    VERDICT_US = 1000000,
    WRITE_US_MAX = 30000000,
    STEP_US = 10000,
    PAUSE_US_MAX = 400000,
};

static unsigned wrong;
static bool has_begun, loses_digests;
static uint32_t creations; /* Not yet executed by the wrong member. */

unsigned
wrong_member(void)
{
    return wrong;
}

bool
wrong_has_begun(void)
{
    return has_begun;
}

bool
wrong_loses_digests(void)
{
    return loses_digests;
}

struct bytes
wrong_alter_entry(struct bytes entry)
{
    static struct buf altered;
    struct entry_header header;
    struct cursor commands;
    if (creations == 0 || !entry_open(entry, &header, &commands)) {
        return entry;
    }
    entry_begin(&altered);
    buf_append(&altered, commands.at, (size_t)(commands.end - commands.at));
    for (uint32_t order = MODEL_ORDERS - 1 - creations; order < MODEL_ORDERS - 1; order++) {
        const struct request request = {
            .kind = REQUEST_WRITE,
            .count = 1,
            .wishes = {{.create = true, .order = order, .key = 1000 + order}}};
        const struct command command = commands_of(&request, 0);
        entry_add(&altered, &command);
    }
    header.count += creations;
    entry_end(&altered, &header);
    return buf_bytes(&altered);
}

void
wrong_hide_results(struct apply_results *results)
{
    results->header.count -= creations;
    if (results->commands_count > results->header.count) {
        results->commands_count = results->header.count;
    }
    creations = 0;
}

/* -- A worker that checks no events ------------------------------------------------------------ */

static char lease[CONSUMER_LEASE_MAX]; /* Empty unless the worker has a result to report. */
static uint64_t first_seq;

static void
take_or_report(struct user *user)
{
    struct buf *out = user_request(user, lease[0] == '\0' ? "consumer.take" : "consumer.done", 3);
    user_put_text(out, "name", "workers");
    if (lease[0] == '\0') {
        user_put_number(out, "limit", 1 + chance_below(4));
        user_put_wait(out);
    } else {
        bool fails = chance_permille(500);
        user_put_text(out, "lease", lease);
        wire_put_key(out, "failed");
        wire_put_array(out, fails);
        if (fails) {
            wire_put_map(out, 1);
            user_put_number(out, "seq", first_seq);
        }
    }
    user_send(user);
}

static void
note_lease(struct user *user, enum qo_error error, struct bytes result)
{
    struct wire_reader reader = wire_reader_of(result);
    struct wire_page page;
    struct wire_event event;
    if (lease[0] != '\0' || error != QO_OK || !wire_read_page(&reader, &page) || page.count == 0) {
        lease[0] = '\0';
        return;
    }
    reader = wire_reader_of(page.elements);
    EXPECT(wire_read_event(&reader, &event), "member %u sends an invalid event", user->member);
    first_seq = event.seq;
    reader = wire_reader_of(user_field(result, "lease"));
    struct bytes name = wire_read_text(&reader);
    (void)snprintf(lease, sizeof lease, "%.*s", BYTES_FORMAT(name));
}

/* -- The fault --------------------------------------------------------------------------------- */

static void
pass_time(int64_t us)
{
    int64_t end_us = events_now_us() + us;
    while (event_next(end_us)) {
    }
}

static void
write_and_wait(void)
{
    struct request request;
    clients_fill_write(&request);
    clients_write(&request.wishes[0]);
    while (!clients_idle()) {
        EXPECT(clients_waiting_us() < WRITE_US_MAX, "not live: no answer after a wrong member");
        pass_time(STEP_US);
    }
}

/* Returns 0 if the member that was drawn cannot be outvoted. */
static unsigned
draw_member(void)
{
    unsigned id = 1 + (unsigned)chance_below(members_count()), voters = 0, others = 0;
    for (unsigned other = 1; other <= members_count(); other++) {
        id = member_leads(other) && chance_permille(800) ? other : id;
    }
    for (unsigned other = 1; other <= members_count(); other++) {
        voters += member_votes(other);
        others += member_votes(other) && other != id && member_up(other);
    }
    return member_up(id) && member_follows(id) && others > voters / 2 ? id : 0;
}

void
wrong_play(void)
{
    static const struct user_kind worker_kind = {.act = take_or_report, .answered = note_lease};
    static struct user worker;
    wrong = draw_member();
    if (wrong == 0) {
        return;
    }
    creations = 1 + (uint32_t)chance_below(CREATIONS_MAX);
    has_begun = loses_digests = true;
    story_add(wrong, "will execute %u creations that are not in the log", creations);
    if (members_options()->real_nodes) {
        user_set_phase(USER_RELIABLE);
        user_start(&worker, &worker_kind);
    }
    int64_t end_us = events_now_us() + chance_between(1, UNNOTICED_US_MAX);
    while (events_now_us() < end_us || creations > 0) {
        write_and_wait();
        pass_time(chance_between(1, PAUSE_US_MAX));
    }
    loses_digests = false;
    end_us = events_now_us() + VERDICT_US;
    while (member_up(wrong) && event_next(end_us)) {
    }
    EXPECT(!member_up(wrong), "member %u is wrong, but still runs", wrong);
    member_discard_state(wrong);
    wrong = 0;
    story->counts.wrong++;
    write_and_wait();
    user_set_phase(USER_GONE);
}
