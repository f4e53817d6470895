/*
 * Stores each event of a cluster exactly once. The program writes the events and its new position
 * in the feed to its database (here SQLite) in one transaction, so it can be killed at any moment.
 *
 *     cc consumer.c -o consumer $(pkg-config --cflags --libs quorder sqlite3)
 *     ./consumer 127.0.0.1:7401,127.0.0.1:7402 orders.db
 *
 * The program ends on SIGINT, or if the feed cannot continue at the stored position. That happens
 * if the cluster was restored from a backup, or if the next events have been removed.
 */
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <quorder.h>
#include <sqlite3.h>

/* A power failure may undo the last transactions. That is safe: the stored position goes back too,
 * so their events are read again. */
static const char tables[] =
    "PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL;"
    "CREATE TABLE IF NOT EXISTS steps (seq INTEGER PRIMARY KEY, id, event, state);"
    "CREATE TABLE IF NOT EXISTS position (only INTEGER PRIMARY KEY, next_seq, epoch)";

static sqlite3 *db;
static sqlite3_stmt *add_step, *set_position;

/* Exits after a database error. When the program is started again, it reads the events of the
 * unfinished transaction again. */
static void
check(int result)
{
    if (result != SQLITE_OK && result != SQLITE_ROW && result != SQLITE_DONE) {
        fprintf(stderr, "consumer: %s\n", sqlite3_errmsg(db));
        _exit(1);
    }
}

static void
run(sqlite3_stmt *statement)
{
    check(sqlite3_step(statement));
    check(sqlite3_reset(statement));
}

/* Runs on the client's thread. */
static void
take_events(const struct qo_feed_batch *batch, void *context)
{
    (void)context;
    if (batch->failure != NULL) {
        fprintf(stderr, "consumer: the feed ended: %s\n", batch->failure->message);
        kill(getpid(), SIGINT);
        return;
    }
    check(sqlite3_exec(db, "BEGIN", NULL, NULL, NULL));
    for (size_t i = 0; i < batch->events_count; i++) {
        const struct qo_event *event = &batch->events[i];
        check(sqlite3_bind_int64(add_step, 1, (sqlite3_int64)event->seq));
        check(sqlite3_bind_text(add_step, 2, event->id, -1, SQLITE_STATIC));
        check(sqlite3_bind_text(add_step, 3, event->event, -1, SQLITE_STATIC));
        check(sqlite3_bind_text(add_step, 4, event->to, -1, SQLITE_STATIC));
        run(add_step);
    }
    check(sqlite3_bind_int64(set_position, 1, (sqlite3_int64)batch->next_seq));
    check(sqlite3_bind_int64(set_position, 2, (sqlite3_int64)batch->epoch));
    run(set_position);
    check(sqlite3_exec(db, "COMMIT", NULL, NULL, NULL));
}

/* Returns the position that the previous run of the program stored, or the beginning of the
 * feed. */
static struct qo_feed_options
position(void)
{
    sqlite3_stmt *find;
    struct qo_feed_options options = {.from_seq = 1};
    check(sqlite3_prepare_v2(db, "SELECT next_seq, epoch FROM position", -1, &find, NULL));
    if (sqlite3_step(find) == SQLITE_ROW) {
        options.from_seq = (uint64_t)sqlite3_column_int64(find, 0);
        options.epoch = (uint64_t)sqlite3_column_int64(find, 1);
    }
    check(sqlite3_finalize(find));
    return options;
}

int
main(int argc, char **argv)
{
    if (argc != 3) {
        fprintf(stderr, "usage: consumer ENDPOINTS DATABASE\n");
        return 2;
    }
    check(sqlite3_open(argv[2], &db));
    check(sqlite3_exec(db, tables, NULL, NULL, NULL));
    check(sqlite3_prepare_v2(db, "INSERT INTO steps VALUES (?, ?, ?, ?)", -1, &add_step, NULL));
    check(
        sqlite3_prepare_v2(db, "REPLACE INTO position VALUES (1, ?, ?)", -1, &set_position, NULL));
    struct qo_client *client =
        qo_client_open(&(struct qo_options){.endpoints = argv[1], .name = "consumer"});
    if (client == NULL) {
        perror("qo_client_open");
        return 2;
    }
    /* The client's thread blocks all signals. With SIGINT blocked here as well, sigwait() gets it.
     */
    int received;
    sigset_t interrupt;
    sigemptyset(&interrupt);
    sigaddset(&interrupt, SIGINT);
    pthread_sigmask(SIG_BLOCK, &interrupt, NULL);

    struct qo_feed_options options = position();
    struct qo_feed *feed = qo_feed_open(client, &options, take_events, NULL);
    if (feed != NULL) {
        sigwait(&interrupt, &received);
        qo_feed_close(feed);
    }
    qo_client_close(client);
    sqlite3_finalize(add_step);
    sqlite3_finalize(set_position);
    sqlite3_close(db);
    return feed == NULL ? 2 : 0;
}
