/* See accounts.h. Thread: loop. */
#include "accounts.h"

#include <stdio.h>
#include <string.h>

#include "common/assert.h"

static struct account *
find_account(struct accounts *accounts, const char *principal, const char *name)
{
    for (uint32_t i = 0; i < accounts->count; i++) {
        struct account *account = &accounts->items[i];
        if (strcmp(account->principal, principal) == 0 && strcmp(account->name, name) == 0) {
            return account;
        }
    }
    return NULL;
}

static struct account *
find_unused_account(struct accounts *accounts)
{
    struct account *oldest = NULL;
    for (uint32_t i = 0; i < accounts->count; i++) {
        struct account *account = &accounts->items[i];
        if (account->connections == 0 && !account_is_shared(account) &&
            (oldest == NULL || account->last_join < oldest->last_join)) {
            oldest = account;
        }
    }
    return oldest;
}

static struct account *
create_account(struct accounts *accounts, const char *principal, const char *name)
{
    bool has_room = accounts->count < QO_ACCOUNTS_MAX - 1; /* One stays free for ACCOUNT_OTHER. */
    struct account *account = has_room ? NULL : find_unused_account(accounts);
    if (!has_room && account == NULL) {
        principal = "";
        name = ACCOUNT_OTHER;
        account = find_account(accounts, principal, name);
        if (account != NULL) {
            return account;
        }
    }
    QO_ASSERT(account != NULL || accounts->count < QO_ACCOUNTS_MAX);
    account = account != NULL ? account : &accounts->items[accounts->count++];
    *account = (struct account){0};
    (void)snprintf(account->principal, sizeof account->principal, "%s", principal);
    (void)snprintf(account->name, sizeof account->name, "%s", name);
    return account;
}

struct account *
accounts_join(struct accounts *accounts, const char *principal, const char *name)
{
    name = principal[0] == '\0' ? name : "";
    struct account *account = find_account(accounts, principal, name);
    account = account != NULL ? account : create_account(accounts, principal, name);
    account->connections++;
    account->last_join = ++accounts->joins;
    return account;
}

const struct account *
accounts_largest(const struct accounts *accounts)
{
    const struct account *largest = &accounts->items[0];
    QO_PRE(accounts->count > 0);
    for (uint32_t i = 1; i < accounts->count; i++) {
        if (accounts->items[i].connections > largest->connections) {
            largest = &accounts->items[i];
        }
    }
    return largest;
}

bool
account_is_shared(const struct account *account)
{
    return strcmp(account->name, ACCOUNT_OTHER) == 0;
}

void
usage_add(struct usage *sum, const struct usage *more)
{
    sum->requests += more->requests;
    sum->operations += more->operations;
    sum->time_us += more->time_us;
    sum->answer_bytes += more->answer_bytes;
    sum->overloaded += more->overloaded;
}
