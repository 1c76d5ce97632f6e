#!/usr/bin/env python3
"""Measures the Python client's throughput, and the latency of `record` during an outage.

Usage: benchmarks/run python HOST:PORT [INCREMENTS]
It creates the namespace bench-python on that server.
"""

import socket
import sys
from pathlib import Path
from time import perf_counter, sleep

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "integrations/python/src"))

from tallyring import Client  # noqa: E402

NAMESPACE = "bench-python"
KEYS = [f"key-{i}" for i in range(10_000)]
BUFFER = 100_000


def throughput(server, increments, ordered=False):
    """Returns acknowledged increments per second, after checking the server's total."""
    with Client(server, NAMESPACE, max_block=60, ordered=ordered) as client:
        client.create_namespace(NAMESPACE, ["clicks"])

        def total():
            return client.query(metric="clicks", key=KEYS)["total"]

        before = total()
        start = perf_counter()
        for i in range(increments):
            client.record("clicks", KEYS[i % len(KEYS)])
        client.flush()
        seconds = perf_counter() - start
        if (counted := total() - before) != increments:
            sys.exit(f"counted: {counted} (expected: {increments})")
    return increments / seconds


def outage_latencies():
    """Fills the buffer over several seconds, so that retries run concurrently with the calls."""
    with socket.socket() as closed_port:
        closed_port.bind(("127.0.0.1", 0))
        address = f"127.0.0.1:{closed_port.getsockname()[1]}"
        client = Client(address, max_buffered=BUFFER, on_failure=lambda increment, error: None)
        latencies = []
        for i in range(BUFFER):
            start = perf_counter()
            client.record("clicks", KEYS[i % len(KEYS)])
            latencies.append(perf_counter() - start)
            if i % 20 == 0:
                sleep(0.001)
        client.close(0)
    return sorted(latencies)


def main(server, increments="1000000"):
    throughput(server, int(increments) // 4)  # Warms up the server.
    print(f"throughput: {throughput(server, int(increments)):,.0f} increments/s")
    print(f"ordered: {throughput(server, int(increments), ordered=True):,.0f} increments/s")
    latencies = outage_latencies()
    p50, p99, worst = (latencies[int(q * (len(latencies) - 1))] * 1000 for q in (0.5, 0.99, 1))
    print(f"record during an outage: p50 {p50:.3f} ms, p99 {p99:.3f} ms, max {worst:.3f} ms")


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3) or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    main(*sys.argv[1:])
