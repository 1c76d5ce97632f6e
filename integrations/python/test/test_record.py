"""Tests writes against a fake server."""

import asyncio
import socket
import threading
from concurrent.futures import Future, ThreadPoolExecutor
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from unittest import mock
from uuid import UUID

from fake_server import LOSE_RESPONSE, TIMEOUT, TOTAL, ClientTestCase, outcomes
from tallyring import TallyringError


class RecordTest(ClientTestCase):
    def test_sends_every_field_without_rounding(self):
        client = self.client(namespace="shop", token="secret")
        time = datetime(2024, 5, 2, 12, tzinfo=timezone(timedelta(hours=2)))
        delta = Decimal("92233720368547758.07")
        client.record("sales", 'é"', delta, time, UUID(int=1), "ada", {"country": "DE"})
        self.flush(client)
        (request,) = self.server.requests
        self.assertEqual(request.path, "/v1/namespaces/shop/events")
        self.assertEqual(request.parameters["partial"], "true")
        self.assertEqual(request.headers["authorization"], "Bearer secret")
        expected = {
            "metric": "sales",
            "key": 'é"',
            "delta": "92233720368547758.07",
            "time": "2024-05-02T10:00:00Z",
            "event_id": "00000000-0000-0000-0000-000000000001",
            "user": "ada",
            "labels": {"country": "DE"},
        }
        self.assertEqual(request.body, [expected])

    def test_an_invalid_increment_fails_alone(self):
        client = self.client()
        invalid = [
            ("BAD_KEY", {"key": 7}),
            ("BAD_KEY", {"key": "\ud800"}),
            ("BAD_DELTA", {"delta": 2**63}),
            ("BAD_DELTA", {"delta": float("nan")}),
            ("BAD_DELTA", {"delta": Decimal("1e-999999")}),
            ("BAD_DELTA", {"delta": "1"}),
            ("BAD_EVENT_TIME", {"time": datetime(2024, 5, 2)}),
            ("BAD_EVENT_TIME", {"time": 1714644000.5}),
            ("BAD_LABEL", {"labels": {"country": object()}}),
            ("MESSAGE_TOO_LARGE", {"user": "x" * 70_000}),
        ]
        for _, arguments in invalid:
            client.record(**{"metric": "clicks", "key": "bad"} | arguments)
            client.record("clicks", "good")
        self.flush(client)
        self.assertEqual([failure[1] for failure in self.failures], [case[0] for case in invalid])
        self.assertEqual(self.server.keys(), ["good"] * len(invalid))

    def test_threads_share_a_small_buffer_without_loss(self):
        client = self.client(max_buffered=500, max_block=TIMEOUT)
        keys = sorted(f"key-{i}" for i in range(4000))
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda key: client.record("clicks", key), keys))
        self.flush(client)
        self.assertEqual((self.server.keys(), self.failures), (keys, []))

    def test_any_server_error_or_other_success_of_a_proxy_is_retried(self):
        client = self.client()
        for response in [
            (522, "error code: 522"),
            (501, "<html>"),
            (507, "<html>"),
            (530, {"reason": "Origin unreachable", "message": "try again"}),
            (522, {"reason": "TIMEOUT", "message": "origin"}),
            (202, "<html>"),
            (200, {"maintenance": True}),
        ]:
            with self.subTest(response):
                self.server.script.append(response)
                self.assertEqual(client.record_async("clicks", "lamp").result(TIMEOUT), "applied")
                self.assertEqual(*[request.identity for request in self.server.requests[-2:]])

    def test_a_query_is_retried_after_a_server_error_of_a_proxy(self):
        self.server.script += [(522, "error"), (202, {"queued": True}), (200, TOTAL)]
        self.assertEqual(self.client().total("clicks"), TOTAL)

    def test_a_permanent_server_error_of_tallyring_is_not_retried(self):
        self.server.script.append((501, {"reason": "UPGRADE_REQUIRED", "message": "too old"}))
        error = self.client().record_async("clicks", "lamp").exception(TIMEOUT)
        self.assertEqual((error.reason, len(self.server.requests)), ("UPGRADE_REQUIRED", 1))

    def test_an_unexpected_exception_fails_its_batch_and_no_sender(self):
        for step, in_doubt in [
            ("_recorder.Recorder._due", False),
            ("_transport.Transport.connect", False),
            ("_transport.Transport.exchange", True),
            ("_batch.Batch._rows", True),
        ]:
            with self.subTest(step), self.assertLogs("tallyring", "ERROR") as logs:
                client = self.client()
                with mock.patch("tallyring." + step, side_effect=MemoryError("injected")):
                    # More than there are senders.
                    for _ in range(6):
                        error = client.record_async("clicks", "lamp").exception(TIMEOUT)
                        self.assertEqual((error.reason, error.in_doubt), ("INTERNAL", in_doubt))
                self.assertEqual(client.record_async("clicks", "lamp").result(TIMEOUT), "applied")
                self.assertIn("injected", logs.output[0])

    def test_a_log_handler_that_raises_ends_no_thread(self):
        self.server.default = outcomes(200, "rejected")
        client = self.client(on_failure=None)
        with mock.patch("logging.Logger.handle", side_effect=OSError("injected")):
            for _ in range(2):
                client.record("clicks", "lamp")
                self.flush(client)

    def test_a_new_cluster_is_logged(self):
        for cluster in "first", "first", "second":
            self.server.script.append(
                (200, {"applied": 1, "duplicate": 0}, ("tallyring-cluster-id", cluster))
            )
        client = self.client()
        with self.assertLogs("tallyring", "WARNING") as logs:
            for _ in range(3):
                client.record_async("clicks", "lamp").result(TIMEOUT)
        self.assertEqual(len(logs.output), 1)
        self.assertIn("the id second, which replaces first", logs.output[0])

    def test_a_retry_has_the_same_id_and_body_and_a_greater_age(self):
        self.server.script += [LOSE_RESPONSE, (502, "<html>"), outcomes(200, "duplicate")]
        self.assertEqual(self.client().record_async("clicks", "lamp").result(TIMEOUT), "applied")
        first, _, last = self.server.requests
        self.assertEqual((last.identity, last.body), (first.identity, first.body))
        self.assertGreater(int(last.parameters["age_ms"]), int(first.parameters["age_ms"]))

    def test_consecutive_batches_share_an_id(self):
        client = self.client()
        for _ in range(3):
            client.record_async("clicks", "lamp").result(TIMEOUT)
        identities = [request.identity for request in self.server.requests]
        self.assertEqual(identities, [(identities[0][0], sequence) for sequence in range(3)])

    def test_waits_for_retry_after(self):
        self.server.script.append((429, {"applied": 0, "duplicate": 0}, ("retry-after", "1")))
        self.client().record_async("clicks", "lamp").result(TIMEOUT)
        self.assertGreaterEqual(int(self.server.requests[1].parameters["age_ms"]), 1000)

    def test_rotates_to_a_live_server(self):
        client = self.client([self.closed_port(), self.server.address])
        client._runtime.transport._current = 0
        self.assertEqual(client.record_async("clicks", "lamp").result(TIMEOUT), "applied")

    def test_an_unavailable_range_does_not_delay_other_batches(self):
        self.server.script.append((*outcomes(503, "left_out"), ("retry-after", "60")))
        client = self.client()
        client.record("clicks", "moving")
        self.await_request()
        self.assertEqual(client.record_async("clicks", "lamp").result(TIMEOUT), "applied")
        unfinished, other = self.server.requests
        self.assertNotEqual(other.identity[0], unfinished.identity[0])

    def record_together(self, keys):
        client = self.client()
        with client._runtime.recorder._lock:
            for key in keys:
                client.record("level", key, value=1)
        self.flush(client)
        return ["".join(event["key"] for event in each.body) for each in self.server.requests]

    def test_a_body_that_is_too_large_for_a_proxy_is_split_in_order(self):
        self.server.script += (413, ""), None, (413, ""), (413, "")
        self.assertEqual(self.record_together("abcd"), ["abcd", "ab", "cd", "c", "d"])
        self.assertEqual(self.failures, [("c", "BAD_RESPONSE", False)])
        self.assertEqual(len({request.identity for request in self.server.requests}), 5)

    def test_a_request_that_may_have_counted_is_not_split(self):
        self.server.script += LOSE_RESPONSE, (413, "")
        self.assertEqual(self.record_together("ab"), ["ab", "ab"])
        self.assertEqual(self.failures, [(key, "BAD_RESPONSE", True) for key in "ab"])

    def test_a_final_error_is_not_retried(self):
        self.server.default = 401, {"reason": "UNKNOWN_CALLER", "message": "invalid token"}
        client = self.client()
        client.record("clicks", "lamp")
        self.flush(client)
        self.assertEqual(self.failures, [("lamp", "UNKNOWN_CALLER", False)])
        self.assertEqual(len(self.server.requests), 1)

    def test_an_outage_is_not_in_doubt_even_with_a_pooled_connection(self):
        client = self.client(deadline=1)
        client.count("clicks", "lamp")
        self.server.stop()
        self.server.sockets[0].shutdown(socket.SHUT_RDWR)
        client.record("clicks", "lamp")
        self.flush(client)
        self.assertEqual(self.failures, [("lamp", "DEADLINE", False)])

    def test_a_silent_server_leaves_the_increment_in_doubt(self):
        self.server.resumed.clear()
        client = self.client(deadline=1)
        client.record("clicks", "lamp")
        self.flush(client)
        self.assertEqual(self.failures, [("lamp", "DEADLINE", True)])

    def test_a_full_buffer_drops_and_close_reports_the_rest(self):
        self.server.resumed.clear()
        client = self.client(max_buffered=1, max_block=0.01)
        self.assertTrue(client.try_record("clicks", "sent"))
        self.await_request()
        self.assertFalse(client.try_record("clicks", "tried"))
        client.record("clicks", "dropped")
        self.assertFalse(client.flush(0))
        client.close(0)
        client.record("clicks", "late")
        expected = [
            ("dropped", "BUFFER_FULL", False),
            ("sent", "CLIENT_CLOSED", True),
            ("late", "CLIENT_CLOSED", False),
        ]
        self.assertEqual(self.failures, expected)


