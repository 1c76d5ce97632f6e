"""The blocking client and its asyncio view."""

from __future__ import annotations

import asyncio
import os
import sys
import weakref
from collections.abc import Coroutine, Iterable, Mapping, Sequence
from concurrent.futures import Future
from datetime import date, datetime
from decimal import Decimal
from typing import Any, NamedTuple, cast
from uuid import UUID

from . import _signals, _uwsgi
from ._attributes import AttributesResult, AttributeUpdate, send_updates
from ._batch import MAX_SPAN
from ._callbacks import FailureHandler, OutcomeFuture, waker
from ._clock import monotonic
from ._decider import Decider
from ._model import Increment, Outcome, TallyringError
from ._queries import TIMEOUT, Number, Queries, Result
from ._quota import Limit, Period, QuotaResult, encode_quota
from ._recorder import Recorder, Settings
from ._transport import Credentials, File, Server, Transport

# Leaves a margin within the hour for which the server deduplicates a request id.
_MAX_DEADLINE = 1800

_clients: weakref.WeakSet[Client] = weakref.WeakSet()


class _Runtime(NamedTuple):
    """The connections, locks and threads of a client in one process."""

    transport: Transport
    recorder: Recorder
    decider: Decider


class Client(Queries[Result, dict[str, Any]]):
    """Records increments in one namespace, and queries it.

    Thread-safe and fork-safe: create one per namespace and share it. The constructor does no I/O.
    Durations are in seconds.

    Args:
        servers: The aggregators, as `HOST:PORT` or URLs. Default: `TALLY_SERVER`.
        token: The bearer token. Default: the file `TALLY_TOKEN_FILE`, else `TALLY_TOKEN`.
        ca: Use TLS and verify servers against this CA certificate (PEM). Default: `TALLY_CA`.
        certificate: The client certificate for mutual TLS (PEM). Default: `TALLY_CERT`.
        key: Its private key (PEM). Default: `TALLY_CERT_KEY`.
        deadline: How long an increment is retried.
        max_block: How long `record` waits for room in a full buffer.
        max_buffered: The number of unacknowledged increments that the buffer holds.
        linger: How long a batch waits for more increments.
        ordered: Count all increments of a key in order, even those whose order changes no count.
        exit_timeout: How long `close` and the interpreter's exit wait for the buffer.
        on_failure: Receives each failed increment that has no future. Default: log it.
    """

    def __init__(
        self,
        servers: str | Sequence[str] | None = None,
        namespace: str = "default",
        *,
        token: str | None = None,
        ca: File | None = None,
        certificate: File | None = None,
        key: File | None = None,
        deadline: float = 120.0,
        max_block: float = 1.0,
        max_buffered: int = 100_000,
        linger: float = 0.005,
        ordered: bool = False,
        exit_timeout: float = 5.0,
        on_failure: FailureHandler | None = None,
    ) -> None:
        super().__init__(namespace)
        self._runtimes: dict[int, _Runtime] = {}  # By process id.
        _check_range("deadline", deadline, 0.001, _MAX_DEADLINE)
        _check_range("max_block", max_block, 0, _MAX_DEADLINE)
        _check_range("max_buffered", max_buffered, 1, 2**31)
        _check_range("linger", linger, 0, MAX_SPAN)
        _check_range("exit_timeout", exit_timeout, 0, _MAX_DEADLINE)
        self._credentials = Credentials(
            token=token or _environment("TALLY_TOKEN"),
            token_file=None if token else _environment("TALLY_TOKEN_FILE"),
            ca=ca or _environment("TALLY_CA"),
            certificate=certificate or _environment("TALLY_CERT"),
            key=key or _environment("TALLY_CERT_KEY"),
        )
        if servers is None:
            servers = _environment("TALLY_SERVER") or "127.0.0.1:7070"
        lists = [servers] if isinstance(servers, str) else servers
        addresses = [address for each in lists for address in each.split(",")]
        if not addresses:
            raise ValueError("servers: empty (expected: at least one address)")
        tls = bool(self._credentials.ca or self._credentials.certificate)
        self._servers = [Server.parse(address.strip(), tls) for address in addresses]
        self._max_block = max_block
        self._settings = Settings(
            self._path, deadline, max_buffered, linger, exit_timeout, on_failure, ordered
        )
        _clients.add(self)
        _signals.handle_termination()

    @property
    def aio(self) -> AsyncClient:
        """The same client with awaitable methods."""
        return AsyncClient(self)

    @property
    def failed_open(self) -> int:
        """The number of quota checks that this process allowed without a decision."""
        return self._runtime.decider.failed[True]

    @property
    def failed_closed(self) -> int:
        """The number of quota checks that this process denied without a decision."""
        return self._runtime.decider.failed[False]

    def record(
        self,
        metric: str | None,
        key: str,
        delta: int | Decimal | float = 1,
        time: datetime | int | None = None,
        event_id: str | UUID | None = None,
        user: str | None = None,
        labels: Mapping[str, str] | None = None,
        value: int | Decimal | float | None = None,
        amounts: Mapping[str, int | Decimal | float] | None = None,
        sample_weight: int | Decimal | float | None = None,
    ) -> None:
        """Buffers an increment. A failure goes to `on_failure` or the log, and is never raised.

        It never waits for the network, and waits for a full buffer for at most `max_block`.
        A `max`, `min` or `last` metric takes a `value`. With `amounts`, the metric is `None`.
        """
        increment = Increment(
            metric, key, delta, time, event_id, user, labels, value, amounts, sample_weight
        )
        self._runtime.recorder.put(increment, None, monotonic(), self._max_block)

    def try_record(
        self,
        metric: str | None,
        key: str,
        delta: int | Decimal | float = 1,
        time: datetime | int | None = None,
        event_id: str | UUID | None = None,
        user: str | None = None,
        labels: Mapping[str, str] | None = None,
        value: int | Decimal | float | None = None,
        amounts: Mapping[str, int | Decimal | float] | None = None,
        sample_weight: int | Decimal | float | None = None,
    ) -> bool:
        """Like `record`, but returns false at once, without a report, if the buffer is full."""
        increment = Increment(
            metric, key, delta, time, event_id, user, labels, value, amounts, sample_weight
        )
        return self._runtime.recorder.offer(increment, None, monotonic(), 0)

    def record_async(
        self,
        metric: str | None,
        key: str,
        delta: int | Decimal | float = 1,
        time: datetime | int | None = None,
        event_id: str | UUID | None = None,
        user: str | None = None,
        labels: Mapping[str, str] | None = None,
        value: int | Decimal | float | None = None,
        amounts: Mapping[str, int | Decimal | float] | None = None,
        sample_weight: int | Decimal | float | None = None,
    ) -> Future[Outcome]:
        """Like `record`, but only the returned future receives the outcome or the error."""
        increment = Increment(
            metric, key, delta, time, event_id, user, labels, value, amounts, sample_weight
        )
        recorder = self._runtime.recorder
        future = OutcomeFuture(recorder.callbacks)
        recorder.put(increment, future, monotonic(), self._max_block)
        return future

    def record_and_count(
        self,
        metric: str,
        key: str,
        delta: int | Decimal | float = 1,
        *,
        timeout: float = TIMEOUT,
        **fields: Any,
    ) -> Number:
        """Records an increment at once, and returns the key's all-time count right after it.

        `fields` are the other arguments of `record`. Raises a `TallyringError`.
        """
        increment = Increment(metric, key, delta, **fields)
        if self._runtime.recorder.precedes(increment):
            timeout = self._runtime.recorder.await_earlier(increment, timeout)
        return cast("Number", self._runtime.decider.decide(increment, b"", timeout)[1])

    def try_acquire(
        self,
        metric: str,
        key: str,
        maximum: int | Decimal | None = None,
        *,
        per: Period | None = None,
        last: str | None = None,
        start: date | str | None = None,
        end: date | str | None = None,
        limits: Sequence[Limit] = (),
        timeout: float = 1.0,
        fail_open: bool = False,
        **fields: Any,
    ) -> QuotaResult:
        """Counts an increment only if the key stays within `maximum`, `per` window or `last` span.

        The period can also run from the day `start` until the day `end`, on which it resets.
        Several `limits` replace those arguments, and pass together or not at all. With `delta=0`,
        the call only reads the quota.
        The result is true if it counted. Without a decision within `timeout`, the result has a
        `failure` and is `fail_open`. An invalid call, such as one with an unknown metric, raises a
        `TallyringError`. `fields` are the other arguments of `record`.
        """
        increment = Increment(metric, key, **fields)
        quota = encode_quota(maximum, per, last, start, end, limits)
        decider = self._runtime.decider
        try:
            decider.check_breaker(increment, quota)
            return decider.result(metric, *decider.decide(increment, quota, timeout))
        except TallyringError as failure:
            return decider.fall_back(increment, quota, failure, fail_open)

    def set_attributes(
        self,
        updates: AttributeUpdate | Iterable[AttributeUpdate],
        *,
        partial: bool = False,
        timeout: float = TIMEOUT,
    ) -> AttributesResult:
        """Sets attributes of any number of keys, in order, and waits until they are durable.

        Each request is retried for `timeout`. A rejected update raises a `TallyringError`, and
        earlier requests stay applied. With `partial`, the result's `rows` report it instead.
        """
        path = f"{self._path}/attributes{'?partial=true' if partial else ''}"
        return send_updates(updates, lambda body: self._call("POST", path, body, timeout))

    def flush(self, timeout: float | None = None) -> bool:
        """Waits until all earlier increments have an outcome, and their callbacks have run.

        Returns false after `timeout`, which defaults to slightly more than the deadline.
        """
        limit = self._settings.deadline + 15 if timeout is None else timeout
        return self._runtime.recorder.flush(monotonic() + limit)

    def close(self, timeout: float | None = None) -> None:
        """Flushes for `timeout` or `exit_timeout`, fails the rest, and stops the threads."""
        deadline = monotonic() + (self._settings.exit_timeout if timeout is None else timeout)
        for recorder in self._runtime.recorder, self._runtime.decider:
            recorder.close(deadline - monotonic())

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def __del__(self) -> None:
        # A program that only awaits decisions has nothing to flush, and may never call `close`.
        if not sys.is_finalizing() and (runtime := getattr(self, "_runtimes", {}).get(os.getpid())):
            runtime.decider.close(0)

    def _call(self, method: str, path: str, body: bytes | None, timeout: float) -> Any:
        return self._runtime.transport.call(method, path, body, timeout)

    def _return(self, result: Result) -> Result:
        return result

    @property
    def _runtime(self) -> _Runtime:
        """Created at first use, because a gevent worker patches `threading` only after its fork."""
        pid = os.getpid()  # A fork in C does not run Python's hooks.
        if runtime := self._runtimes.get(pid):
            return runtime
        self._drop_inherited(pid)
        settings = self._settings
        if single_call := _uwsgi.is_master():
            deadline = min(settings.deadline, _uwsgi.MASTER_DEADLINE)
            settings = settings._replace(single_call=True, deadline=deadline)
        transport = Transport(self._servers, self._credentials, single_call)
        decider = Decider(settings._replace(deadline=_MAX_DEADLINE), transport)
        runtime = _Runtime(transport, Recorder(settings, transport), decider)
        # Threads that race agree on the first.
        return runtime if single_call else self._runtimes.setdefault(pid, runtime)

    def _drop_inherited(self, own_pid: int | None) -> None:
        for pid in list(self._runtimes):
            if pid != own_pid and (runtime := self._runtimes.pop(pid, None)):
                runtime.transport.close_inherited()


