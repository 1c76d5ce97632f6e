"""The Python writer of benchmarks/run failover. Echoes each input line once it is counted."""

import os
import sys
from functools import partial
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "integrations/python/src"))

from tallyring import Client  # noqa: E402


def acknowledge(line, future):
    if error := future.exception():
        print(f"Python: {error}", file=sys.stderr, flush=True)
        os._exit(1)
    print(line, end="", flush=True)


with Client(sys.argv[1]) as client:
    # The client starts at a random server, but the fault must hit the one in use.
    client._runtime.transport._current = 0
    for line in sys.stdin:
        metric, key, _ = line.split()
        client.record_async(metric, key).add_done_callback(partial(acknowledge, line))
