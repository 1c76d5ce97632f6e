"""Tests frozen aggregators and replaced clusters."""

from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from fake_server import LOSE_RESPONSE, TIMEOUT, TOTAL, ClientTestCase, FakeServer
from tallyring import TallyringError

CLUSTER = "tallyring-cluster-id"


@mock.patch("tallyring._transport._ATTEMPT_TIMEOUT", 10 * TIMEOUT)
class FailoverTest(ClientTestCase):
    def pair(self, frozen):
        """Returns a client whose first server holds its requests."""
        self.other = FakeServer()
        self.addCleanup(self.other.stop)
        self.server.frozen = frozen
        self.server.resumed.clear()
        client = self.client([self.server.address, self.other.address])
        client._runtime.transport._current = 0
        return client

    def test_slow_responses_do_not_hold_small_batches_back(self):
        client = self.client()
        self.server.resumed.clear()
        for _ in range(32):
            client.record("clicks", "a")
            client.flush(0)
            self.await_request()
        self.server.resumed.set()
        self.flush(client)
        self.assertEqual((self.server.keys(), self.failures), (["a"] * 32, []))

    @mock.patch("tallyring._batch._MAX_EVENTS", 1)
    def test_only_four_full_batches_are_in_flight(self):
        client = self.client()
        self.server.resumed.clear()
        for key in "abcde":
            client.record("clicks", key)
        for _ in range(4):
            self.await_request()
        client.close(0.2)
        self.assertEqual([key for key, _, in_doubt in self.failures if in_doubt], list("abcd"))

    def test_a_write_leaves_a_frozen_server_and_does_not_return(self):
        client = self.pair(frozen=True)
        self.other.script.append((503, {}))
        client.record("clicks", "a")
        self.flush(client)
        [first] = self.server.requests
        self.assertEqual([each.identity for each in self.other.requests], [first.identity] * 2)
        self.assertEqual(self.failures, [])

    def test_a_write_leaves_a_server_that_is_cut_off_from_shards(self):
        client = self.pair(frozen=False)
        self.server.ranges = 3
        client.record("clicks", "a")
        self.flush(client)
        self.assertEqual((self.other.keys(), self.failures), (["a"], []))

    @mock.patch("tallyring._transport._PROBE_TIMEOUT", TIMEOUT)
    def test_a_slow_query_stays_on_its_server(self):
        self.assert_stays(self.pair(frozen=False))

    @mock.patch("tallyring._transport._PROBE_TIMEOUT", 0.2)
    def test_a_query_stays_if_all_servers_stall(self):
        client = self.pair(frozen=True)
        self.other.frozen = True
        self.other.resumed.clear()
        self.assert_stays(client)

    def assert_stays(self, client):
        self.server.default = (200, TOTAL)
        with ThreadPoolExecutor(1) as threads:
            total = threads.submit(client.total, "clicks", timeout=TIMEOUT)
            for _ in range(2):
                self.assertTrue(self.server.probed.acquire(timeout=TIMEOUT))
            self.server.resumed.set()
        self.assertEqual(total.result(), TOTAL)
        self.assertEqual((len(self.server.requests), self.other.requests), (1, []))

    def test_the_query_after_an_incomplete_result_uses_the_next_server(self):
        client = self.pair(frozen=False)
        self.server.resumed.set()
        self.server.default = 200, {"ranges_included": 5, "ranges_total": 8}
        self.other.default = 200, {"ranges_included": 8, "ranges_total": 8}
        self.assertEqual([client.total("clicks")["ranges_included"] for _ in range(3)], [5, 8, 8])

    def test_only_a_retry_that_may_have_counted_names_its_cluster(self):
        nothing = {"applied": 0, "duplicate": 0, "reason": "SESSION_EXPIRED"}
        self.server.script += [(429, nothing, (CLUSTER, "a"))]
        for cluster in "bc":
            self.server.script += [LOSE_RESPONSE, (400, nothing, (CLUSTER, cluster))]
        client = self.client()
        client.record("clicks", "k")
        self.flush(client)
        with self.assertRaises(TallyringError) as raised:
            client.record_and_count("clicks", "k")
        self.assertTrue(raised.exception.in_doubt)
        self.assertEqual(self.failures, [("k", "SESSION_EXPIRED", True)])
        named = [request.headers.get(CLUSTER) for request in self.server.requests]
        self.assertEqual(named, [None, None, "a", None, "b"])
