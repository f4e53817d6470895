/*
 * Handles the rows of `orders` that a first copy does not overwrite, because the cluster no longer
 * has their orders. They may be the only record of earlier years, so a row stays unless `events`
 * proves that a restore has lost its order. See copy.h. Thread: the worker.
 */
#include <stdlib.h>

#include "common/assert.h"
#include "postgres/copy.h"
#include "tools/json.h"

/* The open transaction has not written the row. It is in `xmax` if a user's trigger has skipped an
 * update that would change nothing. */
#define IS_UNLISTED " age(o.xmin) <> 0 AND age(o.xmax) <> 0 "

/* The first seq of the present epoch $1. It is $2 if the epoch has no event yet. */
#define EPOCH_START "(SELECT coalesce(min(seq), $2) FROM @.events WHERE epoch = $1)"

/* A missing order is lost if retention has not reached the seq of its creation, or if the present
 * epoch began before that seq. A cluster that has inherited no event proves nothing: it may be a
 * new one with the old id. */
static const char delete_lost[] =
    "WITH kept AS MATERIALIZED"
    "  (SELECT * FROM jsonb_to_recordset($3) AS m (machine text, first_seq bigint)) "
    "DELETE FROM @.orders o USING @.events e "
    "WHERE o.id = ANY (ARRAY[e.id]) AND from_state IS NULL AND epoch <> $1"
    "  AND (seq >= ALL (SELECT first_seq FROM kept WHERE machine = e.machine)"
    "    OR seq >= " EPOCH_START ") AND " EPOCH_START " > 1"
    "  AND CASE WHEN" IS_UNLISTED
    /* The row belongs to the latest order with its id. */
    "    THEN (SELECT bool_and(epoch <> $1 AND (epoch, seq) <= (e.epoch, e.seq))"
    "          FROM @.events WHERE id = e.id AND from_state IS NULL) END";

/* $1 has the personal attributes of each machine. */
static const char count_kept[] =
    "SELECT count(*), count(*) FILTER (WHERE NOT final),"
    "  count(*) FILTER (WHERE attributes ?| ARRAY(SELECT jsonb_object_keys($1::jsonb -> machine))),"
    "  txid_current() % 4294967296 "
    "FROM @.orders o WHERE" IS_UNLISTED "HAVING count(*) > 0";

bool
leftovers_delete_lost(struct copy *copy)
{
    json_t *machines = cluster_read_retention(copy);
    if (machines == NULL) {
        return false;
    }
    const struct number epoch = database_number(copy->epoch),
                        next = database_number(copy->next_seq);
    char *json = json_dumps(machines, JSON_COMPACT);
    QO_ASSERT(json != NULL);
    PGresult *result = database_scan(&copy->database, delete_lost,
                                     (const char *[]){epoch.text, next.text, json, NULL});
    free(json);
    json_decref(machines);
    if (result == NULL) {
        return false;
    }
    relay_log("deleting %s orders whose creation a restore has lost", PQcmdTuples(result));
    PQclear(result);
    return true;
}

bool
leftovers_report(struct copy *copy)
{
    json_t *personal = json_object();
    for (size_t i = 0; i < copy->catalog.count; i++) {
        const struct copied_machine *machine = &copy->catalog.machines[i];
        json_set(personal, machine->name, json_incref(machine->personal));
    }
    char *json = json_dumps(personal, JSON_COMPACT);
    QO_ASSERT(json != NULL);
    PGresult *row = database_scan(&copy->database, count_kept, (const char *[]){json, NULL});
    free(json);
    json_decref(personal);
    if (row == NULL) {
        return false;
    }
    if (PQntuples(row) > 0) {
        relay_log("keeping %s orders that the cluster no longer has: %s are not final and may have "
                  "missed their end, %s have personal values and may have missed an erasure; list "
                  "them with SELECT * FROM \"%s\".orders WHERE age(xmin) > age('%s'::xid)",
                  PQgetvalue(row, 0, 0), PQgetvalue(row, 0, 1), PQgetvalue(row, 0, 2),
                  copy->database.schema, PQgetvalue(row, 0, 3));
    }
    PQclear(row);
    return true;
}
