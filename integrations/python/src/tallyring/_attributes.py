"""Updates of the attributes of keys, and their division into requests."""

from __future__ import annotations

import json
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from collections.abc import Set as AbstractSet
from decimal import Decimal
from enum import Enum
from typing import Any, Literal, TypedDict, Union
from uuid import UUID

from ._model import TallyringError

_Scalar = Union[str, int, Decimal, UUID, Enum]

_MAX_UPDATES = 10_000
# nginx limits a body to 1 MiB by default.
_MAX_BYTES = 1_000_000


class _Unversioned(TypedDict):
    key: str
    attributes: Mapping[str, _Scalar | Collection[_Scalar] | None]


class AttributeUpdate(_Unversioned, total=False):
    """New values of some attributes of a key. `None` removes one, and those not named stay."""

    version: int | None


class UpdateOutcome(TypedDict, total=False):
    """An update that did not apply. Only a rejected one has a `reason` and a `message`."""

    index: int
    outcome: Literal["stale", "rejected"]
    reason: str
    message: str


class AttributesResult(TypedDict):
    """The number of updates by outcome. With `partial`, `rows` has those that did not apply."""

    applied: int
    stale: int
    rejected: int
    rows: list[UpdateOutcome]


def send_updates(
    updates: AttributeUpdate | Iterable[AttributeUpdate], post: Callable[[bytes], dict[str, Any]]
) -> AttributesResult:
    """Sends one request at a time, so that the updates apply in order."""
    result: AttributesResult = {"applied": 0, "stale": 0, "rejected": 0, "rows": []}
    offset = 0
    for batch in _batches([updates] if isinstance(updates, Mapping) else updates):
        try:
            response = post(f"[{','.join(batch)}]".encode())
        except TallyringError as error:
            where = f" (in the request that follows the first {offset} updates)" if offset else ""
            in_doubt = error.reason == "DEADLINE"
            raise TallyringError(error.reason, error.message + where, in_doubt) from None
        result["applied"] += response["applied"]
        result["stale"] += response["stale"]
        result["rejected"] += response.get("rejected", 0)
        for row in response.get("rows", ()):
            row["index"] += offset
            result["rows"].append(row)
        offset += len(batch)
    return result


def _batches(updates: Iterable[object]) -> Iterator[list[str]]:
    encode = json.JSONEncoder(allow_nan=False, separators=(",", ":"), default=_plain).encode
    batch: list[str] = []
    size = 0
    for update in map(encode, updates):  # In ASCII, so characters are bytes.
        if batch and (len(batch) == _MAX_UPDATES or size + len(update) > _MAX_BYTES):
            yield batch
            batch, size = [], 0
        batch.append(update)
        size += len(update) + 1
    if batch:
        yield batch


def _plain(value: object) -> object:
    """Converts the types that JSON lacks."""
    if isinstance(value, Enum):
        return value.value
    if isinstance(value, (Decimal, UUID)):
        return f"{value:f}" if isinstance(value, Decimal) else str(value)
    if isinstance(value, Mapping):
        return dict(value)
    if isinstance(value, AbstractSet):
        return sorted(value, key=str)
    expected = "a str, an int, a bool, a Decimal, a list of those, or None"
    raise TypeError(f"attributes: {type(value).__name__} (expected: {expected})")
