#!/usr/bin/env python3
"""Compares 50 concurrent quota checks with redis-py and a Lua script, in asyncio and in threads.

Usage: quotas.py HOST:PORT REDIS_HOST:PORT [SECONDS]
It writes to the metric clicks. Each rate follows a warm-up of a quarter of the time.
"""

import asyncio
import random
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from time import monotonic

import redis.asyncio

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "integrations/python/src"))

from tallyring import Client  # noqa: E402

CALLERS = 50
MAXIMUM = 1_000_000_000
SCRIPT = Path(__file__).with_name("quota.lua").read_text()


def keys(end):
    while monotonic() < end:
        yield f"key-{random.randrange(20_000)}"


async def tasks(check, end):
    async def caller():
        return sum([bool(await check(key)) for key in keys(end)])

    return sum(await asyncio.gather(*(caller() for _ in range(CALLERS))))


async def threads(check, end):
    def caller(_):
        return sum(bool(check(key)) for key in keys(end))

    with ThreadPoolExecutor(CALLERS) as pool:
        return sum(pool.map(caller, range(CALLERS)))


async def compare(run, client, store, seconds):
    async def rate(check):
        await run(check, monotonic() + seconds / 4)
        start = monotonic()
        return await run(check, start + seconds) / (monotonic() - start)

    script = store.register_script(SCRIPT)
    ours = await rate(lambda key: client.try_acquire("clicks", key, MAXIMUM, per="hour"))
    theirs = await rate(lambda key: script([key], [MAXIMUM]))
    rates = f"{ours:,.0f} / {theirs:,.0f} per second"
    print(f"{run.__name__}: tallyring / redis: {ours / theirs:.2f} ({rates})")


async def main(server, redis_server, seconds="20"):
    url = f"redis://{redis_server}"
    with Client(server) as client:
        async with redis.asyncio.from_url(url) as store:
            await compare(tasks, client.aio, store, float(seconds))
        await compare(threads, client, redis.from_url(url), float(seconds))


if __name__ == "__main__":
    if len(sys.argv) not in (3, 4):
        sys.exit(__doc__)
    asyncio.run(main(*sys.argv[1:]))
