"""Tests returned counts, quotas, values and amounts against a fake server."""

import asyncio
import threading
from datetime import date, datetime, timezone
from decimal import Decimal
from unittest import mock

from fake_server import LOSE_RESPONSE, STAY_SILENT, TIMEOUT, ClientTestCase
from tallyring import Client, Limit, QuotaResult, TallyringError

QUOTAS = [{"count": 10, "remaining": 0, "reset": "2026-12-01T00:00:00Z"}]
RESET = datetime(2026, 12, 1, tzinfo=timezone.utc)


def applied(events=1, status=200, **fields):
    return status, {"applied": events, "duplicate": 0, **fields}


def rejected(reason, **fields):
    return applied(0, rows=[{"index": 0, "outcome": "rejected", "reason": reason}], **fields)


class DecisionTest(ClientTestCase):
    def test_a_retry_has_the_same_request_id(self):
        self.server.script += LOSE_RESPONSE, applied(counts=[7])
        self.assertEqual(self.client().record_and_count("m", "a", 2, event_id="e"), 7)
        first, retry = ((request.identity, request.body) for request in self.server.requests)
        self.assertEqual(first, retry)
        self.assertEqual(first[1], [{"metric": "m", "key": "a", "delta": 2, "event_id": "e"}])

    def test_a_quota_fails_open_in_an_outage_but_not_in_a_flood(self):
        overloaded = {"reason": "OVERLOADED"}
        for document, allowed in (overloaded, True), (overloaded | {"limit": "load"}, False):
            self.server.script += (429, document), applied(0, 507, reason="DISK_FULL")
            quota = self.client().try_acquire("m", "a", 1, per="day", timeout=20, fail_open=True)
            self.assertEqual((quota.allowed, quota.failure.reason), (allowed, "DISK_FULL"))

    def identities(self):
        return [request.identity for request in self.server.requests]

    def test_successive_calls_number_one_request_id(self):
        self.server.script += LOSE_RESPONSE, applied(counts=[1]), (404, {})
        self.server.default = applied(quotas=QUOTAS)
        client = self.client()
        client.record_and_count("m", "a")
        self.assertRaises(TallyringError, client.record_and_count, "m", "a")
        client.try_acquire("m", "a", 10, per="day", timeout=20)
        asyncio.run(client.aio.try_acquire("m", "a", 10, per="day", timeout=20))
        uuid = self.identities()[0][0]
        self.assertEqual(self.identities(), [(uuid, sequence) for sequence in (0, 0, 1, 2, 3)])

    @mock.patch("tallyring._batch.MAX_SPAN", TIMEOUT)
    def test_concurrent_calls_share_a_request_unless_their_callers_gave_up(self):
        rows = [
            {"index": 1, "outcome": "rejected", "reason": "ABOVE_MAXIMUM"},
            {"index": 2, "outcome": "in_doubt"},
        ]
        self.server.script += (
            applied(1, 504, rows=rows, counts=[7], quotas=[None, *QUOTAS]),
            STAY_SILENT,
        )
        client = self.client()

        async def calls():
            await asyncio.get_running_loop().shutdown_default_executor()
            with client._runtime.decider._lock:  # Holds the senders back.
                cancelled = asyncio.create_task(client.aio.record_and_count("m", "cancelled"))
                count = asyncio.create_task(client.aio.record_and_count("m", "a"))
                quota = asyncio.create_task(
                    client.aio.try_acquire("m", "b", 10, per="day", timeout=20)
                )
                late = asyncio.create_task(client.aio.record_and_count("m", "c"))
                asyncio.get_running_loop().call_soon(cancelled.cancel)
                await asyncio.wait([cancelled])
                with self.assertRaisesRegex(TallyringError, "^DEADLINE: "):
                    client.record_and_count("m", "expired", timeout=0)
            self.assertEqual((await count, (await quota).allowed), (7, False))
            client.close(0)
            with self.assertRaisesRegex(TallyringError, "CLIENT_CLOSED .in doubt"):
                await late

        asyncio.run(calls())
        self.assertEqual([event["key"] for event in self.server.requests[0].body], ["a", "b", "c"])
        self.assertIn("tallyring-timeout-ms", self.server.requests[0].headers)

    def test_values_wait_for_the_retry_of_an_earlier_value(self):
        self.server.script += LOSE_RESPONSE, None, None, applied(counts=[3])
        client = self.client()
        client.record("level", "tank", value=1)
        self.await_request()
        client.record("level", "tank", value=2)
        self.assertEqual(client.record_and_count("level", "tank", value=3), 3)
        batches = (request.body for request in self.server.requests)
        self.assertEqual([int(batch[0]["value"]) for batch in batches], [1, 1, 2, 3])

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

    def test_several_amounts_have_no_count_and_are_not_sent(self):
        with self.assertRaises(TallyringError) as raised:
            self.client().record_and_count(None, "a", amounts={"m": 1, "n": 2})
        self.assertEqual((raised.exception.reason, self.server.keys()), ("BAD_PARAMETER", []))

    def test_the_header_fits_a_structured_field_integer(self):
        headers = QuotaResult(True, 1, 10**15).headers
        self.assertEqual(headers, {"RateLimit": '"default";r=999999999999999'})

    @mock.patch("time.time", lambda: RESET.timestamp() - 29.5)
    def test_a_full_quota_is_a_result_with_headers_and_no_failure(self):
        self.server.script.append(applied(quotas=QUOTAS))
        for fields in {"retry_after_ms": 1001}, {"retry_after_ms": None}:
            self.server.script.append(rejected("ABOVE_MAXIMUM", quotas=[QUOTAS[0] | fields]))
        client = self.client().aio
        for allowed, delay, headers in [
            (True, None, {"RateLimit": '"default";r=0;t=30'}),
            (False, 1.001, {"RateLimit": '"default";r=0;t=2', "Retry-After": "2"}),
            (False, None, {"RateLimit": '"default";r=0;t=30'}),
        ]:
            call = client.try_acquire("m", "a", 10, last="60s", timeout=20, fail_open=True)
            result = asyncio.run(call)
            self.assertEqual(result, QuotaResult(allowed, 10, 0, RESET))
            self.assertEqual(result.retry_after, delay)
            self.assertEqual(result.headers, headers)
        self.assertLessEqual(
            {("maximum", 10), ("last", "60s")}, self.server.requests[1].body[0].items()
        )

    def test_limits_are_sent_as_a_list_and_none_are_rejected(self):
        self.server.default = applied(quotas=QUOTAS)
        client = self.client()
        limits = [Limit(10, last="1s"), Limit(Decimal("99.5"), per="month")]
        client.try_acquire("m", "a", limits=limits, timeout=20)
        client.try_acquire("m", "a", Decimal("99.5"), per="month", timeout=20)
        for quota in {"limits": []}, {"limits": limits, "maximum": 0}:
            with self.assertRaisesRegex(TallyringError, "BAD_QUOTA"):
                client.try_acquire("m", "a", **quota)
        [several], [one] = (request.body for request in self.server.requests)
        self.assertEqual(
            [each["maximum"] for each in (*several["limits"], one)], [10, "99.5", "99.5"]
        )

    def test_fails_open_or_closed_without_a_decision(self):
        client = self.client(self.closed_port())
        with self.assertLogs("tallyring") as logs:
            results = {
                each: client.try_acquire("m", "a", 1, per="day", timeout=0.05, fail_open=each)
                for each in (True, False)
            }
        self.assertEqual(len(logs.output), 1)
        for fail_open, result in results.items():
            self.assertEqual((bool(result), result.failure.reason), (fail_open, "DEADLINE"))
            self.assertEqual((result.failure.in_doubt, result.headers), (False, {}))
        self.assertEqual((client.failed_open, client.failed_closed), (1, 1))

    def test_calls_fail_at_once_until_a_probe_gets_a_response(self):
        self.server.default = (503, {})
        client = self.client()
        with self.assertLogs("tallyring") as logs:
            for _ in range(3):
                client.try_acquire("m", "a", 1, per="day", timeout=0.05)
            skipped = client.try_acquire("m", "b", 1, per="day", timeout=1000, fail_open=True)
        self.assertEqual((bool(skipped), skipped.failure.in_doubt), (True, False))
        self.assertEqual(len(logs.output), 1)
        [probe] = [each for each in threading.enumerate() if each.name == "tallyring-probe"]
        self.server.default = applied(quotas=QUOTAS)
        probe.join(TIMEOUT)
        self.assertEqual(self.server.requests[-1].body[0]["delta"], 0)
        self.assertIsNone(client.try_acquire("m", "c", 1, per="day", timeout=TIMEOUT).failure)

    def test_dates_are_sent_as_iso_strings(self):
        self.server.default = applied(quotas=QUOTAS)
        billing = Limit(5, start=date(2026, 12, 17), end="2027-01-17")
        self.client().try_acquire("m", "a", limits=[billing, Limit(1, "day")], timeout=TIMEOUT)
        dated, daily = self.server.requests[0].body[0]["limits"]
        self.assertEqual((dated["start"], dated["end"]), ("2026-12-17", "2027-01-17"))
        self.assertIsNone(daily["start"])

    def test_a_full_server_and_a_closed_client_fail_open_but_a_proxy_error_raises(self):
        self.server.script += (
            (403, ""),
            (404, ""),
            rejected("TOO_MANY_KEYS"),
            rejected("NAMESPACE_FULL"),
        )
        client = self.client()

        def acquire():
            return client.try_acquire("m", "a", 1, per="day", timeout=20, fail_open=True)

        for status in "403", "404":
            self.assertRaisesRegex(TallyringError, status, acquire)
        with self.assertLogs("tallyring") as logs:
            self.assertTrue(acquire() and acquire())
            client.close()
            self.assertTrue(all(acquire() for _ in range(20)))
        self.assertEqual((client.failed_open, len(logs.output), self.failures), (22, 10, []))
        self.assertIn("failed open: TOO_MANY_KEYS", logs.output[0])
        with self.assertLogs("tallyring") as logs:
            client.close()
        self.assertIn("12 more", logs.output[0])

    def test_a_dropped_client_stops_the_threads_of_its_decisions(self):
        self.server.default = applied(counts=[1])
        before = set(threading.enumerate())
        Client(self.server.address).record_and_count("m", "a")
        for thread in set(threading.enumerate()) - before:
            thread.join(TIMEOUT)
            self.assertFalse(thread.is_alive())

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
