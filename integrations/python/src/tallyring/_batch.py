"""Tracks the outcome of each increment of a request across its attempts."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from concurrent.futures import Future
from typing import Any, NamedTuple
from uuid import uuid4

from ._callbacks import Reporter
from ._model import Increment, Outcome, TallyringError
from ._transport import Response

# All events of a request share one age, which is accurate to this many seconds.
MAX_SPAN = 0.1
# Barriers and batches with values are sent one at a time, so each must cover a round trip.
_MAX_VALUE_SPAN = 1.0
_MAX_EVENTS = 5_000
# With one more event, a body stays below nginx's default limit of 1 MiB.
_MAX_BYTES = 900_000
# Without this bound, splitting the batch of one hot key would take quadratic time.
_MAX_SCANNED_PER_SENT = 100


class RequestId(NamedTuple):
    """An idempotency key. A higher sequence supersedes the earlier requests with the same UUID."""

    uuid: str
    sequence: int


class RequestIds:
    """A thread-safe pool. Each range retains a UUID for an hour, so requests reuse a few."""

    def __init__(self) -> None:
        self._free: list[RequestId] = []

    def take(self) -> RequestId:
        try:
            return self._free.pop()
        except IndexError:
            return RequestId(str(uuid4()), 0)

    def release(self, used: RequestId) -> None:
        """Call it once, when nothing waits for the request's outcome any more."""
        self._free.append(RequestId(used.uuid, used.sequence + 1))


class Decision(Future[tuple[bool, Any]]):
    """Receives whether an increment counted, and its element of the response's array `field`."""

    def __init__(self, field: str) -> None:
        super().__init__()
        self.field = field


