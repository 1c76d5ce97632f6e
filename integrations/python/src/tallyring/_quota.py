"""Limits, and the result of a quota check."""

from __future__ import annotations

import json
import math
import time
from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import date, datetime
from typing import Any, Literal, NamedTuple

from ._model import TallyringError
from ._queries import Number

Period = Literal["minute", "hour", "day", "week", "month", "all"]
_MAX_HEADER_INTEGER = 10**15 - 1  # The limit of an HTTP structured field.
_encode = json.JSONEncoder(allow_nan=False, default=str, separators=(",", ":")).encode


class Limit(NamedTuple):
    """A maximum in major units, `per` calendar window, for the `last` span, or between two days.

    A span is a string such as "60s". The quota resets at the start of the day `end`.
    """

    maximum: Number
    per: Period | None = None
    last: str | None = None
    start: date | str | None = None
    end: date | str | None = None


@dataclass(frozen=True)
class QuotaResult:
    """The decision on an increment with a quota. It is true if the increment is allowed.

    `count`, `remaining` and `reset` describe the limit with the index `tightest`. `reset` is the
    end of the window, or when the oldest increment leaves the span. A denied increment can pass in
    `retry_after` seconds, or never if that is `None`. After a `failure`, `allowed` is `fail_open`,
    and the other fields are empty.
    """

    allowed: bool
    count: Number = 0
    remaining: Number = 0
    reset: datetime | None = None
    failure: TallyringError | None = None
    retry_after: float | None = field(default=None, compare=False)
    tightest: int = 0

    def __bool__(self) -> bool:
        return self.allowed

    @property
    def headers(self) -> dict[str, str]:
        """The HTTP response headers `RateLimit` and `Retry-After`; none after a failure."""
        if self.failure:
            return {}
        limit = f'"default";r={min(int(self.remaining), _MAX_HEADER_INTEGER)}'
        if self.retry_after is not None:
            seconds = max(1, math.ceil(self.retry_after))
            return {"RateLimit": f"{limit};t={seconds}", "Retry-After": str(seconds)}
        return {"RateLimit": f"{limit};t={math.ceil(_until(self.reset))}" if self.reset else limit}


def encode_quota(
    maximum: Number | None,
    per: Period | None,
    last: str | None,
    start: date | str | None,
    end: date | str | None,
    limits: Sequence[Limit],
) -> bytes:
    """Encodes the fields of an event."""
    single = {"maximum": maximum, "per": per, "last": last, "start": start, "end": end}
    fields = [each._asdict() for each in limits] or [single]
    if fields[0]["maximum"] is None or (limits and (maximum is not None or any(single.values()))):
        raise TallyringError("BAD_QUOTA", "pass either a maximum with its period, or limits")
    return _encode({"limits": fields} if limits else single)[1:-1].encode()


def decode_quota(allowed: bool, quota: dict[str, Any]) -> QuotaResult:
    reset = quota["reset"] and datetime.fromisoformat(quota["reset"].replace("Z", "+00:00"))
    millis = quota.get("retry_after_ms")
    delay = millis and millis / 1000
    tightest = quota.get("tightest", 0)
    return QuotaResult(allowed, quota["count"], quota["remaining"], reset, None, delay, tightest)


def _until(moment: datetime) -> float:
    return max(0, moment.timestamp() - time.time())