class CallbackTest(ClientTestCase):
    def test_a_callback_can_wait_for_another_increment(self):
        client = self.client()
        inner = Future()
        self.server.resumed.clear()
        client.record_async("clicks", "outer").add_done_callback(
            lambda _: inner.set_result(client.record_async("clicks", "inner").result(TIMEOUT))
        )
        self.server.resumed.set()
        self.assertEqual(inner.result(TIMEOUT), "applied")

    def test_a_blocked_handler_does_not_stall_writes(self):
        release = threading.Event()
        self.addCleanup(release.set)
        self.server.script.append(outcomes(200, "rejected"))
        client = self.client(on_failure=lambda *_: release.wait())
        client.record("clicks", "rejected")
        self.await_request()
        self.assertEqual(client.record_async("clicks", "lamp").result(TIMEOUT), "applied")
        release.set()

    def test_a_handler_can_flush_and_raise(self):
        def handler(increment, error):
            self.failures.append(client.flush(TIMEOUT))
            raise RuntimeError("a bug in the handler")

        client = self.client(on_failure=handler)
        with self.assertLogs("tallyring") as logs:
            client.record("clicks", None)
            client.record("clicks", None)
            self.flush(client)
        self.assertEqual((self.failures, len(logs.records)), ([True, True], 2))

    def test_a_handler_that_records_again_ends_after_close(self):
        client = self.client(on_failure=lambda increment, _: client.record(*increment))
        client.close()
        with self.assertLogs("tallyring") as logs:
            client.record("clicks", "lamp")
        self.assertEqual([record.exc_info for record in logs.records], [None])

    def test_the_log_is_rate_limited_and_counts_the_rest(self):
        client = self.client(on_failure=None)
        with self.assertLogs("tallyring") as logs:
            for _ in range(25):
                client.record("clicks", None)
            self.flush(client)
        self.assertEqual(len(logs.records), 11)
        self.assertEqual(logs.records[-1].args, (15,))


