"""The query and definition routes, shared by the blocking and the asyncio client."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Iterable, Mapping, Sequence
from datetime import date
from decimal import Decimal
from enum import Enum
from typing import Any, Generic, TypedDict, TypeVar, Union, cast
from urllib.parse import quote, urlencode
from uuid import UUID

from ._model import encode_document

Number = Union[int, Decimal]
Parameter = Union[str, int, float, Decimal, date, Iterable[str], None]
R = TypeVar("R")
D = TypeVar("D")

TIMEOUT = 15.0
# A longer query is sent in a body. nginx limits a URI to 8 KiB by default.
_MAX_QUERY_IN_URI = 6_000
_LONG_STEPS = ("week", "month", "quarter", "year")
# Their elements may contain commas. Joined to another filter, `under` would be part of its value
# for a server that does not know it.
_REPEATED = ("key", "except", "where")


class Badge(TypedDict):
    """A key's rank among the `total` ranked keys under one value of an attribute."""

    value: str
    rank: int
    total: int


class Row(TypedDict, total=False):
    """A key, label value or time step of a result. The query decides which fields it has."""

    id: str
    key: str
    value: str
    values: dict[str, str]
    start: str
    count: Number
    rank: int
    total: Number
    score: Number
    keys: int
    ties_omitted: bool
    included: dict[str, Number]
    attributes: dict[str, str | list[str] | None]
    within: list[Badge]
    baseline_count: Number
    baseline_mean: Number
    compared: Result
    compared_count: Number
    by: str
    items: list[Row]
    rows: list[Row]
    points: list[Row]
    above: list[Row]
    below: list[Row]


class Result(Row, total=False):
    """The response to a query, with its metadata. Decimal numbers are `Decimal`, never `float`."""

    namespace: str
    metric: str
    total_count: Number
    others: Number
    unknown: Number
    previous_rank: int
    next_page_token: str | None
    baseline_hours: int
    baseline_weeks: int
    baseline_start: str
    cohorts: list[dict[str, Any]]
    steps: list[dict[str, Any]]
    resolution: str
    note: str
    unfiltered_metrics: list[str]
    window: str
    bucket: str
    time_zone: str
    end: str
    wider: bool
    as_of: str
    final: bool
    revision: int
    exact: bool
    scale: int
    max_error: Number
    standard_error: Number
    since: str
    ranges_total: int
    ranges_included: int


class Queries(ABC, Generic[R, D]):
    """Maps methods to routes. `R` is a query's result and `D` a definition, or their awaitables.

    Keyword arguments are the REST API's parameters. `timeout` is in seconds and includes retries.
    The parameter `except` is spelled `except_`, because it is a Python keyword.
    """

    def __init__(self, namespace: str) -> None:
        self.namespace = namespace
        self._path = "/v1/namespaces/" + quote(namespace, safe="")

    def query(self, *, timeout: float = TIMEOUT, **parameters: Parameter) -> R:
        """Runs any query."""
        return cast("R", self._post(f"{self._path}/query", _normalized(parameters), timeout))

    def top_k(self, metric: str, *, timeout: float = TIMEOUT, **parameters: Parameter) -> R:
        """Returns the top `k` keys as `items`. With `key`, a list, it ranks only those."""
        return self._of(metric, "top-k", parameters, timeout)

    def total(self, metric: str, *, timeout: float = TIMEOUT, **parameters: Parameter) -> R:
        """Returns the sum over keys as `total`, or a breakdown `by` a label as `rows`."""
        return self._of(metric, "total", parameters, timeout)

    def count(
        self, metric: str, key: str, *, timeout: float = TIMEOUT, **parameters: Parameter
    ) -> R:
        """Returns a key's `count`."""
        return self._of(metric, "counts", {"key": key, **parameters}, timeout)

    def counts(
        self, metric: str, keys: Sequence[str], *, timeout: float = TIMEOUT, **parameters: Parameter
    ) -> R:
        """Returns up to 1,000 keys as `items`, in the given order, each with its `count`."""
        if not keys:
            return cast("R", self._return({"items": []}))
        return self.query(metric=metric, counts_of=keys, timeout=timeout, **parameters)

    def rank(
        self,
        metric: str,
        key: str | None = None,
        *,
        timeout: float = TIMEOUT,
        **parameters: Parameter,
    ) -> R:
        """Returns the `rank` of a key, or else of the `value` of the label in `by`."""
        return self._of(metric, "ranks", {"key": key, **parameters}, timeout)

    def ranks(
        self, metric: str, keys: Sequence[str], *, timeout: float = TIMEOUT, **parameters: Parameter
    ) -> R:
        """Returns up to 1,000 keys as `items`, in the given order, each with its global `rank`.

        `within` names an attribute, and adds the ranks of each key within its values.
        """
        if not keys:
            return cast("R", self._return({"items": []}))
        return self.query(metric=metric, ranks_of=keys, timeout=timeout, **parameters)

    def ranking(self, metric: str, *, timeout: float = TIMEOUT, **parameters: Parameter) -> R:
        """Returns one page of the ranking as `items`, and the `next_page_token`."""
        return self._of(metric, "ranking", parameters, timeout)

    def series(
        self,
        metric: str,
        key: str | None = None,
        *,
        timeout: float = TIMEOUT,
        **parameters: Parameter,
    ) -> R:
        """Returns a key's counts, or else the totals, for each `step` as `points`."""
        return self._of(metric, "series", {"key": key, **parameters}, timeout)

    def trending(self, metric: str, *, timeout: float = TIMEOUT, **parameters: Parameter) -> R:
        """Returns the fastest-growing keys as `items`."""
        return self._of(metric, "trending", parameters, timeout)

    def anomalies(
        self,
        metric: str,
        key: str | None = None,
        *,
        timeout: float = TIMEOUT,
        **parameters: Parameter,
    ) -> R:
        """Returns the unusual hours or days of a key, or else of the total, as `items`."""
        return self._of(metric, "anomalies", {"key": key, **parameters}, timeout)

    def cohorts(self, metric: str, *, timeout: float = TIMEOUT, **parameters: Parameter) -> R:
        """Returns users by their first and later active steps as `cohorts`."""
        return self._of(metric, "cohorts", parameters, timeout)

    def funnel(
        self, steps: Sequence[str], *, timeout: float = TIMEOUT, **parameters: Parameter
    ) -> R:
        """Returns the users who reached each of the metrics as `steps`."""
        return self.query(steps=steps, timeout=timeout, **parameters)

    def create_namespace(
        self,
        name: str,
        metrics: Sequence[str | Mapping[str, object]],
        *,
        timeout: float = TIMEOUT,
        **settings: Parameter,
    ) -> D:
        """Creates a namespace, unless it exists with this definition. Returns the definition."""
        body = {"name": name, "metrics": metrics, **settings}
        return cast("D", self._post("/v1/namespaces", body, timeout))

    def update_namespace(self, name: str, *, timeout: float = TIMEOUT, **settings: Parameter) -> D:
        """Changes a namespace's settings, or declares more `attributes`. Returns the definition."""
        body = encode_document(_normalized(settings)).encode()
        path = "/v1/namespaces/" + quote(name, safe="")
        return cast("D", self._call("PATCH", path, body, timeout))

    def create_metric(self, name: str, *, timeout: float = TIMEOUT, **settings: Parameter) -> D:
        """Creates a metric in the client's namespace. Returns the namespace's definition."""
        body = {"name": name, **settings}
        return cast("D", self._post(f"{self._path}/metrics", body, timeout))

    @abstractmethod
    def _call(self, method: str, path: str, body: bytes | None, timeout: float) -> Any:
        """Sends a request, and returns its JSON document as `R` or `D`."""

    @abstractmethod
    def _return(self, result: Result) -> Any:
        """Returns a result that needs no request, as `R`."""

    def _post(self, path: str, body: Mapping[str, object], timeout: float) -> Any:
        return self._call("POST", path, encode_document(body).encode(), timeout)

    def _of(self, metric: str, route: str, parameters: dict[str, Parameter], timeout: float) -> R:
        given = _normalized(parameters)
        grouped = given.get("by") or given.get("step")
        if given.get("key") == [] and route in ("top-k", "ranking") and not grouped:
            return cast("R", self._return({"items": [], "next_page_token": None}))
        if len(_encode(given)) > _MAX_QUERY_IN_URI:
            return self.query(metric=metric, timeout=timeout, **_general(route, given))
        target = f"{self._path}/metrics/{quote(metric, safe='')}/{route}?{_encode(given)}"
        return cast("R", self._call("GET", target, None, timeout))