class AsyncClient(Queries[Coroutine[Any, Any, Result], Coroutine[Any, Any, dict[str, Any]]]):
    """A view of a `Client` that never blocks the event loop. Queries use the default executor."""

    def __init__(self, client: Client) -> None:
        super().__init__(client.namespace)
        self._client = client

    async def record(
        self,
        metric: str | None,
        key: str,
        delta: int | Decimal | float = 1,
        time: datetime | int | None = None,
        event_id: str | UUID | None = None,
        user: str | None = None,
        labels: Mapping[str, str] | None = None,
        value: int | Decimal | float | None = None,
        amounts: Mapping[str, int | Decimal | float] | None = None,
        sample_weight: int | Decimal | float | None = None,
    ) -> Outcome:
        """Records an increment, and returns its outcome or raises a `TallyringError`.

        Cancellation does not withdraw the increment. A failure then goes to `on_failure`.
        """
        increment = Increment(
            metric, key, delta, time, event_id, user, labels, value, amounts, sample_weight
        )
        recorder = self._client._runtime.recorder
        future = OutcomeFuture(recorder.callbacks)
        done = asyncio.Event()

        def report(_: object) -> None:
            if isinstance(error := future.exception(), TallyringError):
                recorder.reporter.report(increment, error)

        future.add_inline_callback(waker(done))
        try:
            await self._put(recorder, increment, future)
            await done.wait()
        except asyncio.CancelledError:
            future.add_inline_callback(report)
            raise
        return future.result()

    async def record_and_count(
        self,
        metric: str,
        key: str,
        delta: int | Decimal | float = 1,
        *,
        timeout: float = TIMEOUT,
        **fields: Any,
    ) -> Number:
        """See `Client.record_and_count`."""
        increment = Increment(metric, key, delta, **fields)
        recorder = self._client._runtime.recorder
        if recorder.precedes(increment):
            timeout = await asyncio.to_thread(recorder.await_earlier, increment, timeout)
        _, count = await self._client._runtime.decider.decide_async(increment, b"", timeout)
        return cast("Number", count)

    async def try_acquire(
        self,
        metric: str,
        key: str,
        maximum: int | Decimal | None = None,
        *,
        per: Period | None = None,
        last: str | None = None,
        start: date | str | None = None,
        end: date | str | None = None,
        limits: Sequence[Limit] = (),
        timeout: float = 1.0,
        fail_open: bool = False,
        **fields: Any,
    ) -> QuotaResult:
        """See `Client.try_acquire`."""
        increment = Increment(metric, key, **fields)
        quota = encode_quota(maximum, per, last, start, end, limits)
        decider = self._client._runtime.decider
        try:
            decider.check_breaker(increment, quota)
            return decider.result(metric, *await decider.decide_async(increment, quota, timeout))
        except TallyringError as failure:
            return decider.fall_back(increment, quota, failure, fail_open)

    async def set_attributes(
        self,
        updates: AttributeUpdate | Iterable[AttributeUpdate],
        *,
        partial: bool = False,
        timeout: float = TIMEOUT,
    ) -> AttributesResult:
        """See `Client.set_attributes`. It runs on another thread, also after a cancellation."""
        return await asyncio.to_thread(
            self._client.set_attributes, updates, partial=partial, timeout=timeout
        )

    async def flush(self, timeout: float | None = None) -> bool:
        """See `Client.flush`."""
        return await asyncio.to_thread(self._client.flush, timeout)

    async def close(self, timeout: float | None = None) -> None:
        """See `Client.close`."""
        await asyncio.to_thread(self._client.close, timeout)

    async def _put(self, recorder: Recorder, increment: Increment, future: OutcomeFuture) -> None:
        called = monotonic()
        buffered = False
        try:
            # Polls, because waiting threads would exhaust the executor during an outage.
            while not (buffered := recorder.offer(increment, future, called, 0)):
                if monotonic() >= called + self._client._max_block:
                    break
                await asyncio.sleep(0.02)
        finally:
            if not buffered:
                recorder.put(increment, future, called, 0)

    async def _return(self, result: Result) -> Result:
        return result

    async def _call(self, method: str, path: str, body: bytes | None, timeout: float) -> Any:
        call = asyncio.to_thread(self._client._call, method, path, body, timeout)
        try:
            # The margin lets the transport's error, which names the cause, arrive first.
            return await asyncio.wait_for(call, timeout + 0.1)
        except asyncio.TimeoutError:
            raise TallyringError("DEADLINE", f"no result within {timeout:g} s") from None


def _environment(name: str) -> str | None:
    return os.environ.get(name) or None


def _check_range(name: str, value: float, minimum: float, maximum: float) -> None:
    if not minimum <= value <= maximum:
        raise ValueError(f"{name}: {value} (expected: {minimum} to {maximum})")


def _reset_after_fork() -> None:
    """Gives the child new buffers, locks, ids and connections. The parent sends its buffer."""
    for client in list(_clients):
        client._drop_inherited(None)


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_reset_after_fork)
