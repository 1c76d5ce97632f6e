"""Lets quota checks fail at once during an outage."""

from __future__ import annotations

import threading
from collections.abc import Callable

from ._clock import monotonic
from ._model import TallyringError

_TIMEOUTS = 3
# The probes end when there has been no call for this long.
_IDLE_SECONDS = 30.0


class CircuitBreaker:
    """It is open only while a probe is in flight, so no call fails on old knowledge.

    A probe reads the quota of the latest call, so that one unavailable range does not keep it open
    for the others. Thread-safe.
    """

    def __init__(self) -> None:
        self._lock = threading.RLock()
        self._timeouts = 0
        self._called = 0.0
        self._probe: Callable[[], object] | None = None  # None while it is closed.

    def rejects(self, probe: Callable[[], object]) -> bool:
        """Whether a call must fail at once."""
        with self._lock:
            if self._probe:
                self._probe, self._called = probe, monotonic()
            return self._probe is not None

    def decided(self) -> None:
        with self._lock:
            self._timeouts = 0

    def timed_out(self, probe: Callable[[], object]) -> bool:
        """Notes a call that has timed out, and returns whether it is the first since a decision."""
        with self._lock:
            self._timeouts += 1
            if self._timeouts >= _TIMEOUTS and not self._probe:
                self._probe, self._called = probe, monotonic()
                try:
                    threading.Thread(target=self._run, name="tallyring-probe", daemon=True).start()
                except RuntimeError:  # No thread can start.
                    self._probe = None
            return self._timeouts == 1

    def _run(self) -> None:
        """Any response ends the probes, also a rejection."""
        try:
            while self._probe and self._timeouts and monotonic() - self._called < _IDLE_SECONDS:
                try:
                    self._probe()
                    return
                except TallyringError as failure:
                    if failure.reason != "DEADLINE":
                        return
        finally:
            with self._lock:
                self._probe = None
