"""Detects the jobs of RQ, whose processes end with `os._exit`, and so without a flush."""

from __future__ import annotations

import sys

# A job waits for this many increments. One that records more would be slowed down too much.
AWAITED_INCREMENTS = 100


def is_job() -> bool:
    current_job = getattr(sys.modules.get("rq"), "get_current_job", None)
    return current_job is not None and current_job() is not None
