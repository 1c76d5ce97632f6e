"""Runs application code on threads that the senders never wait for."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import threading
from collections import deque
from collections.abc import Callable
from concurrent.futures import Future
from contextvars import ContextVar
from functools import partial

from ._clock import monotonic
from ._model import Increment, Outcome, TallyringError

FailureHandler = Callable[[Increment, TallyringError], object]

_LOG_INTERVAL = 10.0
_LOG_LINES_PER_INTERVAL = 10

log = logging.getLogger("tallyring")
_in_handler = ContextVar("tallyring_in_handler", default=False)
_thread = threading.local()


def log_bug(message: str) -> None:
    """Logs the current exception. A handler of the log that raises must not end the thread."""
    with contextlib.suppress(Exception):
        log.exception(message)


class _Wakeups:
    """Sets events of one loop from any thread. Those that arrive together share a system call."""

    def __init__(self, loop: asyncio.AbstractEventLoop) -> None:
        self.loop = loop
        self._events: deque[asyncio.Event] = deque()
        self._scheduled = False

    def add(self, event: asyncio.Event, _: object) -> None:
        self._events.append(event)
        if not self._scheduled:
            self._scheduled = True
            with contextlib.suppress(RuntimeError):  # The loop is closed.
                self.loop.call_soon_threadsafe(self._set_all)

    def _set_all(self) -> None:
        self._scheduled = False  # First, so that an event that this call misses schedules another.
        while self._events:
            self._events.popleft().set()


def waker(done: asyncio.Event) -> Callable[[object], None]:
    """Returns a callback with which any thread can set an event of the running loop."""
    loop = asyncio.get_running_loop()
    wakeups: _Wakeups | None = getattr(_thread, "wakeups", None)
    if wakeups is None or wakeups.loop is not loop:
        wakeups = _thread.wakeups = _Wakeups(loop)
    return partial(wakeups.add, done)


class CallbackQueue:
    """Runs callbacks in order on one thread, and calls `tick` between them and when idle."""

    def __init__(self, name: str, tick: Callable[[], None]) -> None:
        self.thread = threading.Thread(target=self._run, name=name, daemon=True)
        self._tick = tick
        self._changed = threading.Condition()
        self._queue: deque[Callable[[], object]] = deque()
        self._added = 0
        self._finished = 0
        self._closed = False

    def add(self, callback: Callable[[], object], limit: float = float("inf")) -> bool:
        """Queues a callback. Returns false if the queue is closed or has `limit` entries."""
        with self._changed:
            if self._closed or len(self._queue) >= limit:
                return False
            self._queue.append(callback)
            self._added += 1
            self._changed.notify_all()
            return True

    def drain(self, deadline: float) -> bool:
        """Waits for the queued callbacks, unless the caller is one of them."""
        if threading.current_thread() is self.thread:
            return True
        with self._changed:
            added = self._added
            return self._changed.wait_for(lambda: self._finished >= added, deadline - monotonic())

    def close(self) -> int:
        """Stops the thread once the queue is empty. Returns the number of queued callbacks."""
        with self._changed:
            self._closed = True
            self._changed.notify_all()
            return len(self._queue)

    def _run(self) -> None:
        while True:
            with contextlib.suppress(Exception):  # It only logs.
                self._tick()
            with self._changed:
                if not self._queue:
                    if self._closed:
                        return
                    self._changed.wait(1.0)
                    continue
                callback = self._queue.popleft()
            try:
                callback()
            except BaseException:  # Includes SystemExit, which would end this thread.
                log_bug("a callback of the Tallyring client failed")
            with self._changed:
                self._finished += 1
                self._changed.notify_all()


class OutcomeFuture(Future[Outcome]):
    """A future that cannot be cancelled, and whose callbacks never run on a sender."""

    def __init__(self, callbacks: CallbackQueue) -> None:
        super().__init__()
        self._callback_queue = callbacks
        self.set_running_or_notify_cancel()

    def add_done_callback(self, fn: Callable[[Future[Outcome]], object]) -> None:
        def dispatch(future: Future[Outcome]) -> None:
            if not self._callback_queue.add(partial(fn, future)):
                fn(future)

        self.add_inline_callback(dispatch)

    def add_inline_callback(self, fn: Callable[[Future[Outcome]], object]) -> None:
        """Adds a callback that runs on the completing thread, and so must not block."""
        super().add_done_callback(fn)


class Reporter:
    """Reports each failed increment once: to the handler, or else to a rate-limited log."""

    def __init__(self, handler: FailureHandler | None, limit: int) -> None:
        self.queue = CallbackQueue("tallyring-failures", self.tick)
        self._handler = handler
        self._limit = limit
        self._lock = threading.RLock()
        self._interval_end = 0.0
        self._logged = 0
        self._suppressed = 0
        self._closed = False

    def report(self, increment: Increment, error: TallyringError) -> None:
        if self.queue.add(partial(self._deliver, increment, error), self._limit):
            return
        if not self._closed:
            # The handler is stuck. The caller may hold the recorder's lock, so it must not log.
            with self._lock:
                self._suppressed += 1
        elif _in_handler.get():  # A handler that records again would recurse without end.
            self.log(increment, error)
        else:
            self._deliver(increment, error)

    def close(self) -> None:
        self._closed = True
        if queued := self.queue.close():
            log.error("%d failed increments have not reached on_failure: it is too slow", queued)
        self.log_suppressed()

    def log_suppressed(self) -> None:
        with self._lock:
            suppressed, self._suppressed = self._suppressed, 0
        if suppressed:
            log.error("%d more increments failed or are in doubt (messages suppressed)", suppressed)

    def _deliver(self, increment: Increment, error: TallyringError) -> None:
        if self._handler is None:
            self.log(increment, error)
            return
        token = _in_handler.set(True)
        try:
            self._handler(increment, error)
        except Exception as cause:
            self.log(increment, error, cause)
        finally:
            _in_handler.reset(token)

    def log(
        self,
        increment: Increment,
        error: TallyringError,
        cause: Exception | None = None,
        outcome: str = "",
    ) -> None:
        self.tick()
        with self._lock:
            self._logged += 1
            if self._logged > _LOG_LINES_PER_INTERVAL:
                self._suppressed += 1
                return
        log.error(
            "increment of metric %.80r, key %.80r %s: %s",
            increment.metric,
            increment.key,
            outcome or ("may not have counted" if error.in_doubt else "did not count"),
            error,
            exc_info=cause,
        )

    def tick(self) -> None:
        """Starts the next interval of the rate limit, if it is due."""
        with self._lock:
            if monotonic() < self._interval_end:
                return
            self._interval_end = monotonic() + _LOG_INTERVAL
            self._logged = 0
        self.log_suppressed()
