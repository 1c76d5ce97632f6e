# shellcheck shell=bash
# Measures `tally export --events` on a standalone, relative to the import of the same increments.
# Each has its own event id and time, so none is merged. Both times include the start of the command.
# usage: benchmarks/run archive [INCREMENTS [PORT]]
increments=${1:-5000000}
port=${2:-17070}
export TALLY_SERVER=127.0.0.1:$port

work=$(mktemp -d)
"$tally" standalone --data "$work/data" --port "$port" >"$work/log" 2>&1 &
server=$!
trap 'kill "$server"; wait; rm -rf "$work"' EXIT
awk -v n="$increments" -v start="$(($(date +%s) - 7200))" 'BEGIN {
  srand(1)
  print "key,time,id"
  for (i = 0; i < n; i++) printf "sku-%d,%.0f,e%d\n", 100000 ^ rand(), (start + 3600 * i / n) * 1000, i
}' >"$work/events.csv"
until grep -q 'is ready' "$work/log"; do
  kill -0 "$server"
  sleep 1
done

measure() {
  local started=$SECONDS
  "$tally" "$@" >&2
  echo "$1: $((increments / (SECONDS - started))) increments/s"
}

# The first export makes the cluster retain the journal.
"$tally" export --events --to "$work/lake" >&2
measure import "$work/events.csv" --key key --time time --event-id id
measure export --events --to "$work/lake"
echo "archive: $(du -sk "$work/lake" | cut -f 1) KiB"