class AsyncioTest(ClientTestCase):
    def test_awaits_outcomes_through_a_small_buffer(self):
        client = self.client(max_buffered=2, max_block=TIMEOUT).aio

        async def run():
            return await asyncio.gather(*(client.record("clicks", "lamp") for _ in range(5)))

        self.assertEqual(asyncio.run(run()), ["applied"] * 5)

    def test_raises_a_rejection_without_reporting_it(self):
        self.server.default = outcomes(200, "rejected")
        client = self.client()
        with self.assertRaises(TallyringError) as raised:
            asyncio.run(client.aio.record("stock", "lamp", -1))
        self.flush(client)
        self.assertEqual((raised.exception.reason, self.failures), ("BELOW_MINIMUM", []))

    def test_reports_the_failures_of_cancelled_writes(self):
        self.server.default = outcomes(200, "rejected")
        self.server.resumed.clear()
        client = self.client(max_buffered=1, max_block=TIMEOUT)

        async def run():
            tasks = [asyncio.create_task(client.aio.record("stock", key)) for key in "ab"]
            await asyncio.to_thread(self.await_request)
            for task in tasks:
                task.cancel()
            await asyncio.wait(tasks)

        asyncio.run(run())
        self.server.resumed.set()
        self.flush(client)
        expected = [("b", "BUFFER_FULL", False), ("a", "BELOW_MINIMUM", False)]
        self.assertEqual(self.failures, expected)
