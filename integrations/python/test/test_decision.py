"""Tests returned counts, quotas, values and amounts against a fake server."""

import asyncio
from datetime import datetime, timezone
from decimal import Decimal

from fake_server import LOSE_RESPONSE, TIMEOUT, ClientTestCase
from tallyring import QuotaResult, TallyringError

QUOTAS = [{"count": 10, "remaining": 0, "reset": "2026-12-01T00:00:00Z"}]
RESET = datetime(2026, 12, 1, tzinfo=timezone.utc)


def rejected(reason, **fields):
    return 200, {"rows": [{"index": 0, "outcome": "rejected", "reason": reason}], **fields}


class DecisionTest(ClientTestCase):
    def test_a_retry_has_the_same_request_id(self):
        self.server.script += LOSE_RESPONSE, (200, {"counts": [7]})
        self.assertEqual(self.client().record_and_count("m", "a", 2, event_id="e"), 7)
        first, retry = (request.body for request in self.server.requests)
        self.assertEqual(first, retry)
        self.assertEqual(set(first), {"request_id", "metric", "key", "delta", "event_id"})

    def identities(self):
        return [(r.body["request_id"], int(r.parameters["sequence"])) for r in self.server.requests]

    def test_successive_calls_number_one_request_id(self):
        self.server.script += LOSE_RESPONSE, (200, {"counts": [1]}), (404, {})
        self.server.default = 200, {"quotas": QUOTAS}
        client = self.client()
        client.record_and_count("m", "a")
        self.assertRaises(TallyringError, client.record_and_count, "m", "a")
        client.try_acquire("m", "a", 10, per="day", timeout=20)
        asyncio.run(client.aio.try_acquire("m", "a", 10, per="day", timeout=20))
        uuid = self.identities()[0][0]
        self.assertEqual(self.identities(), [(uuid, sequence) for sequence in (0, 0, 1, 2, 3)])

    def test_concurrent_calls_have_their_own_request_ids(self):
        self.server.default = 200, {"counts": [1]}
        client = self.client().aio

        async def rounds():
            for _ in range(2):
                await asyncio.gather(*(client.record_and_count("m", "a") for _ in range(3)))

        asyncio.run(rounds())
        uuids = {uuid for uuid, _ in self.identities()}
        self.assertCountEqual(self.identities(), [(uuid, n) for uuid in uuids for n in (0, 1)])

    def test_values_wait_for_the_retry_of_an_earlier_value(self):
        self.server.script += LOSE_RESPONSE, None, None, (200, {"counts": [3]})
        client = self.client()
        client.record("level", "tank", value=1)
        self.await_request()
        client.record("level", "tank", value=2)
        self.assertEqual(client.record_and_count("level", "tank", value=3), 3)
        *batches, last = (request.body for request in self.server.requests)
        self.assertEqual([int(batch[0]["value"]) for batch in (*batches, [last])], [1, 1, 2, 3])

    def test_amounts_of_sums_do_not_wait_for_each_other(self):
        sums = 200, {"applied": 1, "duplicate": 0}, ("tallyring-gauges", "input=false")
        self.server.script.append(sums)
        client = self.client()
        client.record_async(None, "a", amounts={"input": 1}).result(TIMEOUT)
        self.await_request()
        self.server.resumed.clear()
        for key in "bc":
            client.record(None, key, amounts={"input": 1})
            self.await_request()
        self.assertEqual(self.server.keys(), ["a", "b", "c"])

    def test_a_rejected_count_raises(self):
        self.server.default = rejected("BELOW_MINIMUM", counts=[None])
        with self.assertRaises(TallyringError) as raised:
            asyncio.run(self.client().aio.record_and_count("m", "a", -1))
        self.assertEqual(raised.exception.reason, "BELOW_MINIMUM")

    def test_a_full_quota_is_a_result_and_no_failure(self):
        self.server.script += (200, {"quotas": QUOTAS}), rejected("ABOVE_MAXIMUM", quotas=QUOTAS)
        client = self.client()
        self.assertTrue(client.try_acquire("m", "a", 10, per="month", timeout=20))
        call = client.aio.try_acquire("m", "a", 10, last="60s", timeout=20, fail_open=True)
        self.assertEqual(asyncio.run(call), QuotaResult(False, 10, 0, RESET))
        self.assertLessEqual(
            {("maximum", 10), ("last", "60s")}, self.server.requests[1].body.items()
        )

    def test_fails_open_or_closed_without_a_decision(self):
        client = self.client(self.closed_port())
        for fail_open in True, False:
            result = client.try_acquire("m", "a", 1, per="day", timeout=0.05, fail_open=fail_open)
            self.assertEqual((bool(result), result.failure.reason), (fail_open, "DEADLINE"))

    def test_values_and_amounts_have_no_delta(self):
        client = self.client()
        client.record("best", "a", value=0)
        client.record(None, "a", amounts={"units": 2, "revenue": Decimal("3.50")})
        self.flush(client)
        self.assertEqual(
            [event for request in self.server.requests for event in request.body],
            [
                {"metric": "best", "key": "a", "value": 0},
                {"key": "a", "amounts": {"units": 2, "revenue": "3.50"}},
            ],
        )
