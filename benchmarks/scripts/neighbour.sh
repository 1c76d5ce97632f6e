# shellcheck shell=bash
# What a namespace notices of another one: acknowledgements and rankings of the first are measured alone,
# while the other sends ten times what it may, and while 10,000 follow the other's ranking. One
# `tally standalone` on loopback, in a directory that is deleted afterwards.
#
#   benchmarks/run neighbour
#
#   TALLYRING_BENCH_DATA   where that directory is made, for the disk is measured too; otherwise that for
#                          temporary files
#   TALLYRING_BENCH_PORT   its port, of which it takes the next twenty, too; 17600 otherwise
#   TALLYRING_BENCH_RATE   what each may send, in increments a second; 10000 otherwise
port=${TALLYRING_BENCH_PORT:-17600}
rate=${TALLYRING_BENCH_RATE:-10000}
export TALLY_SERVER=127.0.0.1:$port

"$tally" --version >&2 # builds on first use
data=$(mktemp -d "${TALLYRING_BENCH_DATA:-${TMPDIR:-/tmp}}/tallyring-neighbour.XXXXXX")
other=
server=

finish() {
  for pid in $other $server; do kill -9 "$pid" || true; done
  wait || true
  rm -rf "$data"
} 2>/dev/null # bash would tell of each that it was killed
trap finish EXIT

"$tally" standalone --port "$port" --data "$data/cluster" >"$data/cluster.log" 2>&1 &
server=$!
until grep -q 'is ready' "$data/cluster.log"; do
  if ! kill -0 "$server" 2>/dev/null; then
    tail -n 5 "$data/cluster.log" >&2
    exit 1
  fi
  sleep 0.2
done
"$tally" namespace create quiet --metrics clicks >&2
"$tally" namespace create other --metrics clicks --max-rate "$rate" >&2

# other OPTION...: loads the other namespace until the next one
other() {
  if [ -n "$other" ]; then
    kill -9 "$other"
    wait "$other" 2>/dev/null || true
  fi
  other=
  if [ $# -gt 0 ]; then
    "$tally" bench --server "$TALLY_SERVER" --namespace other --warm-up 0 --seconds 600 "$@" >/dev/null 2>&1 &
    other=$!
  fi
}

# measure WHAT SECONDS: one row about the first namespace
measure() {
  "$tally" bench --server "$TALLY_SERVER" --namespace quiet --rate "$rate" --sampling 10 \
    --readers 1 --read-rate 100 --warm-up 15 --seconds "$2" --output json 2>/dev/null |
    sed -E "s/.*\"ack_p50_ms\":([^,]*),\"ack_p99_ms\":([^,]*),.*\"read_p50_ms\":([^,]*),\"read_p99_ms\":([^,]*),.*/\1 \2 \3 \4/" |
    { read -r a b c d && printf '%-28s %10s %10s %10s %10s\n' "$1" "$a" "$b" "$c" "$d"; }
}

printf '%-28s %10s %10s %10s %10s\n' 'the other namespace' 'ack p50' 'ack p99' 'read p50' 'read p99 ms'
# The first minute is the compiler's.
other --rate $((10 * rate))
measure '(warming up)' 30 >/dev/null
other
measure 'at rest' 20
other --rate $((10 * rate))
measure 'sends ten times its rate' 20
other --rate "$rate" --watchers 10000 --k 10
measure 'has 10,000 watchers' 20
other
measure 'at rest again' 20
