#!/bin/bash
# export-all.sh DIR [KIND ...]: exports a cluster, as docs/build/export.md describes.
set -euo pipefail
quorderctl cluster connections >/dev/null   # fails without `operate`, which reveals webhook settings
mkdir "$1" "$1"/{definitions,orders,resources}
out=$1; shift

quorderctl machine list -o jsonl >"$out/machines.jsonl"
jq -r '"\(.machine) \(.version)"' "$out/machines.jsonl" | while read -r name version; do
    quorderctl machine get "$name" --machine-version "$version" >"$out/definitions/$name@$version.yaml"
done
jq -r .machine "$out/machines.jsonl" | uniq | while read -r name; do
    quorderctl order export "$name" -o jsonl >"$out/orders/$name.jsonl"
done
quorderctl feed tail --no-follow -o jsonl >"$out/events.jsonl"
quorderctl order forgotten --waiting >"$out/forgotten.txt"
for kind; do
    quorderctl resource list "$kind" --all -o jsonl >"$out/resources/$kind.jsonl"
done
quorderctl consumer list -o jsonl | jq -r .name | while read -r name; do
    quorderctl consumer status "$name" -o jsonl
done >"$out/consumers.jsonl"
