"""Runs the commands of the cross-language client scenarios, which arrive on standard input.

Usage: driver.py SERVER NAMESPACE DEADLINE_MS MAX_BUFFERED MAX_BLOCK_MS EXIT_TIMEOUT_MS
"""

import os
import socket
import sys
import threading
from decimal import Decimal
from functools import partial
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "src"))

from tallyring import Client, TallyringError  # noqa: E402

# Every host name of the scenarios stands for this machine.
getaddrinfo = socket.getaddrinfo
socket.getaddrinfo = lambda _, port, **options: getaddrinfo("127.0.0.1", port, **options)

output_lock = threading.Lock()


def emit(*fields):
    with output_lock:
        print(*fields, sep="\t", flush=True)


def emit_failure(key, error):
    emit("in_doubt" if error.in_doubt else "failed", key, error.reason)


def emit_outcome(key, future):
    try:
        emit("counted" if future.result() == "applied" else "duplicate", key)
    except TallyringError as error:
        emit_failure(key, error)


def record_inner(client, metric, key, delta, outer):
    if outer.exception() is None:
        emit_outcome(key + "-inner", client.record_async(metric, key + "-inner", delta))
    emit_outcome(key, outer)


def record(client, command, metric, key, delta, event_id=""):
    arguments = (metric, key, Decimal(delta), None, event_id or None)
    if command == "record":
        client.record(*arguments)
    elif command == "try":
        if not client.try_record(*arguments):
            emit("dropped", key)
    elif command == "await":
        client.record_async(*arguments).add_done_callback(partial(emit_outcome, key))
    elif command == "next":
        emit("next", key, client.record_and_count(metric, key, int(delta)))
    elif command == "value":
        client.record(metric, key, value=int(delta))
    elif command == "amounts":
        client.record(None, key, amounts={"clicks": 1, metric: Decimal(delta)}, event_id=event_id)
    elif command == "nested":
        callback = partial(record_inner, client, metric, key, Decimal(delta))
        client.record_async(*arguments).add_done_callback(callback)
    else:
        raise ValueError(f"unknown command: {command}")


def call(client, command, metric, key, *fields):
    if command == "acquire":
        maximum, timeout_ms = map(int, fields)
        result = client.try_acquire(metric, key, maximum, per="all", timeout=timeout_ms / 1000)
        emit("allowed" if result.allowed else "denied", key, result.count, result.remaining)
    elif command == "count":
        emit("count", key, f"{Decimal(client.count(metric, key)['count']):f}")
    elif command == "top":
        # The result of a span is never reused, so each call reaches a server.
        client.top_k(metric, last="1h", timeout=120)
        emit("top", key)
    else:
        record(client, command, metric, key, *fields)


def catalog(client):
    client.update_namespace(client.namespace, attributes=["category", "in_stock"])
    result = client.set_attributes(
        [
            {"key": "lamp", "attributes": {"category": "home/a,b", "in_stock": True}, "version": 2},
            {"key": "lamp", "attributes": {"category": "toys"}, "version": 1},
            {"key": "desk", "attributes": {"category": ["home", "sale"], "in_stock": True}},
            {"key": "mug", "attributes": {"category": "home", "in_stock": True}},
            {"key": "mug", "attributes": {"in_stock": None}},
        ]
    )
    emit("set", result["applied"], result["stale"])
    try:
        client.set_attributes({"key": "mug", "attributes": {"color": "red"}})
    except TallyringError as error:
        emit_failure("color", error)
    where = ["in_stock=true", "category under home"]
    for item in client.top_k("clicks", where=where, show="category")["items"]:
        value = item["attributes"]["category"]
        emit("page", item["id"], *([value] if isinstance(value, str) else value))
    for row in client.top_k("clicks", by="category:1")["rows"]:
        emit("group", row["value"], row["count"])
    [lamp] = client.ranks("clicks", ["lamp"], within="category", levels="all")["items"]
    for badge in lamp["within"]:
        emit("badge", badge["value"], badge["rank"], badge["total"])
    for item in client.counts("clicks", ["mug", "pen", "desk"])["items"]:
        emit("count", item["key"], item["count"])


def connect(namespace, address, key):
    try:
        other = Client(address, namespace)
    except ValueError:
        emit("invalid", key)
        return
    with other:
        other.record_async("clicks", key).result()
        other.top_k("clicks", timeout=120)
    emit("connected", key)


def main(server, namespace, deadline_ms, max_buffered, max_block_ms, exit_timeout_ms):
    def on_failure(increment, error):
        emit_failure(increment.key, error)

    sys.stdin.reconfigure(encoding="utf-8")
    sys.stdout.reconfigure(encoding="utf-8")
    client = Client(
        server,
        namespace,
        deadline=int(deadline_ms) / 1000,
        max_buffered=int(max_buffered),
        max_block=int(max_block_ms) / 1000,
        exit_timeout=int(exit_timeout_ms) / 1000,
        on_failure=None if os.environ.get("DRIVER_NO_HANDLER") == "1" else on_failure,
    )
    emit("ready")
    for line in sys.stdin:
        command, *fields = line.rstrip("\r\n").split("\t")
        if command == "exit":
            return
        if command == "ping":
            emit("pong")
        elif command == "flush":
            emit("flushed" if client.flush() else "flush timed out")
        elif command == "catalog":
            catalog(client)
        elif command == "connect":
            connect(namespace, *fields)
        else:
            try:
                call(client, command, *fields)
            except TallyringError as error:
                emit_failure(fields[1], error)


if __name__ == "__main__":
    main(*sys.argv[1:])
