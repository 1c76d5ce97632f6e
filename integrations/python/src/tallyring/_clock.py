"""A monotonic clock that tools such as freezegun do not stop.

They replace `time.monotonic` in every module, so no batch would become due.
"""

from __future__ import annotations

import sys
import time
from functools import partial

if sys.platform == "win32":
    monotonic = partial(time.monotonic)
else:
    monotonic = partial(time.clock_gettime, time.CLOCK_MONOTONIC)
