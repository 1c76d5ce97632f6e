# shellcheck shell=bash
# Measures single gRPC calls from a cold start, in turns with Redis, at a fixed rate, and in a flood on one connection.
# Both sides have a load generator in C, because a Java client costs more than the server.
# usage: benchmarks/run stubs GRPCLOAD [standalone|nodes] [PORT]
grpcload=${1:?the path of the compiled grpcload is missing}
port=${3:-17070}
redis_port=$((port + 30))

work=$(mktemp -d)
servers=()
redis-server --port "$redis_port" --bind 127.0.0.1 --dir "$work" --save '' --appendonly yes --appendfsync always >/dev/null &
redis=$!
trap 'kill "${servers[@]}" "$redis"; wait; rm -rf "$work"' EXIT
if [[ ${2:-standalone} == nodes ]]; then
  warm_up=90
  "$tally" init cluster "$work/cluster" --nodes 127.0.0.1,127.0.0.2,127.0.0.3 --port "$port" >/dev/null
  for config in "$work"/cluster/*.conf; do
    "$tally" node --config "$config" >>"$work/log" 2>&1 &
    servers+=($!)
  done
else
  warm_up=20
  "$tally" standalone --data "$work/data" --port "$port" >"$work/log" 2>&1 &
  servers+=($!)
fi
until [[ $(grep -sc 'is ready' "$work/log") == "${#servers[@]}" ]]; do
  kill -0 "${servers[@]}"
  sleep 0.2
done
increment=$(redis-cli -p "$redis_port" script load \
  "for _, set in ipairs{'hour', 'day', 'month', 'all'} do redis.call('ZINCRBY', set, 1, ARGV[1]) end")

# Prints the successful calls per second. The arguments are CALL CONNECTIONS SECONDS [OPTION...].
rate() {
  "$grpcload" "127.0.0.1:$port" "$@" | awk -F '[:,]' -v seconds="$3" '{ print int($2 / seconds) }'
}

# Prints the median of five turns. The arguments are a call, and the number of Redis's requests with their command.
compare() {
  for _ in 1 2 3 4 5; do
    redis-benchmark -p "$redis_port" -c 50 -r 20000 --csv -n "${@:2}" |
      awk -F '","' 'END { printf "%d ", $2 }'
    rate "$1" 50 2
  done | awk -v call="$1" '{ printf "%.2f %s: %d/s, Redis %d/s\n", $2 / $1, call, $2, $1 }' | sort -n | sed -n 3p
}

# Prints the CPU time of the servers, in hundredths of a second.
cpu() {
  for server in "${servers[@]}"; do cat "/proc/$server/stat"; done | awk '{ sum += $14 + $15 } END { print sum }'
}

echo "the first 10 s: $(rate record 50 10)/s"
for call in count top100; do
  rate "$call" 50 10 >/dev/null
done
rate record 50 "$warm_up" >/dev/null
compare record 40000 evalsha "$increment" 0 key:__rand_int__
echo "10,000/s with a deadline of 1 s: $("$grpcload" "127.0.0.1:$port" record 50 15 rate=10000 deadline=1000)"
compare count 100000 zscore hour key:__rand_int__
compare top100 50000 zrevrange hour 0 99 withscores

capacity=$(rate record 1 5 in-flight=100)
"$grpcload" "127.0.0.1:$port" record 1 15 "rate=$((3 * capacity))" deadline=250 |
  sed 's/.*\[//; s/].*//' |
  awk -F , -v capacity="$capacity" '{
    for (i = 1; i + 4 <= NF; i++) {
      useful = ($i + $(i + 1) + $(i + 2) + $(i + 3) + $(i + 4)) / 5 / capacity
      if (i == 1 || useful < worst) worst = useful
    }
    printf "%.2f of %d/s is useful in the worst 5 s of a flood: %s\n", worst, capacity, $0
  }'

sleep 20
before=$(cpu)
sleep 10
awk -v used=$(($(cpu) - before)) 'BEGIN { printf "%.2f cores without traffic\n", used / 1000 }'
