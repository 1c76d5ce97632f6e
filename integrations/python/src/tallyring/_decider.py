"""Sends the writes whose callers wait for a count or for the decision on a quota."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Callable
from concurrent import futures
from functools import partial
from typing import Any

from ._batch import MAX_SPAN, Batch, Decision
from ._breaker import CircuitBreaker
from ._callbacks import log, waker
from ._clock import monotonic
from ._model import Increment, TallyringError, encode_increment
from ._quota import QuotaResult, decode_quota
from ._recorder import Recorder, Settings
from ._transport import Transport

# A batch is sent at once unless this many are pending.
_PIPELINE = 2
# No quota fails open for this long after the server has shed one. It exceeds the retry delay.
_FLOOD_SECONDS = 3.0
_PROBE_SECONDS = 1.0
_SKIPPED = "not sent, because earlier calls have timed out and no server has responded since"
# The reasons for which a valid call gets no decision.
_OUTAGES = (
    "DEADLINE",
    "CLIENT_CLOSED",
    "BUFFER_FULL",
    "TOO_MANY_KEYS",
    "NAMESPACE_FULL",
    "DISK_FULL",
    "INTERNAL",
)


class Decider(Recorder):
    """A recorder with its own buffer and senders, so that no backlog delays a decision.

    A batch fills for at most 10% of its callers' timeout, so a stall occupies about 12 senders.
    """

    decides = True
    senders = max_senders = 12

    def __init__(self, settings: Settings, transport: Transport) -> None:
        super().__init__(settings, transport)
        self.failed = {True: 0, False: 0}  # By `fail_open`.
        self._warned: set[str | None] = set()
        self._breaker = CircuitBreaker()

    def check_breaker(self, increment: Increment, quota: bytes) -> None:
        """Raises the failure of a quota check during an outage."""
        if self._breaker.rejects(self._probe(increment, quota)):
            encode_increment(increment)  # An invalid call must not fail open.
            raise TallyringError("DEADLINE", _SKIPPED)

    def _probe(self, increment: Increment, quota: bytes) -> Callable[[], object]:
        read = Increment(increment.metric, increment.key, 0)
        return partial(self.decide, read, quota, _PROBE_SECONDS)

    def decide(self, increment: Increment, quota: bytes, timeout: float) -> tuple[bool, Any]:
        batch, index, decision = self._submit(increment, quota, timeout)
        try:
            with contextlib.suppress(futures.TimeoutError):
                decision.exception(min(timeout, self.settings.deadline))
        finally:
            self._withdraw(batch, index, decision, timeout)
        return decision.result()

    async def decide_async(
        self, increment: Increment, quota: bytes, timeout: float
    ) -> tuple[bool, Any]:
        batch, index, decision = self._submit(increment, quota, timeout)
        done = asyncio.Event()
        decision.add_done_callback(waker(done))
        timer = asyncio.get_running_loop().call_later(timeout, done.set)
        try:
            await done.wait()
        finally:
            timer.cancel()
            self._withdraw(batch, index, decision, timeout)
        return decision.result()

    def result(self, metric: str, allowed: bool, quota: dict[str, Any]) -> QuotaResult:
        self._breaker.decided()
        if "warning" in quota and metric not in self._warned:
            self._warned.add(metric)
            log.warning("quota of metric %r: %s", metric, quota["warning"])
        return decode_quota(allowed, quota)

    def fall_back(
        self, increment: Increment, quota: bytes, error: TallyringError, allowed: bool
    ) -> QuotaResult:
        """Fails open or closed, or raises an error that the application must correct."""
        if not error.in_doubt and error.reason not in _OUTAGES:
            raise error
        # A flood must not switch off the limiter that is there to stop it.
        shed = monotonic() - self._shed_at <= _FLOOD_SECONDS
        allowed = allowed and not shed
        with self._lock:
            self.failed[bool(allowed)] += 1
        outage = error.reason == "DEADLINE" and not shed
        if error.message != _SKIPPED and (
            not outage or self._breaker.timed_out(self._probe(increment, quota))
        ):
            self.reporter.log(increment, error, outcome=f"failed {'open' if allowed else 'closed'}")
        return QuotaResult(allowed, failure=error)

    def _submit(
        self, increment: Increment, quota: bytes, timeout: float
    ) -> tuple[Batch, int, Decision]:
        event = encode_increment(increment, quota)
        if not quota and len(increment.amounts or ()) > 1:
            message = "amounts: several (expected: one, to return a count)"
            raise TallyringError("BAD_PARAMETER", message)
        decision = Decision("quotas" if quota else "counts")
        if not self._started:
            self._start()
        with self._lock:
            if not self._has_room():
                raise self._buffer_full()
            now = monotonic()
            deadline = now + min(timeout, self.settings.deadline)
            batch = self._add(increment, event, decision, now, deadline)
            return batch, len(batch.events) - 1, decision

    def _withdraw(self, batch: Batch, index: int, decision: Decision, timeout: float) -> None:
        if not decision.done():
            with self._lock:
                batch.withdraw(index, self._error("DEADLINE", f"no result within {timeout:g} s"))
                if batch.settled:
                    self._remove(batch)
        if self.settings.single_call:
            self._stop_threads(0)

    def _due(self, batch: Batch) -> float:
        if batch is not self._open or len(self._batches) <= _PIPELINE:
            return batch.due
        return batch.created + min(MAX_SPAN, (batch.first_deadline - batch.created) / 10)
