"""Detects the uWSGI processes in which background threads do not work."""

from __future__ import annotations

import os
import sys
from typing import Any

# Limits how long an increment delays the application's start during an outage.
MASTER_DEADLINE = 5.0


def is_master() -> bool:
    """Whether uWSGI will fork this process, so that no thread may outlive a call.

    It forks without Python's hooks. If a thread holds or awaits the GIL then, the worker hangs.
    """
    uwsgi: Any = sys.modules.get("uwsgi")
    # Mules and spoolers also have the id 0. The master's pid is 0 without `--master`.
    return (
        hasattr(uwsgi, "worker_id")
        and uwsgi.worker_id() == 0
        and uwsgi.masterpid() in (0, os.getpid())
    )


def suspends_threads() -> bool:
    """Whether uWSGI holds the GIL between requests."""
    return not getattr(sys.modules.get("uwsgi"), "has_threads", True)
