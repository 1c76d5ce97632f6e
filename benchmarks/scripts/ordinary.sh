# shellcheck shell=bash
# Measures a standalone from idle to peak throughput: one line per row and build, each from a fresh start on
# loopback. A machine's speed changes by the hour, so another build is measured in turn with this one.
#
#   benchmarks/run ordinary [--beside TALLY] [ROW...]
#
#   --beside TALLY   bin/tally of another build
#   ROW              first-minute, 10000, 10000-async, 100000, single-calls, callers, top-rate, cached-reads or rest.
#                    All of them take about 20 minutes per build. Repeat a row for several runs
#
# "rest" needs Linux, and the ports from TALLYRING_BENCH_PORT (17600) to twenty above it.
all=(first-minute 10000 10000-async 100000 single-calls callers top-rate cached-reads rest)

refuse() {
  echo "run: $1" >&2
  exit 2
}

builds=(this)
this=$root/deploy/bin/tally
rows=()
while (($# > 0)); do
  case $1 in
    --beside)
      [[ -f ${2:-} && -x $2 ]] || refuse "--beside: ${2:-nothing} (expected: bin/tally of another build)"
      builds=(other this) other=$2
      shift ;;
    *)
      [[ " ${all[*]} " == *" $1 "* ]] || refuse "row: $1 (expected: one of ${all[*]})"
      rows+=("$1") ;;
  esac
  shift
done
((${#rows[@]} > 0)) || rows=("${all[@]}")

# A number of the last report.
field() { sed -n "s/.*\"$1\": *\([0-9.]*\).*/\1/p" <<<"$report"; }

bench() {
  report=$("$tally" bench --output json "$@")
  figures=$(LC_ALL=C awk "BEGIN {
    printf \"%d/s, server CPU %.3g us, driver CPU %.3g us, acknowledged p50 %.1f ms, p99 %.1f ms\",
      $(field increments_per_s), $(field server_cpu_ns_per_increment) / 1000,
      $(field driver_cpu_ns_per_increment) / 1000, $(field ack_p50_ms), $(field ack_p99_ms) }")
}

ticks() { awk '{ print $14 + $15 }' "/proc/$1/stat"; }

# Two minutes, so that they have one of the collections that give memory back.
rest() (
  data=$(mktemp -d)
  "$tally" standalone --data "$data" --port "${TALLYRING_BENCH_PORT:-17600}" >&2 &
  pid=$!
  trap 'kill "$pid"; wait; rm -rf "$data"' EXIT
  sleep 180
  before=$(ticks "$pid") || exit
  sleep 120
  LC_ALL=C awk -v ticks=$(($(ticks "$pid") - before)) -v of=$((120 * $(getconf CLK_TCK))) '
    /^RssAnon/ { own = $2 }
    /^RssFile/ { mapped = $2 }
    END { printf "%.2f %% of a core, %d MB of its own, %d MB of mapped files", 100 * ticks / of, own / 1024, mapped / 1024 }
  ' "/proc/$pid/status"
)

for row in "${rows[@]}"; do
  for build in "${builds[@]}"; do
    tally=${!build}
    "$tally" --version >/dev/null # builds on first use
    case $row in
      first-minute) bench --rate 10000 --warm-up 10 --seconds 50 --sampling 50 ;;
      10000 | 100000) bench --rate "$row" --warm-up 90 --seconds 30 ;;
      10000-async) bench --rate 10000 --sampling 1 --warm-up 60 --seconds 20 ;;
      single-calls) bench --unary --connections 50 --keys 20000 --warm-up 60 --seconds 15 ;;
      callers) bench --callers 50 --warm-up 60 --seconds 15 ;;
      top-rate) bench --fill --warm-up 60 --seconds 20 ;;
      cached-reads)
        report=$("$tally" bench --output json --fill --rate 1 --sampling 1 --readers 4 --warm-up 40 --seconds 10)
        figures="$(($(field reads) / 10)) reads/s, p50 $(field read_p50_ms) ms, p99 $(field read_p99_ms) ms" ;;
      rest) figures=$(rest) ;;
    esac
    printf '%-13s %-6s %s\n' "$row" "$build" "$figures"
  done
done
