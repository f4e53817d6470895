#!/bin/bash
# The steps of docs/recipes/from-postgresql.md. Usage: bash move.sh STEP
set -euo pipefail
sql() { psql -XAtq -v ON_ERROR_STOP=1 -v FETCH_COUNT=10000 "$@"; }
fail() { echo "move.sh: $1" >&2; exit 1; }

dump() {
    for view in sale remittance plan stock reserved; do
        sql -c "SELECT to_json(r) FROM outgoing.$view r" >$view.jsonl
        wc -l $view.jsonl
    done
}
import() {
    quorderctl machine put sale.yaml plan.yaml cluster/definitions/shop/{remittance,refund}.yaml
    changes=$(quorderctl feed tail --no-follow --skip-imported --machine={sale,remittance,plan} -o jsonl |
        jq 'select(.event != "@forget") | .seq' | wc -l)
    ((changes == 0)) || fail 'orders have changed in Quorder; another import would reset the stock'
    quorderctl timeouts pause
    [[ ! -s reserved.jsonl ]] || quorderctl resource put reserved.jsonl --kind stock
    for machine in sale remittance plan; do
        [[ -s $machine.jsonl ]] || continue
        quorderctl order import $machine.jsonl --machine $machine --accept expired -o json \
            --refused $machine.refused >$machine.report
    done
    quorderctl resource put stock.jsonl --kind stock
}
catch_up() {    # Waits for the relay, and copies the stock. The relay must keep its application_name.
    absent=0
    until seq=$(sql -c 'SELECT seq FROM live.position' 2>/dev/null) && [[ $seq ]] &&
          next=$(quorderctl feed tail --epoch "$(sql -c 'SELECT epoch FROM live.position')" \
                     --from-seq $((seq + 1)) --no-follow -n 1 -o jsonl) && [[ ! $next ]]; do
        relays=$(sql -c "SELECT count(*) FROM pg_stat_activity
                         WHERE datname = current_database() AND application_name = 'quorder-relay'")
        absent=$((relays ? 0 : absent + 1))
        ((absent <= 15)) || fail 'no relay is connected to this database; check its log, and restart it'
        sql -c "SELECT 'waiting for the relay (see relay.log): ' || coalesce(sum(pg_relation_size(relid)), 0)
                || ' bytes copied' FROM pg_stat_user_tables WHERE schemaname = 'live'"
        sleep 1
    done
    [[ $(sql -c "SELECT to_regnamespace('moved')") ]] || sql -1 -f moved.sql
    quorderctl resource list stock --all -o jsonl | jq -r '[.name, .capacity, .held] | @csv' |
        sql -c 'TRUNCATE moved.resources' -c 'COPY moved.resources FROM STDIN CSV' \
            -c 'ANALYZE live.orders, live.events'
}
compare() {     # Writes the rows that are only in PostgreSQL (1), or only in Quorder (-1).
    tables=$(sql -c "SELECT relname FROM pg_class WHERE relnamespace = 'moved'::regnamespace
                     AND relkind IN ('r', 'v', 'm') AND relname NOT IN ('full_history', 'resources') ORDER BY oid")
    for table in $tables; do
        [[ $table == reserved ]] && old=outgoing.reserved || old=$table
        sql -c "COPY (SELECT sum(side), value FROM (SELECT 1 AS side, t::text AS value FROM $old t
                      UNION ALL SELECT -1, ROW(m.*)::$old::text FROM moved.$table m) sides
                      GROUP BY value HAVING sum(side) <> 0) TO STDOUT" >"$table.diff"
        echo "$table: $(wc -l <"$table.diff") rows differ"
    done
    for table in $tables; do [[ ! -s $table.diff ]] || return 1; done
}
expired() {     # Lists the timeouts that the import has skipped, oldest first.
    cutoff=$(sql -c "SELECT (extract(epoch FROM max(cutoff)) * 1e6)::bigint FROM job_runs
                     WHERE pg_typeof(cutoff) = 'timestamptz'::regtype")
    : "${cutoff:?job_runs needs a cutoff of type timestamptz}"
    jq -c --argjson cutoff "$cutoff" '.expired_timeouts[]? | .missed = (.due_at > $cutoff)' ./*.report
}
missed() {      # Writes the events to send, and sets aside those whose due time may have moved.
    expired | jq -c 'select(.missed) | {op: "transition", id, event, expect_state: .state,
                                        request_id: "missed-\(.due_at)-\(.event)"}' >due.jsonl
    quorderctl feed tail --no-follow --skip-imported -o jsonl | jq -s 'INDEX(.[] |
        select(.from == .to and (.request_id // "" | startswith("missed-") | not)); .id)' >changed.json
    jq -c --slurpfile changed changed.json 'select($changed[0][.id] | not)' due.jsonl >missed.jsonl
    jq -c --slurpfile changed changed.json 'select($changed[0][.id])' due.jsonl >review.jsonl
    echo "$(wc -l <missed.jsonl) to send, $(wc -l <review.jsonl) to review"
}
(($# == 1)) || fail 'expected one step, without options; for a dry run, rehearse on a throwaway node'
"$1"
