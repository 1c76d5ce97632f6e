# shellcheck shell=bash
# How long a range is unavailable during a hand-off between new processes (cluster.sh has their
# settings). After a minute of load the shards are restarted one after the other, as for an upgrade.
#
#   benchmarks/run hand-offs [INCREMENTS A SECOND]
rate=${1:-100000}
if [[ ! $rate =~ ^[1-9][0-9]*$ ]]; then
  echo "hand-offs: rate: $rate (expected: increments a second, for example 100000)" >&2
  exit 2
fi
source "$(dirname "${BASH_SOURCE[0]}")/cluster.sh"

await_ready() {
  for _ in $(seq 240); do
    if curl -fso /dev/null "http://127.0.0.1:$1/readyz"; then return; fi
    sleep 0.5
  done
  echo "hand-offs: the shard is not ready after two minutes" >&2
  exit 1
}

"$tally" bench --server "$aggregator" --fill --rate "$rate" --seconds 3600 >"$data/load.log" 2>&1 &
load=$!
pids[0]=$load
echo "hand-offs: a minute of load" >&2
sleep 60
for i in 1 2 3; do : >"$data/shard-$i.log"; done
for i in 1 2 3; do
  echo "hand-offs: restarting shard $i of 3" >&2
  port=$((base + 2 + 2 * i))
  kill "${pids[port]}"
  wait "${pids[port]}" || true
  start_again "shard-$i" shard-server "$port"
  await_ready $((port + 1))
done
if ! kill -0 "$load" 2>/dev/null; then
  echo "hand-offs: the load has ended too early: $(tail -n 1 "$data/load.log")" >&2
  exit 1
fi

sed -n 's/.*unavailable for \([0-9]*\) ms.*/\1/p' "$data"/shard-?.log | sort -n | awk '
  function at(percent) { return pauses[int((NR * percent + 99) / 100)] }
  { pauses[NR] = $1 }
  END { printf "%d hand-offs: p50 %d ms, p90 %d ms, p99 %d ms\n", NR, at(50), at(90), at(99) }'
