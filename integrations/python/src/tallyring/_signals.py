"""Flushes before a signal that has no handler ends the process."""

from __future__ import annotations

import contextlib
import os
import signal
import sys
import threading
from typing import Any

from ._recorder import close_all

# SIGINT raises KeyboardInterrupt, after which the interpreter exits normally.
_SIGNALS = [getattr(signal, name) for name in ("SIGTERM", "SIGHUP") if hasattr(signal, name)]

_forking = threading.local()


def handle_termination() -> None:
    """Handles the signals that would kill the process. Only the main thread can do that."""
    if "uwsgi" in sys.modules:  # It installs its handlers in C, some of them only later.
        return
    for number in _SIGNALS:
        if signal.getsignal(number) == signal.SIG_DFL and not _has_native_handler(number):
            with contextlib.suppress(ValueError):
                signal.signal(number, _terminate)


def _has_native_handler(number: int) -> bool:
    """The module `signal` does not see a handler that C code installs, as `faulthandler` does."""
    try:
        import ctypes

        return bool(ctypes.pythonapi.PyOS_getsig(number))
    except (ImportError, AttributeError):
        return False


def _terminate(number: int, _frame: object) -> None:
    # A later handler may call the one that it replaced, and then decides how the process ends.
    # Process 1 of a container ignores a signal that has no handler.
    if signal.getsignal(number) is not _terminate or os.getpid() == 1:
        return
    signal.signal(number, signal.SIG_DFL)  # A second signal does not wait for the flush.
    gevent: Any = sys.modules.get("gevent")
    if gevent and gevent.getcurrent() is gevent.get_hub():  # Its event loop must not block.
        gevent.spawn(_close_and_kill, number)
    else:
        _close_and_kill(number)


def _close_and_kill(number: int) -> None:
    try:
        close_all()
    finally:
        os.kill(os.getpid(), number)


def _block() -> None:
    """Defers signals during a fork, because a child discards those that arrive before it runs."""
    _forking.mask = signal.pthread_sigmask(signal.SIG_BLOCK, _SIGNALS)


def _unblock() -> None:
    # uWSGI runs only the child's hooks.
    if (mask := vars(_forking).pop("mask", None)) is not None:
        signal.pthread_sigmask(signal.SIG_SETMASK, mask)


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_block, after_in_parent=_unblock, after_in_child=_unblock)

# Most programs import on the main thread, even if they create their client on another one.
handle_termination()
