#!/usr/bin/env python3
"""Fails if a test is in no tier, or was skipped. Run it after all tiers."""

import re
import sys
from collections.abc import Iterator
from pathlib import Path
from xml.etree import ElementTree

ROOT = Path(__file__).resolve().parent.parent
TIERS = ("default", "extended", "integrations", "browser", "chaos", "clusters")
TEST = re.compile(r"^ *@(\w*Test|TestFactory|Property|Example)\b", re.MULTILINE)
TAG = re.compile(r"^ *@Tag\((.*)\)", re.MULTILINE)
# A subclass runs the tests of an abstract class.
EXEMPT = re.compile(r"^(@Tag\(Tier\.SOAK\)|(public )?(abstract class|interface) )", re.MULTILINE)
# The only accepted reason to skip: these files are not in the repository.
OPTIONAL_DATA = "optional test data is absent"


def in_modules(pattern: str) -> list[Path]:
    return sorted([*ROOT.glob(f"*/{pattern}"), *ROOT.glob(f"*/*/{pattern}")])


def cases(tier: str) -> Iterator[tuple[str, ElementTree.Element]]:
    for report in in_modules(f"target/test-reports/{tier}/TEST-*.xml"):
        suite = ElementTree.parse(report).getroot()
        for test in suite.iter("testcase"):
            # ArchUnit omits the package from a test's own class name.
            yield suite.attrib["name"].split("$")[0], test


def problems() -> Iterator[str]:
    ran = set()
    for tier in TIERS:
        tests = list(cases(tier))
        print(f"ci: {len(tests)} tests in the tier {tier}")
        for name, test in tests:
            ran.add(name)
            for skip in test.iter("skipped"):
                reason = (skip.get("message") or skip.text or "").strip().split("\n")[0]
                if OPTIONAL_DATA not in reason:
                    yield f"{name}.{test.get('name')} was skipped: {reason}"

    for directory in in_modules("src/test/java"):
        for file in sorted(directory.rglob("*.java")):
            source = file.read_text("utf-8")
            name = ".".join(file.relative_to(directory).with_suffix("").parts)
            for tag in TAG.findall(source):
                if tag != "Tier.EXTENDED" and not (tag.startswith("Tier.") and name.endswith("IT")):
                    yield f"{name} has the tag {tag} (expected: EXTENDED, or any Tier in an *IT)"
            has_tests = name.endswith(("Test", "IT")) or TEST.search(source)
            if has_tests and name not in ran and not EXEMPT.search(source):
                yield f"{name} ran in no tier; name it *Test or *IT, and run all tiers"


if __name__ == "__main__":
    sys.exit("\n".join(f"ci: {problem}" for problem in problems()) or 0)
