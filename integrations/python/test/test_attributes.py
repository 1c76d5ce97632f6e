"""Tests updates of attributes against a fake server."""

import asyncio
from decimal import Decimal

from fake_server import LOSE_RESPONSE, ClientTestCase
from tallyring import TallyringError

UPDATE = {"key": "a", "attributes": {"name": "A"}}


def applied(count):
    return 200, {"applied": count, "stale": 0}


class AttributesTest(ClientTestCase):
    def test_splits_updates_and_numbers_their_outcomes_across_requests(self):
        rows = [{"index": 0, "outcome": "stale"}, {"index": 2, "outcome": "rejected"}]
        last = {"applied": 1, "stale": 1, "rejected": 1, "rows": rows}
        self.server.script.extend([applied(10_000), (200, last)])
        updates = ({**UPDATE, "key": str(i)} for i in range(10_003))
        result = self.client().set_attributes(updates, partial=True)
        rows = [{"index": 10_000, "outcome": "stale"}, {"index": 10_002, "outcome": "rejected"}]
        self.assertEqual(result, {"applied": 10_001, "stale": 1, "rejected": 1, "rows": rows})
        keys = [update["key"] for request in self.server.requests for update in request.body]
        self.assertEqual(keys, [str(i) for i in range(10_003)])
        self.assertEqual(
            [each.parameters for each in self.server.requests], [{"partial": "true"}] * 2
        )

    def test_a_request_stays_below_one_mebibyte(self):
        self.server.default = applied(1)
        self.client().set_attributes([{"key": "a", "attributes": {"name": "é" * 500}}] * 1_100)
        self.assertEqual(sum(len(each.body) for each in self.server.requests), 1_100)
        for request in self.server.requests:
            self.assertLess(int(request.headers["Content-Length"]), 1 << 20)

    def test_retries_a_lost_response_and_keeps_null(self):
        self.server.script.extend([LOSE_RESPONSE, applied(1)])
        values = {"seller": None, "price": Decimal("1.50"), "tags": {"b", "a"}, "new": True}
        call = self.client().aio.set_attributes({"key": "a", "attributes": values, "version": 2})
        self.assertEqual(asyncio.run(call)["applied"], 1)
        sent = {"seller": None, "price": "1.50", "tags": ["a", "b"], "new": True}
        body = [{"key": "a", "attributes": sent, "version": 2}]
        self.assertEqual([each.body for each in self.server.requests], [body, body])

    def test_a_rejection_ends_the_call_without_a_retry(self):
        full = {"reason": "NAMESPACE_FULL", "message": "updates[3]: full", "applied": 0, "stale": 0}
        self.server.script.extend([applied(10_000), (429, full)])
        with self.assertRaisesRegex(TallyringError, "^NAMESPACE_FULL: .* first 10000 updates"):
            self.client().set_attributes([UPDATE] * 20_001)
        self.assertEqual(len(self.server.requests), 2)

    def test_a_timeout_is_in_doubt(self):
        self.server.default = LOSE_RESPONSE
        with self.assertRaisesRegex(TallyringError, r"^DEADLINE \(in doubt\)"):
            self.client().set_attributes(UPDATE, timeout=0.01)

    def test_nothing_needs_no_request(self):
        client = self.client()
        self.assertEqual(client.set_attributes([])["applied"], 0)
        self.assertEqual(client.counts("m", []), {"items": []})
        self.assertEqual(self.server.requests, [])