def _normalized(parameters: dict[str, Parameter]) -> dict[str, Parameter]:
    """Spells `except`, converts collections to lists, and drops absent parameters."""
    return {
        "except" if name == "except_" else name: (
            [str(_scalar(name, each)) for each in value]
            if isinstance(value, Iterable) and not isinstance(value, (str, bytes, Mapping))
            else _scalar(name, value)
        )
        for name, value in parameters.items()
        if value is not None
    }


def _scalar(name: str, value: object) -> Parameter:
    """Rejects a value whose text would select something else."""
    if isinstance(value, Enum):
        return _scalar(name, value.value)
    if isinstance(value, (str, int, float, Decimal)):
        return value
    if isinstance(value, (date, UUID)):
        return value.isoformat() if isinstance(value, date) else str(value)
    expected = "a str, a number, a datetime, or a collection of those"
    raise TypeError(f"{name}: {type(value).__name__} (expected: {expected})")


def _general(route: str, parameters: dict[str, Parameter]) -> dict[str, Parameter]:
    """The general query that equals a route, which has defaults of its own."""
    others = dict(parameters)
    key = others.pop("key", None)
    by = _text(others.get("by", "weekday")).split(",")
    has_time = others.keys() & {"window", "last", "start"} or others.get("step") in _LONG_STEPS
    defaults: dict[str, dict[str, Parameter]] = {
        "top-k": {"by": "key", "k": 1_000 if key else None, "key": key},
        "ranking": {"page_size": 100, "key": key},
        "counts": {"rank_of" if "compare" in others and "by" not in others else "key": key},
        "ranks": {"rank_of": key},
        "series": {"step": "auto", "last": None if has_time else "1d", "key": key},
        "total": {"k": None if {"weekday", "hour_of_day"}.issuperset(by) else 1_000},
        "trending": {"trending": True},
        "anomalies": {"anomalies": True, "key": key},
        "cohorts": {"cohorts": True, "step": "month"},
    }
    return defaults[route] | others


def _encode(parameters: dict[str, Parameter]) -> str:
    pairs: list[tuple[str, str]] = []
    for name, value in parameters.items():
        # The server rejects the empty value of an empty list of `key`.
        if name in _REPEATED and isinstance(value, list) and (value or name != "key"):
            pairs += [(name, each) for each in value]
        else:
            pairs.append((name, _text(value)))
    return urlencode(pairs, quote_via=quote)


def _text(value: Parameter) -> str:
    if isinstance(value, str):
        return value
    return ",".join(value) if isinstance(value, list) else encode_document(value)
