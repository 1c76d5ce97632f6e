"""Distinguishes a stalled server from a slow request."""

from __future__ import annotations

import contextlib
import socket
import threading
import time
from collections.abc import Callable, Iterator

from ._callbacks import log_bug
from ._clock import monotonic

_PROBE_AFTER = 0.5


class StallDetector:
    """Interrupts the requests to one server. Its thread runs only while requests are in flight."""

    def __init__(self, should_leave: Callable[[], bool]) -> None:
        self._should_leave = should_leave
        self._lock = threading.Lock()
        self._started: dict[socket.socket, float] = {}
        self._running = False

    @contextlib.contextmanager
    def monitor(self, sock: socket.socket) -> Iterator[None]:
        with self._lock:
            self._started[sock] = monotonic()
            if not self._running:
                with contextlib.suppress(RuntimeError):  # The interpreter is exiting.
                    threading.Thread(target=self._run, name="tallyring-probe", daemon=True).start()
                    self._running = True
        try:
            yield
        finally:
            with self._lock:
                del self._started[sock]

    def _has_left(self) -> bool:
        try:
            return self._should_leave()
        except Exception:
            log_bug("a probe of the Tallyring client failed; please report this bug")
            return False

    def _run(self) -> None:
        while True:
            time.sleep(_PROBE_AFTER / 2)  # Looked up late, because gevent replaces it.
            with self._lock:
                if not self._started:
                    self._running = False
                    return
                waited = monotonic() - min(self._started.values())
            if waited >= _PROBE_AFTER and self._has_left():
                with self._lock:
                    for sock in self._started:
                        # SSLSocket.shutdown would turn TLS off while another thread writes.
                        with contextlib.suppress(OSError):
                            socket.socket.shutdown(sock, socket.SHUT_RDWR)
