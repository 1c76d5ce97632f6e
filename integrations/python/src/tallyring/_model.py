"""Increments, their outcomes and their JSON encoding."""

from __future__ import annotations

import json
from collections.abc import Mapping
from datetime import datetime, timezone
from decimal import Decimal
from typing import Literal, NamedTuple
from uuid import UUID

Outcome = Literal["applied", "duplicate"]

_MAX_EVENT_BYTES = 64 * 1024
_MAX_DELTA_DIGITS = 64
_quote = json.JSONEncoder(ensure_ascii=False, allow_nan=False).encode


class TallyringError(Exception):
    """A failed increment or request. Branch on `reason`, never on the message.

    If `in_doubt` is true, the increment may have counted. Otherwise it did not.
    """

    def __init__(self, reason: str, message: str, in_doubt: bool = False) -> None:
        super().__init__(reason, message, in_doubt)
        self.reason = reason
        self.message = message
        self.in_doubt = in_doubt

    def __str__(self) -> str:
        return f"{self.reason}{' (in doubt)' if self.in_doubt else ''}: {self.message}"


class Increment(NamedTuple):
    """The arguments of one `record` call, in order: `record(*increment)` records it again."""

    metric: str | None
    key: str
    delta: int | Decimal | float = 1
    time: datetime | int | None = None
    event_id: str | UUID | None = None
    user: str | None = None
    labels: Mapping[str, str] | None = None
    value: int | Decimal | float | None = None
    amounts: Mapping[str, int | Decimal | float] | None = None
    sample_weight: int | Decimal | float | None = None


def encode_increment(increment: Increment, quota: bytes = b"") -> bytes:
    """Encodes an event. Rejects values that could make the server reject the whole request."""
    metric, key, delta, time, event_id, user, labels, value, amounts, sample_weight = increment
    parts = [b'{"key":', _string("key", key, "BAD_KEY")]
    if metric is not None or amounts is None:
        parts += b',"metric":', _string("metric", metric, "BAD_NAME")
    if delta != 1 or (value is None and amounts is None):
        parts += b',"delta":', _number("delta", delta).encode()
    if value is not None:
        parts += b',"value":', _number("value", value).encode()
    if amounts is not None:
        parts += b',"amounts":', _amounts(amounts)
    if sample_weight is not None:
        parts += b',"sample_weight":', _number("sample_weight", sample_weight).encode()
    if time is not None:
        parts += b',"time":', _time(time).encode()
    if event_id is not None:
        text = str(event_id) if isinstance(event_id, UUID) else event_id
        parts += b',"event_id":', _string("event_id", text, "BAD_EVENT_ID")
    if user is not None:
        parts += b',"user":', _string("user", user, "BAD_USER")
    if labels is not None:
        parts += b',"labels":', _labels(labels)
    if quota:
        parts += b",", quota
    parts.append(b"}")
    event = b"".join(parts)
    if len(event) > _MAX_EVENT_BYTES:
        message = f"increment: {len(event)} bytes (expected: at most {_MAX_EVENT_BYTES})"
        raise TallyringError("MESSAGE_TOO_LARGE", message)
    return event


def subtracted_metrics(increment: Increment) -> list[str | None]:
    """The metrics of an increment's negative amounts, whose outcome can depend on the order."""
    try:
        if increment.amounts:
            return [metric for metric, amount in increment.amounts.items() if amount < 0]
        return [increment.metric] if increment.delta < 0 else []
    except (TypeError, ArithmeticError, AttributeError):  # The encoding rejects it.
        return []


def encode_document(value: object) -> str:
    """Encodes a request body. Unlike `json.dumps`, it writes a `Decimal` as an exact number."""
    if isinstance(value, Mapping):
        fields = (f"{_quote(k)}:{encode_document(v)}" for k, v in value.items() if v is not None)
        return "{" + ",".join(fields) + "}"
    if isinstance(value, (list, tuple)):
        return "[" + ",".join(map(encode_document, value)) + "]"
    if isinstance(value, Decimal):
        return str(value)
    return _quote(value.isoformat() if isinstance(value, datetime) else value)


def _string(name: str, value: object, reason: str) -> bytes:
    if not isinstance(value, str):
        raise TallyringError(reason, f"{name}: {type(value).__name__} (expected: str)")
    try:
        return _quote(value).encode()
    except UnicodeEncodeError:
        raise TallyringError(
            reason, f"{name}: a lone surrogate (expected: valid Unicode)"
        ) from None


def _labels(labels: object) -> bytes:
    if not isinstance(labels, Mapping):
        raise TallyringError("BAD_LABEL", f"labels: {type(labels).__name__} (expected: a mapping)")
    fields = (
        _string("label name", name, "BAD_LABEL") + b":" + _string("label", value, "BAD_LABEL")
        for name, value in labels.items()
    )
    return b"{" + b",".join(fields) + b"}"


def _amounts(amounts: object) -> bytes:
    if not isinstance(amounts, Mapping):
        message = f"amounts: {type(amounts).__name__} (expected: a mapping)"
        raise TallyringError("BAD_DELTA", message)
    fields = (
        _string("metric", metric, "BAD_NAME") + b":" + _number(metric, amount).encode()
        for metric, amount in amounts.items()
    )
    return b"{" + b",".join(fields) + b"}"


def _number(name: str, number: object) -> str:
    if isinstance(number, float):
        number = Decimal(repr(float(number)))
    if isinstance(number, int) and -(2**63) <= number < 2**63:
        return f"{number:d}"
    if isinstance(number, Decimal) and number.is_finite() and abs(number.adjusted()) < 19:
        text = f"{number:f}"
        if len(text) <= _MAX_DELTA_DIGITS:
            return f'"{text}"'  # The server rejects a large number that has a decimal point.
    message = f"{name}: invalid {type(number).__name__} (expected: a number that fits 64 bits)"
    raise TallyringError("BAD_DELTA", message)


def _time(time: object) -> str:
    if isinstance(time, int) and -(2**63) <= time < 2**63:
        return f"{time:d}"
    if isinstance(time, datetime) and time.utcoffset() is not None and 1 < time.year < 9999:
        return f'"{time.astimezone(timezone.utc).replace(tzinfo=None).isoformat()}Z"'
    raise TallyringError(
        "BAD_EVENT_TIME",
        f"time: invalid {type(time).__name__}"
        " (expected: a datetime with a time zone, or an int of milliseconds since 1970)",
    )