class Batch:
    """The increments of one request. Every attempt has the same body and request id.

    A batch takes successive requests if a proxy rejects its size, or if one would lose its order.
    Each increment is settled once. The recorder's lock guards all state.
    """

    def __init__(self, created: float, reporter: Reporter) -> None:
        self.request_id: RequestId | None = None
        # The only cluster that can deduplicate a retry; empty while nothing can have counted.
        self.cluster = ""
        self.created = created
        self.due = created
        # The latest and the earliest deadline of its increments.
        self.deadline = created
        self.first_deadline = float("inf")
        # The time from which its age is measured.
        self.origin = created
        # Replaces `origin` for a request with a gauge that has no time.
        self.gauge_origin: float | None = None
        self.first_age: int | None = None
        self.has_values = False
        self.barrier = False
        # The subtracted metrics that may have a minimum. Only its own responses rule one out,
        # because a metric can be recreated.
        self.bounded: set[str | None] = set()
        self.failures = 0
        self.claimed = False
        self.in_flight = False
        self.events: list[bytes] = []
        self._reporter = reporter
        self._bytes = 0
        # The indexes of the request's events; empty until its first attempt.
        self._sent: list[int] = []
        self._max_sent = _MAX_EVENTS
        self._may_have_counted = False
        self._unsettled: dict[int, tuple[Increment, Future[Any] | None]] = {}
        self._in_doubt: set[int] = set()
        self._rejections: dict[int, TallyringError] = {}

    @property
    def settled(self) -> bool:
        return not self._unsettled

    @property
    def fill(self) -> float:
        """Its size as a fraction of a full batch."""
        return min(1.0, max(len(self.events) / _MAX_EVENTS, self._bytes / _MAX_BYTES))

    def accepts(self, called: float) -> bool:
        span = _MAX_VALUE_SPAN if self.has_values or self.barrier else MAX_SPAN
        return (
            abs(called - self.created) <= span
            and len(self.events) < _MAX_EVENTS
            and self._bytes < _MAX_BYTES
        )

    def note_value(self, called: float) -> None:
        self.has_values = True
        self.origin = max(self.origin, called)

    def add(self, increment: Increment, event: bytes, future: Future[Any] | None) -> None:
        # A signal handler can flush between these lines, so the event must exist before its index.
        self.events.append(event)
        self._unsettled[len(self.events) - 1] = increment, future
        self._bytes += len(event)

    def start_attempt(
        self, ids: RequestIds, ordered: Callable[[Increment], bool] | None = None
    ) -> tuple[RequestId, list[bytes]]:
        """`ordered` selects the increments that must count in order with others of their key."""
        self.in_flight = True
        if not self.request_id:
            self.request_id = ids.take()
            ready = self._in_order(ordered) if ordered else list(self._unsettled)
            self._sent = ready[: self._max_sent]
        return self.request_id, [self.events[index] for index in self._sent]

    def sends(self, condition: Callable[[Increment], bool]) -> bool:
        """Whether a new request has an increment that meets the condition."""
        return any(condition(self._unsettled[index][0]) for index in self._sent)

    def _in_order(self, ordered: Callable[[Increment], bool]) -> list[int]:
        """Defers each key from its first switch between increments with and without a time.

        A server counts the two kinds of one request separately, in either order.
        """
        ready: list[int] = []
        timed: dict[str, bool] = {}
        deferred: set[str] = set()
        for scanned, (index, (increment, _)) in enumerate(self._unsettled.items()):
            if increment.key in deferred:
                if scanned > _MAX_SCANNED_PER_SENT * len(ready):
                    break
                continue
            has_time = increment.time is not None
            if ordered(increment) and timed.setdefault(increment.key, has_time) != has_time:
                deferred.add(increment.key)
            else:
                ready.append(index)
        return ready

    def end_request(self, ids: RequestIds) -> None:
        if self.request_id:
            ids.release(self.request_id)
        self.request_id, self.first_age, self.cluster = None, None, ""
        self._sent, self._may_have_counted = [], False

    def apply(self, response: Response) -> bool:
        """Settles what a response decides. Returns whether it had an outcome for each event."""
        self.in_flight = False
        if not _changed_nothing(response):
            self._may_have_counted = True
            self.cluster = self.cluster or response.cluster
        rows = self._rows(response.document)
        if rows is None:
            if not _changed_nothing(response):
                self._in_doubt.update(self._sent)
            return False
        for position, index in enumerate(self._sent):
            if index not in self._unsettled:
                continue
            row = rows.get(position)
            future = self._unsettled[index][1]
            counted = row is None or row["outcome"] == "duplicate"
            denied = row is not None and row.get("reason") == "ABOVE_MAXIMUM"
            if isinstance(future, Decision) and (counted or denied):
                results = response.document.get(future.field, ())
                if position < len(results) and results[position] is not None:
                    self._succeed(index, (counted, results[position]))
                else:
                    message = f"the response has no {future.field}"
                    self._fail(index, TallyringError("BAD_RESPONSE", message, counted))
            elif row is None:
                self._succeed(index, "applied")
            elif row["outcome"] == "duplicate":
                # After an attempt in doubt, the original may be that attempt.
                self._succeed(index, "applied" if index in self._in_doubt else "duplicate")
            elif row["outcome"] == "rejected":
                reason = row.get("reason", "BAD_RESPONSE")
                error = TallyringError(
                    reason, row.get("message", "the server rejected the increment")
                )
                if response.status == 200:
                    self._fail(index, error)
                else:  # Only status 200 makes an outcome other than counted final.
                    self._rejections[index] = error
            elif row["outcome"] != "left_out" and row.get("reason") != "DISK_FULL":
                # On a full disk, only an earlier attempt may have counted, and those are known.
                self._in_doubt.add(index)
        return True

    def fail_request(self, response: Response) -> None:
        """Fails what a final response left unsettled, unless smaller requests can carry it."""
        # Those have other ids, so the server would not deduplicate them.
        if response.status == 413 and len(self._sent) > 1 and not self._may_have_counted:
            self._max_sent = (len(self._sent) + 1) // 2
        else:
            self.abandon(response.error(), self._sent)

    def withdraw(self, index: int, cause: TallyringError) -> None:
        """Fails one increment. After the first attempt, retries for the others still carry it."""
        if index in self._sent:
            self._in_doubt.add(index)
        self.abandon(cause, [index])

    def abandon(self, cause: TallyringError, indexes: Sequence[int] = ()) -> None:
        """Fails some or all increments, as in doubt if any attempt may have counted them."""
        if self.in_flight and not indexes:
            self._in_doubt.update(self._sent)
        for index in indexes or list(self._unsettled):
            if index in self._unsettled:
                error = self._rejections.get(index, cause)
                in_doubt = index in self._in_doubt
                self._fail(index, TallyringError(error.reason, error.message, in_doubt))

    def _rows(self, document: dict[str, Any]) -> dict[int, dict[str, Any]] | None:
        """Returns the rows by index, if the counts confirm that all unlisted events counted."""
        try:
            listed: Sequence[dict[str, Any]] = document.get("rows", ())
            uncounted = sum(row["outcome"] != "duplicate" for row in listed)
            if document["applied"] + document["duplicate"] + uncounted == len(self._sent):
                return {row["index"]: row for row in listed}
        except (KeyError, TypeError):
            pass
        return None

    def _succeed(self, index: int, outcome: Outcome | tuple[bool, Any]) -> None:
        _, future = self._unsettled.pop(index)
        if future:
            future.set_result(outcome)

    def _fail(self, index: int, error: TallyringError) -> None:
        increment, future = self._unsettled.pop(index)
        if future:
            future.set_exception(error)
        else:
            self._reporter.report(increment, error)


def _changed_nothing(response: Response) -> bool:
    document = response.document
    if response.status >= 400 and "applied" in document:
        return not any(document.get(count) for count in ("applied", "duplicate", "in_doubt"))
    return not response.retryable and (300 <= response.status < 500 or response.status == 507)
