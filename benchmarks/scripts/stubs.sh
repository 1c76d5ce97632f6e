# shellcheck shell=bash
# Measures single gRPC calls at a standalone, in turns with Redis, and then a flood on one connection.
# Both sides have a load generator in C, because a Java client costs more than the server.
# usage: benchmarks/run stubs GRPCLOAD [PORT]
grpcload=${1:?the path of the compiled grpcload is missing}
port=${2:-17070}
redis_port=$((port + 30))

work=$(mktemp -d)
"$tally" standalone --data "$work/data" --port "$port" >"$work/log" 2>&1 &
server=$!
redis-server --port "$redis_port" --bind 127.0.0.1 --dir "$work" --save '' --appendonly yes --appendfsync always >/dev/null &
redis=$!
trap 'kill "$server" "$redis"; wait; rm -rf "$work"' EXIT
until grep -q 'is ready' "$work/log"; do
  kill -0 "$server"
  sleep 1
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

for call in record count top100 record; do
  rate "$call" 50 10 >/dev/null
done
compare record 40000 evalsha "$increment" 0 key:__rand_int__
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
