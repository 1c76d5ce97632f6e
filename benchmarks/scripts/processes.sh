# shellcheck shell=bash
# Runs `tally bench` with this script's options on a cluster of separate processes (see cluster.sh).
# Then prints the number of failovers and the heap of the standbys. Needs curl.
#
#   benchmarks/run processes --fill --warm-up 60 --seconds 20 --verify
#
# Server CPU covers only the shards.
source "$(dirname "${BASH_SOURCE[0]}")/cluster.sh"

"$tally" bench --server "$aggregator" "${metrics_urls[@]}" "$@"

echo "failovers: $(cat "$data"/shard-?.log | grep -c 'fail over from a dead shard' || true)" >&2
for url in "${metrics_urls[@]}"; do
  [[ $url != http* ]] || curl -fsS "$url" | grep -E '^tallyring_(standby_|state_memory_used)' >&2
done
