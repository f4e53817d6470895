/* Counts what each session does, and finds the busiest ones. session.h documents the functions.
 * Thread: loop. */
#include <stdio.h>
#include <string.h>

#include "session_state.h"
#include "tool.h"

/* A session's load is the time that its operations have recently spent on this node. It is halved
 * every second. An operation that is still in flight counts with IN_FLIGHT_US. */
enum { HALF_LIFE_US = 1000000, IN_FLIGHT_US = 10000 };

void
session_update_account(struct session *session)
{
    if (session->account != NULL) {
        session->account->connections--;
    }
    const char *principal = session->identity != NULL ? session->identity->name : "";
    session->account =
        accounts_join(&session->node->sessions->accounts, principal, session->client_name);
}

const struct accounts *
sessions_accounts(const struct node *node)
{
    return &node->sessions->accounts;
}

uint64_t
sessions_overloaded(const struct node *node)
{
    return node->sessions->overloaded;
}

void
session_count_request(struct node *node, struct session_ref ref, uint32_t operations)
{
    struct session *session = session_find(node, ref);
    if (session != NULL) {
        session->pending_operations += operations;
    }
}

static void
age_load(struct session *session, int64_t now_us)
{
    int64_t period = now_us / HALF_LIFE_US, halvings = period - session->load_period;
    session->load_us = halvings < 64 ? session->load_us >> halvings : 0;
    session->load_period = period;
}

void
session_count_answer(struct node *node, struct session_ref ref, const struct usage *usage)
{
    struct session *session = session_find(node, ref);
    if (session == NULL) {
        return;
    }
    QO_ASSERT(session->pending_operations >= usage->operations);
    session->pending_operations -= usage->operations;
    age_load(session, node_now_us(node));
    session->load_us += usage->time_us * usage->operations;
    usage_add(&session->usage, usage);
    usage_add(&session->account->usage, usage);
    node->sessions->overloaded += usage->overloaded;
}

static uint64_t
load_of(const struct session *session)
{
    return session->load_us + session->pending_operations * IN_FLIGHT_US;
}

static bool
is_busier(const struct session *session, const struct session *other)
{
    return load_of(session) != load_of(other) ? load_of(session) > load_of(other)
                                              : session->read_us > other->read_us;
}

static struct session_activity
describe_activity(const struct session *session, int64_t now_us)
{
    int64_t active_us = session->read_us != 0 ? session->read_us : session->accepted_us;
    struct session_activity activity = {
        .age_us = (uint64_t)(now_us - session->accepted_us),
        .idle_us = now_us > active_us ? (uint64_t)(now_us - active_us) : 0,
        .usage = session->usage,
        .in_flight = session->pending_operations,
        .unread_bytes = session_unsent_bytes(session),
        .load_us = load_of(session),
        .version = session->client_version,
    };
    (void)snprintf(activity.name, sizeof activity.name, "%s", session->client_name);
    (void)snprintf(activity.principal, sizeof activity.principal, "%s",
                   session->identity != NULL ? session->identity->name : "");
    (void)snprintf(activity.address, sizeof activity.address, "%s", session->address);
    return activity;
}

uint32_t
sessions_busiest(struct node *node, struct session_activity out[QO_CONNECTIONS_LISTED_MAX])
{
    const struct session *busiest[QO_CONNECTIONS_LISTED_MAX + 1];
    int64_t now_us = node_now_us(node);
    uint32_t count = 0;
    for (uint32_t i = 0; i < node->sessions->slots_used; i++) {
        struct session *session = node->sessions->slots[i];
        if (session->state != SESSION_OPEN && session->state != SESSION_ENDING) {
            continue;
        }
        age_load(session, now_us);
        uint32_t at = count;
        for (; at > 0 && is_busier(session, busiest[at - 1]); at--) {
            busiest[at] = busiest[at - 1];
        }
        busiest[at] = session;
        count += count < QO_CONNECTIONS_LISTED_MAX ? 1 : 0;
    }
    for (uint32_t i = 0; i < count; i++) {
        out[i] = describe_activity(busiest[i], now_us);
    }
    return count;
}

static struct bytes
host_of(const char *address)
{
    const char *colon = strrchr(address, ':');
    return bytes_make(address, colon != NULL ? (size_t)(colon - address) : strlen(address));
}

uint32_t
sessions_older_tools(struct node *node, struct session_activity out[QO_OLDER_TOOLS_MAX])
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < node->sessions->slots_used && count < QO_OLDER_TOOLS_MAX; i++) {
        const struct session *session = node->sessions->slots[i];
        const char *program =
            session->state == SESSION_OPEN
                ? tool_older_program(session->client_name, session->client_version)
                : NULL;
        bool is_new = program != NULL;
        for (uint32_t j = 0; is_new && j < count; j++) {
            is_new = strcmp(out[j].name, program) != 0 ||
                     out[j].version != session->client_version ||
                     !bytes_equal(host_of(out[j].address), host_of(session->address));
        }
        if (is_new) {
            out[count] = describe_activity(session, node_now_us(node));
            (void)snprintf(out[count].name, sizeof out[count].name, "%s", program);
            count++;
        }
    }
    return count;
}
