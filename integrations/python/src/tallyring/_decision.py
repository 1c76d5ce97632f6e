"""Writes whose caller waits for a count or for the decision on a quota."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Any, Literal, cast

from ._batch import RequestIds
from ._model import Increment, TallyringError, encode_document, encode_increment
from ._queries import Number

Period = Literal["minute", "hour", "day", "week", "month", "all"]
_IN_DOUBT = ("DEADLINE", "INTERNAL", "BAD_RESPONSE", "SESSION_EXPIRED")


@dataclass(frozen=True)
class QuotaResult:
    """The decision on an increment with a quota. It is true if the increment is allowed.

    `reset` is the end of the window, or when the oldest increment leaves the span. After a
    `failure`, `allowed` is `fail_open`, and the other fields are empty.
    """

    allowed: bool
    count: Number = 0
    remaining: Number = 0
    reset: datetime | None = None
    failure: TallyringError | None = None

    def __bool__(self) -> bool:
        return self.allowed


class Decision:
    """One such write. Its request id makes every retry return the result of the first attempt."""

    def __init__(self, increment: Increment, quota: Mapping[str, object] | None = None) -> None:
        self._event = encode_increment(increment)
        self._quota = quota or {}

    @contextlib.contextmanager
    def request(self, ids: RequestIds) -> Iterator[tuple[str, bytes]]:
        """Holds a request id, yields the route and the body, and marks errors as in doubt."""
        request_id = ids.take()
        route = f"/events?partial=true&returning=count&sequence={request_id.sequence}"
        fields = encode_document({"request_id": request_id.uuid, **self._quota})
        try:
            yield route, fields[:-1].encode() + b"," + self._event[1:]
        except TallyringError as error:
            error.in_doubt = error.reason in _IN_DOUBT
            raise
        finally:
            ids.release(request_id)

    @staticmethod
    def count(document: dict[str, Any]) -> Number:
        _raise_rejection(document)
        return cast("Number", _only(document, "counts"))

    @staticmethod
    def quota(document: dict[str, Any]) -> QuotaResult:
        allowed = all(row.get("reason") != "ABOVE_MAXIMUM" for row in document.get("rows", ()))
        if allowed:
            _raise_rejection(document)
        quota = _only(document, "quotas")
        reset = quota["reset"] and datetime.fromisoformat(quota["reset"].replace("Z", "+00:00"))
        return QuotaResult(allowed, quota["count"], quota["remaining"], reset)


def _raise_rejection(document: dict[str, Any]) -> None:
    for row in document.get("rows", ()):
        if row["outcome"] != "duplicate":
            message = row.get("message", "the server rejected the increment")
            raise TallyringError(row["reason"], message)


def _only(document: dict[str, Any], field: str) -> Any:
    result = next(iter(document.get(field, ())), None)
    if result is None:
        raise TallyringError("BAD_RESPONSE", f"the response has no {field}", in_doubt=True)
    return result
