"""Results that equal queries share."""

from __future__ import annotations

import re
import threading
from collections.abc import Callable
from typing import Any, NamedTuple

from ._clock import monotonic

_MAX_RESULTS = 256
# The longest that a slow request delays the queries that could share its result.
_MAX_WAIT = 0.02
# After this time, a result no longer shows that its query is frequent.
_UNUSED = 1.0
_MAX_AGE = re.compile(r"\bmax-age-ms=(\d{1,3})\b")

Document = dict[str, Any]
# Sends a query, and returns its document, the bytes of that, and its `cache-control`.
Request = Callable[[], tuple[Document, bytes, str]]


class _Shared(NamedTuple):
    content: bytes
    valid_until: float
    fetching: threading.Lock
    replaced: threading.Event


class SharedResults:
    """Shares a response for as long as its server has said that it cannot change.

    A query gets it only if that time includes its own start. When it has expired, one query fetches
    the next for all. Thread-safe: each operation on the dict is atomic.
    """

    def __init__(self, parse: Callable[[bytes], Document]) -> None:
        self._parse = parse
        self._results: dict[object, _Shared] = {}

    def get(self, query: object, request: Request, timeout: float) -> Document:
        """Returns a document that the caller may change."""
        started = monotonic()
        while last := self._results.get(query):
            if started <= last.valid_until:
                return self._parse(last.content)
            if last.fetching.acquire(blocking=False):
                try:
                    return self._fetch(query, request)
                finally:
                    if self._results.get(query) is last:
                        self._results.pop(query, None)
                    last.replaced.set()
            # A query waits at most twice, and must still have time for a request of its own.
            if not last.replaced.wait(min(_MAX_WAIT, timeout / 4)):
                break
        return self._fetch(query, request)

    def _fetch(self, query: object, request: Request) -> Document:
        sent = monotonic()
        document, content, cache_control = request()
        if max_age := _MAX_AGE.search(cache_control):
            for other, old in self._results.copy().items():
                if sent - old.valid_until > _UNUSED:
                    self._results.pop(other, None)
            if len(self._results) < _MAX_RESULTS:
                valid_until = sent + int(max_age[1]) / 1_000
                shared = _Shared(content, valid_until, threading.Lock(), threading.Event())
                self._results[query] = shared
        return document
