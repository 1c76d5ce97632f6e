#!/usr/bin/env python3
"""Fails if the last `.ci/run lint` logged a compiler warning that is not in the baseline.

The baseline counts warnings by file and check, so moving a line does not change it.
"""

import argparse
import re
import sys
from collections import defaultdict
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
LOG = ROOT / "target/lint.log"
BASELINE = ROOT / ".ci/lint-baseline.txt"
WARNING = re.compile(r"^\[WARNING\] (/.+?\.java):(?:\[[\d,]+\])? (?:\[([\w-]+)\])?.*", re.MULTILINE)


def logged_warnings() -> dict[str, list[str]]:
    log = LOG.read_text("utf-8", "replace") if LOG.exists() else ""
    if "BUILD SUCCESS" not in log:
        sys.exit(f"ci: {LOG} has no successful build; run .ci/run lint")
    warnings = defaultdict(list)
    for warning in WARNING.finditer(log):
        file = Path(warning[1]).resolve().relative_to(ROOT)
        # Generated sources are in target.
        if "target" not in file.parts:
            warnings[f"{file} {warning[2] or 'javac'}"].append(warning[0])
    return warnings


def check(warnings: dict[str, list[str]]) -> None:
    rows = (line.rsplit(" ", 1) for line in BASELINE.read_text("utf-8").splitlines())
    allowed = {key: int(count) for key, count in rows}
    if allowed and not warnings:
        sys.exit(f"ci: {LOG} has no warning at all; check that Error Prone ran")
    exceeded = sorted(key for key in warnings if len(warnings[key]) > allowed.get(key, 0))
    for key in exceeded:
        print(
            f"ci: {key}: {len(warnings[key])} (expected: at most {allowed.get(key, 0)})",
            *warnings[key],
            sep="\n",
        )
    if exceeded:
        sys.exit(
            "ci: fix or suppress the new warnings; after moving code, run .ci/lint.py --update"
        )
    if any(len(warnings.get(key, [])) < count for key, count in allowed.items()):
        print("ci: some warnings of the baseline are gone; run .ci/lint.py --update")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "--update", action="store_true", help="replace the baseline with the logged warnings"
    )
    if parser.parse_args().update:
        BASELINE.write_text(
            "".join(f"{key} {len(lines)}\n" for key, lines in sorted(logged_warnings().items())),
            "utf-8",
        )
    else:
        check(logged_warnings())
