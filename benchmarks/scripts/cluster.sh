# shellcheck shell=bash
# Sourced by the scripts beside it. Starts ZooKeeper, three bookies, three shards and an aggregator as
# separate processes on loopback, in a directory that is deleted when the script ends.
#
#   TALLYRING_BENCH_DATA    the parent of that directory, which selects the disk; default: $TMPDIR
#   TALLYRING_BENCH_PORT    the first of eleven consecutive ports; default: 17600
#   TALLYRING_BENCH_TALLY   the `tally` of another build
tally=${TALLYRING_BENCH_TALLY:-$root/deploy/bin/tally}
base=${TALLYRING_BENCH_PORT:-17600}
zookeeper=127.0.0.1:$base

"$tally" --version >&2 # builds on first use
data=$(mktemp -d "${TALLYRING_BENCH_DATA:-${TMPDIR:-/tmp}}/tallyring-processes.XXXXXX")
pids=() # by port

finish() {
  # SIGKILL, because after SIGTERM each shard would first hand off its ranges.
  for pid in "${pids[@]}"; do kill -9 "$pid" || true; done
  wait || true
  rm -rf "$data"
} 2>/dev/null # hides bash's "Killed" messages
trap finish EXIT

listens() { (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }

# start NAME ROLE PORT: reads the configuration from standard input, and returns once the process listens
start() {
  cat >"$data/$1.conf"
  start_again "$@"
}

start_again() {
  local pid port=$3
  if listens "$port"; then
    echo "run: port $port is in use; choose others with TALLYRING_BENCH_PORT (now $base)" >&2
    exit 1
  fi
  "$tally" "$2" --config "$data/$1.conf" >>"$data/$1.log" 2>&1 &
  pid=$!
  pids[port]=$pid
  for _ in $(seq 600); do
    if ! kill -0 "$pid" 2>/dev/null; then break; fi
    if listens "$port"; then return; fi
    sleep 0.1
  done
  echo "run: $1 does not listen on port $port within a minute; its last lines:" >&2
  tail -n 5 "$data/$1.log" >&2
  exit 1
}

start zookeeper zookeeper "$base" <<CONF
zookeeper.data-dir = $data/zookeeper
zookeeper.port = $base
CONF
for i in 1 2 3; do
  start "bookie-$i" bookie $((base + i)) <<CONF
bookie.id = bookie-$i
bookie.port = $((base + i))
bookie.data-dir = $data/bookie-$i
zookeeper.connect = $zookeeper
CONF
done
metrics_urls=()
for i in 1 2 3; do
  port=$((base + 2 + 2 * i))
  start "shard-$i" shard-server "$port" <<CONF
shard.id = shard-$i
shard.port = $port
metrics.port = $((port + 1))
controller.expected-members = 3
zookeeper.connect = $zookeeper
CONF
  metrics_urls+=(--metrics-url "http://127.0.0.1:$((port + 1))/metrics")
done
port=$((base + 10))
start aggregator aggregator "$port" <<CONF
aggregator.port = $port
aggregator.seeds = 127.0.0.1:$((base + 4))
CONF
aggregator=127.0.0.1:$port
