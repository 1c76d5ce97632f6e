"""Buffers increments and sends them in the background."""

from __future__ import annotations

import atexit
import contextlib
import os
import sys
import threading
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any, NamedTuple

from . import _rq, _uwsgi
from ._batch import MAX_SPAN, Batch, RequestIds
from ._callbacks import CallbackQueue, FailureHandler, OutcomeFuture, Reporter, log, log_bug
from ._clock import monotonic
from ._model import Increment, TallyringError, encode_increment, subtracted_metrics
from ._transport import Response, Transport, backoff

_MIN_CALLBACK_GRACE = 1.0

_running: set[Recorder] = set()


class Settings(NamedTuple):
    path: str
    deadline: float
    max_buffered: int
    linger: float
    exit_timeout: float
    on_failure: FailureHandler | None
    ordered: bool = False
    # Whether the first call closes the recorder, and waits for the end of its threads.
    single_call: bool = False


class Recorder:
    """Owns the buffer and the threads of one client in one process.

    The threads start with the first increment. No thread holds the lock during network I/O. The
    lock is reentrant, so that a signal handler can call `close`.

    Batches with gauges are sent one at a time. A batch counts at its arrival minus its age, which
    is late by its time in transit, so the next one measures its age from no earlier than that.

    Additions commute. A batch with a subtraction is a barrier: it is the only one in flight.
    """

    decides = False
    senders = 4
    # A batch covers 100 ms, so four senders fall behind at any rate once a request takes 400 ms.
    # Further senders carry small batches, up to the size of `senders` full ones.
    max_senders = 32

    def __init__(self, settings: Settings, transport: Transport) -> None:
        self.settings = settings
        self.pid = os.getpid()
        # Holds a whole buffer that expires at once, in addition to a backlog of rejections.
        self.reporter = Reporter(settings.on_failure, settings.max_buffered + 100_000)
        self.callbacks = CallbackQueue("tallyring-callbacks", self.reporter.tick)
        self._transport = transport
        self._lock = threading.RLock()
        self._work = threading.Condition(self._lock)
        self._progress = threading.Condition(self._lock)
        self._batches: dict[Batch, None] = {}  # An ordered set.
        self._open: Batch | None = None
        self._request_ids = RequestIds()
        self._buffered = 0
        self._threads = 0
        self._first_threads: list[threading.Thread] = []
        self._failures = 0
        self._paused_until = 0.0
        self._shed_at = float("-inf")
        self._values_until = float("-inf")
        self._is_gauge: dict[str | None, bool] = {}
        self._last_error: TallyringError | None = None
        self._awaited_in_jobs = 0
        self._started = False
        self._closed = False

    def offer(
        self, increment: Increment, future: OutcomeFuture | None, called: float, max_block: float
    ) -> bool:
        """Buffers an increment or fails it. Returns false, and does neither, if it is full."""
        if not self._started:
            self._start()
        try:
            event = encode_increment(increment)
            if increment.labels:  # The caller may reuse its mapping before a failure is reported.
                increment = increment._replace(labels=dict(increment.labels))
            if increment.amounts:
                increment = increment._replace(amounts=dict(increment.amounts))
            with self._lock:
                if not self._has_room() and not self._progress.wait_for(self._has_room, max_block):
                    return False
                batch = self._add(increment, event, future, called, called + self.settings.deadline)
                if self.needs_order(increment):
                    batch.note_value(called)
        except TallyringError as error:
            self._fail(increment, future, error.with_traceback(None))
        if self.settings.single_call:
            self._stop_threads(self.settings.deadline + _MIN_CALLBACK_GRACE)
        elif future is None and self._awaited_in_jobs < _rq.AWAITED_INCREMENTS and _rq.is_job():
            self._await_in_job()
        return True

    def _await_in_job(self) -> None:
        """Flushes, until that takes too long. Then it says that the job must flush."""
        self._awaited_in_jobs += 1
        if not self.flush(monotonic() + self.settings.exit_timeout):
            self._awaited_in_jobs = _rq.AWAITED_INCREMENTS
            log.error("an increment is unacknowledged, and is lost if this RQ job ends now")
        elif self._awaited_in_jobs == _rq.AWAITED_INCREMENTS:
            log.warning(
                "further increments are buffered. Call flush() at the end of this RQ job,"
                " because its process exits without one"
            )

    def put(
        self, increment: Increment, future: OutcomeFuture | None, called: float, max_block: float
    ) -> None:
        """Like `offer`, but fails the increment if the buffer stays full."""
        if not self.offer(increment, future, called, max_block):
            self._fail(increment, future, self._buffer_full())

    def flush(self, deadline: float) -> bool:
        done = self._await_batches(deadline) and self._await_callbacks(deadline)
        self.reporter.log_suppressed()
        return done

    def needs_order(self, increment: Increment) -> bool:
        """Whether an increment may set a `last` metric, as far as responses have shown."""
        if increment.amounts:
            return any(self._is_gauge.get(metric, True) for metric in increment.amounts)
        return increment.value is not None and self._is_gauge.get(increment.metric, True)

    def precedes(self, increment: Increment) -> bool:
        """Whether buffered increments must count before one that is sent at once."""
        return bool(self._earlier(increment))

    def _earlier(self, increment: Increment) -> set[Batch]:
        barrier, gauge = self._is_barrier(increment), self.needs_order(increment)
        with self._lock:
            return {b for b in self._batches if barrier or b.barrier or (gauge and b.has_values)}

    def _is_barrier(self, increment: Increment) -> bool:
        return not self.decides and (self.settings.ordered or bool(subtracted_metrics(increment)))

    def _ordered_in(self, batch: Batch) -> Callable[[Increment], bool] | None:
        """Selects the increments whose order within a batch matters, if there are any."""
        if batch.barrier and self.settings.ordered:
            return lambda _: True
        bounded = batch.bounded
        if not bounded:
            return None
        return lambda increment: not bounded.isdisjoint(increment.amounts or (increment.metric,))

    def await_earlier(self, increment: Increment, timeout: float) -> float:
        """Waits for the increments that precede one, and returns the rest of the timeout."""
        deadline = monotonic() + timeout
        if not self._await_batches(deadline, increment):
            message = f"earlier increments were not acknowledged within {timeout:g} s"
            raise TallyringError("DEADLINE", message)
        return max(0, deadline - monotonic())

    def close(self, timeout: float) -> None:
        with self._lock:
            self._closed = True
            self._progress.notify_all()
        self._await_batches(monotonic() + timeout)
        with self._lock:
            for batch in list(self._batches):
                self._abandon(batch, "CLIENT_CLOSED", "the client closed before an acknowledgement")
            self._work.notify_all()
        self._await_callbacks(monotonic() + max(timeout, _MIN_CALLBACK_GRACE))
        self.callbacks.close()
        self.reporter.close()
        self._transport.close()
        _running.discard(self)

    def _stop_threads(self, timeout: float) -> None:
        self.close(timeout)
        deadline = monotonic() + _MIN_CALLBACK_GRACE
        for thread in self._first_threads:
            thread.join(deadline - monotonic())

    def _add(
        self,
        increment: Increment,
        event: bytes,
        future: Future[Any] | None,
        called: float,
        deadline: float,
    ) -> Batch:
        if self._closed:
            raise TallyringError("CLIENT_CLOSED", "the client is closed; create a new one")
        batch = self._open
        if batch is None or not batch.accepts(called):
            batch = self._open = Batch(called, self.reporter)
            self._batches[batch] = None
        batch.add(increment, event, future)
        if self._is_barrier(increment):
            batch.barrier = True
            batch.bounded.update(subtracted_metrics(increment))
        if deadline > batch.deadline:
            batch.deadline = deadline
        if deadline < batch.first_deadline:
            batch.first_deadline = deadline
            self._work.notify()
        self._buffered += 1
        return batch

    def _buffer_full(self) -> TallyringError:
        advice = "check the cluster, or raise max_buffered or max_block"
        message = f"the buffer holds {self.settings.max_buffered} increments; {advice}"
        return TallyringError("BUFFER_FULL", message)

    def _has_room(self) -> bool:
        return self._buffered < self.settings.max_buffered or self._closed

    def _fail(
        self, increment: Increment, future: OutcomeFuture | None, error: TallyringError
    ) -> None:
        if future:
            future.set_exception(error)
        else:
            self.reporter.report(increment, error)

    def _start(self) -> None:
        with self._lock:
            if self._started or self._closed:
                return
            self._started = True
            try:
                for queue in self.reporter.queue, self.callbacks:
                    queue.thread.start()
                    self._first_threads.append(queue.thread)
                self._first_threads += [self._add_sender() for _ in range(self.senders)]
            except RuntimeError:  # The interpreter is shutting down, or has no threads left.
                self.close(0)
                return
            _running.add(self)
        if _uwsgi.suspends_threads() and not self.decides:
            log.error(
                "uWSGI runs without threads, so increments stay buffered between requests and can"
                " expire. Start it with --enable-threads, or call flush() in each request"
            )
        # A multiprocessing worker ends with os._exit, which skips atexit but not these finalizers.
        if multiprocessing_util := sys.modules.get("multiprocessing.util"):
            import multiprocessing

            if multiprocessing.parent_process():
                multiprocessing_util.Finalize(None, close_all, exitpriority=0)

    def _add_sender(self) -> threading.Thread:
        thread = threading.Thread(target=self._run, name="tallyring-sender", daemon=True)
        thread.start()
        self._threads += 1
        return thread

    def _await_batches(self, deadline: float, before: Increment | None = None) -> bool:
        with self._lock:
            self._open = None
            self._work.notify()
            earlier = self._earlier(before) if before else set(self._batches)
            return self._progress.wait_for(
                lambda: earlier.isdisjoint(self._batches), deadline - monotonic()
            )

    def _await_callbacks(self, deadline: float) -> bool:
        return self.reporter.queue.drain(deadline) and self.callbacks.drain(deadline)

    def _run(self) -> None:
        while True:
            batch = None
            try:
                if not (batch := self._claim()):
                    return
                self._send(batch)
            except Exception as bug:
                self._fail_unexpectedly(batch, bug)

    def _fail_unexpectedly(self, batch: Batch | None, bug: Exception) -> None:
        """Fails the sender's batch, or else those that it chose from. Nothing else would."""
        with self._lock:
            for each in [batch] if batch else [b for b in self._batches if not b.claimed]:
                each.in_flight = True  # Whatever it has sent may have counted.
                self._abandon(each, "INTERNAL", f"the client failed unexpectedly: {bug!r}")
        log_bug("a sender of the Tallyring client failed; please report this bug")

    def _claim(self) -> Batch | None:
        """Waits for the batch that has been due longest. Returns None to end the sender."""
        with self._lock:
            while self._batches or not (self._closed or self._threads > self.senders):
                now = monotonic()
                waiting = self._sendable()
                if not waiting:
                    self._work.wait()
                    continue
                oldest = min(waiting, key=lambda batch: batch.deadline)
                expiry = oldest.deadline
                if now >= expiry:
                    message = (
                        f"no acknowledgement within {oldest.first_deadline - oldest.created:.4g} s"
                    )
                    self._abandon(oldest, "DEADLINE", message)
                    continue
                batch = min(waiting, key=self._due)
                due = max(self._due(batch), self._paused_until)
                # While the server fails, each batch counts as full.
                load = [1 if self._failures else b.fill for b in self._batches if b.claimed]
                if sum(load) > self.senders - 1:
                    due = expiry
                if now < due:
                    self._work.wait(min(due, expiry) - now)
                    continue
                if batch is self._open:
                    self._open = None
                batch.claimed = True
                self._work.notify()
                if len(load) + 1 == self._threads < self.max_senders:
                    with contextlib.suppress(RuntimeError):  # No thread can start.
                        self._add_sender()
                return batch
            self._threads -= 1
            self._work.notify()
            return None

    def _sendable(self) -> list[Batch]:
        """The unclaimed batches that need not wait for an earlier one."""
        sendable = []
        values = False
        for index, batch in enumerate(self._batches):
            if not (batch.claimed or (batch.barrier and index) or (batch.has_values and values)):
                sendable.append(batch)
            if batch.barrier:
                break
            values |= batch.has_values
        return sendable

    def _due(self, batch: Batch) -> float:
        if batch is not self._open:
            return batch.due
        # Batches grow while an earlier one is pending, so a slow server gets fewer requests.
        return batch.created + (self.settings.linger if len(self._batches) == 1 else MAX_SPAN)

    def _send(self, batch: Batch) -> None:
        deadline = batch.deadline
        connection = self._transport.connect(deadline, batch.cluster)
        if isinstance(connection, Response):
            with self._lock:
                self._conclude(batch, connection, has_rows=False)
            return
        with self._lock:
            if batch not in self._batches:  # It has been reported as not counted.
                connection.http.close()
                return
            first = not batch.request_id
            request_id, events = batch.start_attempt(self._request_ids, self._ordered_in(batch))
            if first and batch.has_values:
                gauge = batch.sends(lambda sent: sent.time is None and self.needs_order(sent))
                batch.gauge_origin = max(batch.origin, self._values_until) if gauge else None
        body = b"[" + b",".join(events) + b"]"
        origin = batch.origin if batch.gauge_origin is None else batch.gauge_origin
        age = int((monotonic() - origin) * 1000)
        if (first_age := batch.first_age) is None:
            first_age = batch.first_age = age
            if self.decides and len(events) > 1:
                # An unavailable range must not hold back the decisions of the others.
                remaining = max(1, int((batch.first_deadline - monotonic()) * 750))
                connection.headers["tallyring-timeout-ms"] = str(remaining)
        query = "returning=count" if self.decides else f"age_ms={age}"
        path = f"{self.settings.path}/events?partial=true&{query}&sequence={request_id.sequence}"
        connection.headers["tallyring-request-id"] = request_id.uuid
        response = self._transport.exchange(connection, "POST", path, body, deadline)
        with self._lock:
            self._is_gauge.update(_flags(response.gauges))
            batch.bounded -= {name for name, flag in _flags(response.minimums).items() if not flag}
            duplicate = response.document.get("duplicate")
            if batch.gauge_origin is not None and (duplicate or response.document.get("applied")):
                # Any attempt may have counted a duplicate, and the first had the lowest age.
                counted = monotonic() - (first_age if duplicate else age) / 1000
                self._values_until = max(self._values_until, counted)
            self._conclude(batch, response, batch.apply(response))

    def _conclude(self, batch: Batch, response: Response, has_rows: bool) -> None:
        """Removes a batch after an attempt, or schedules its retry."""
        batch.claimed = False
        error = response.error()
        final = not response.retryable or (self.decides and error.reason == "BAD_CREDENTIALS")
        self._last_error = None if final else error
        if response.shed:
            self._shed_at = monotonic()
        if final:
            self._failures = 0
            batch.fail_request(response)
            batch.end_request(self._request_ids)
        if batch.settled:
            self._remove(batch)
        if final or batch.settled:
            return
        if self.decides or (has_rows and response.status != 429):
            # Other batches continue: only some ranges are unavailable, or their callers wait.
            batch.failures += 1
            batch.due = monotonic() + max(response.retry_after, backoff(batch.failures))
        else:
            # Concurrent attempts that fail together count as one failure.
            if not self._failures or monotonic() >= self._paused_until:
                self._failures += 1
            resume = monotonic() + max(response.retry_after, backoff(self._failures))
            self._paused_until = max(self._paused_until, resume)

    def _error(self, reason: str, message: str) -> TallyringError:
        cause = f"; last error: {self._last_error}" if self._last_error else ""
        return TallyringError(reason, message + cause)

    def _abandon(self, batch: Batch, reason: str, message: str) -> None:
        batch.abandon(self._error(reason, message))
        self._remove(batch)

    def _remove(self, batch: Batch) -> None:
        if batch is self._open:
            self._open = None
        if batch in self._batches:
            del self._batches[batch]
            self._buffered -= len(batch.events)
            batch.end_request(self._request_ids)
            self._progress.notify_all()


def _flags(header: str) -> dict[str | None, bool]:
    """Parses a header such as `level=true,bytes=false`."""
    pairs = (pair.partition("=") for pair in header.split(",") if pair)
    return {metric: flag != "false" for metric, _, flag in pairs}


@atexit.register
def close_all() -> None:
    for recorder in list(_running):
        if recorder.pid == os.getpid():
            recorder.close(recorder.settings.exit_timeout)


def _disown_all() -> None:
    """Stops the parent's senders in a child. Under gevent they survive a fork."""
    while _running:
        _running.pop()._batches.clear()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_disown_all)
