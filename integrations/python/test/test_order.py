"""Tests the requests for keys whose increments alternate between having a time and not."""

from contextlib import contextmanager
from datetime import datetime, timezone
from time import monotonic
from unittest import mock

from fake_server import ClientTestCase

TIME = datetime(2026, 11, 24, tzinfo=timezone.utc)


class OrderTest(ClientTestCase):
    def send(self, *increments, **options):
        """Records one batch, with a time on each even delta. Returns the deltas by request."""
        client = self.client(**options)
        with self.clock():
            for metric, key, delta in increments:
                client.record(metric, key, delta, time=None if delta % 2 else TIME)
        self.flush(client)
        self.assertEqual(self.failures, [])
        return [[event["delta"] for event in request.body] for request in self.server.requests]

    def test_keys_share_the_requests_that_keep_their_order(self):
        sent = self.send(*(("stock", key, delta) for key in "ab" for delta in (9, -2, -4, -3)))
        self.assertEqual(sent, [[9, 9], [-2, -4, -2, -4], [-3, -3]])

    def test_other_metrics_of_a_key_need_no_further_request(self):
        sent = self.send(("stock", "a", -2), ("views", "a", 3), ("stock", "a", -4))
        self.assertEqual(sent, [[-2, 3, -4]])

    def test_a_metric_without_a_minimum_needs_no_further_request(self):
        self.report_no_minimum()
        sent = self.send(*(("likes", "a", delta) for delta in (-2, 3, -4, 5)))
        self.assertEqual(sent, [[-2], [3, -4, 5]])

    def test_a_metric_may_have_gained_a_minimum_since_the_last_batch(self):
        self.report_no_minimum()
        client = self.client()
        client.record("likes", "a", -1)
        self.flush(client)
        with self.clock():
            client.record("likes", "a", 2, time=TIME)
            client.record("likes", "a", -1)
        self.flush(client)
        self.assertEqual([len(request.body) for request in self.server.requests], [1, 1, 1])

    def test_an_ordered_client_keeps_the_order_of_all_metrics(self):
        self.report_no_minimum()
        sent = self.send(("likes", "a", -2), ("views", "a", 3), ("likes", "a", 4), ordered=True)
        self.assertEqual(sent, [[-2], [3], [4]])

    def test_later_requests_keep_the_time_of_a_batch_with_a_gauge(self):
        client = self.client()
        with self.clock():
            client.record("level", "tank", value=1)
            for delta in (9, -2, -3, -4):
                client.record("stock", "a", delta, time=None if delta % 2 else TIME)
            self.flush(client)
        ages = [int(request.parameters["age_ms"]) for request in self.server.requests]
        self.assertEqual(ages, [0, 1000, 2000, 3000])

    @contextmanager
    def clock(self):
        """Stops the client's clock, except for 1 s per request."""
        start = int(monotonic())

        def now():
            return start + len(self.server.requests)

        with (
            mock.patch("tallyring._client.monotonic", now),
            mock.patch("tallyring._recorder.monotonic", now),
        ):
            yield

    def report_no_minimum(self):
        header = "tallyring-minimums", "likes=false"
        self.server.script.append((200, {"applied": 1, "duplicate": 0}, header))
