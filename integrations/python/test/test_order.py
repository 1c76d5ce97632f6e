"""Tests the requests for keys whose increments alternate between having a time and not."""

from datetime import datetime, timezone
from time import monotonic
from unittest import mock

from fake_server import ClientTestCase

TIME = datetime(2026, 11, 24, tzinfo=timezone.utc)


class OrderTest(ClientTestCase):
    def send(self, *increments, **options):
        """Records one batch, with a time on each even delta. Returns the deltas by request."""
        client = self.client(**options)
        frozen = mock.Mock(return_value=monotonic())
        with (
            mock.patch("tallyring._client.monotonic", frozen),
            mock.patch("tallyring._recorder.monotonic", frozen),
        ):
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

    def test_an_ordered_client_keeps_the_order_of_all_metrics(self):
        self.report_no_minimum()
        sent = self.send(("likes", "a", -2), ("views", "a", 3), ("likes", "a", 4), ordered=True)
        self.assertEqual(sent, [[-2], [3], [4]])

    def report_no_minimum(self):
        header = "tallyring-minimums", "likes=false"
        self.server.script.append((200, {"applied": 1, "duplicate": 0}, header))
