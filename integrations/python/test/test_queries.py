"""Tests queries, definitions and configuration against a fake server."""

import asyncio
import os
import socket
import tempfile
from collections import deque
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timezone
from decimal import Decimal
from enum import Enum
from unittest import mock

from fake_server import COMPLETE, LOSE_RESPONSE, STAY_SILENT, TIMEOUT, TOTAL, ClientTestCase
from tallyring import Client, TallyringError
from tallyring._transport import Server


class QueryTest(ClientTestCase):
    @mock.patch("tallyring._transport.backoff", lambda _: 0)
    def test_shed_queries_are_retried_only_within_a_budget(self):
        self.server.default = 429, {"reason": "OVERLOADED", "limit": "load"}
        with self.assertRaisesRegex(TallyringError, "^OVERLOADED"):
            self.client().total("m", timeout=TIMEOUT)
        self.assertEqual(len(self.server.requests), 101)

    @mock.patch("tallyring._shared.monotonic")
    def test_reuses_a_result_only_for_its_max_age(self, now):
        self.server.default = 200, TOTAL, ("cache-control", "no-cache, max-age-ms=100")
        client = self.client()
        for now.return_value, metric, requests in [
            (5.0, "m", 1),
            (5.099, "m", 1),
            (5.099, "other", 2),
            (5.101, "m", 3),
        ]:
            result = client.total(metric)
            self.assertEqual((result, len(self.server.requests)), (TOTAL, requests))
            result.clear()

    @mock.patch("tallyring._shared._MAX_WAIT", TIMEOUT)
    @mock.patch("tallyring._shared.monotonic")
    def test_concurrent_queries_share_one_request(self, now):
        self.server.default = 200, TOTAL, ("cache-control", "no-cache, max-age-ms=0")
        client = self.client()
        now.return_value = 5.0
        client.total("m")
        now.return_value = 5.1
        with ThreadPoolExecutor(8) as threads:
            self.assertEqual(list(threads.map(client.total, ["m"] * 8)), [TOTAL] * 8)
        self.assertEqual(len(self.server.requests), 2)

    def test_each_query_uses_its_route(self):
        client = self.client()
        start = datetime(2024, 5, 2, tzinfo=timezone.utc)
        client.top_k("m", k=3, where=["a=b", "c>1"], zeros=True, at=None)
        client.total("m", start=start)
        client.count("m", "a/../b +")
        client.rank("m", "a")
        client.ranking("m")
        client.series("m", step="day")
        client.trending("m", min_count=Decimal("0.10"))
        client.anomalies("m", "a", min_score=5)
        client.cohorts("m")
        client.funnel(["view", "buy"])
        prefix = len("/v1/namespaces/default/")
        self.assertEqual(
            [
                (request.path[prefix:], request.body or request.parameters)
                for request in self.server.requests
            ],
            [
                ("metrics/m/top-k", {"k": "3", "where": ["a=b", "c>1"], "zeros": "true"}),
                ("metrics/m/total", {"start": "2024-05-02T00:00:00+00:00"}),
                ("metrics/m/counts", {"key": "a/../b +"}),
                ("metrics/m/ranks", {"key": "a"}),
                ("metrics/m/ranking", {}),
                ("metrics/m/series", {"step": "day"}),
                ("metrics/m/trending", {"min_count": "0.10"}),
                ("metrics/m/anomalies", {"key": "a", "min_score": "5"}),
                ("metrics/m/cohorts", {}),
                ("query", {"steps": ["view", "buy"]}),
            ],
        )
        self.assertEqual(len({request.client_port for request in self.server.requests}), 1)

    def test_an_empty_list_of_keys_ranks_nothing_and_a_long_one_is_sent_in_a_body(self):
        client = self.client()
        self.assertEqual(client.top_k("m", key=[])["items"], [])
        self.assertEqual(asyncio.run(client.aio.ranking("m", key=()))["items"], [])
        query = {"metric": "m", "key": [f"friend-{i}" for i in range(1000)]}
        client.top_k(**query, k=None)
        client.ranking(**query, page_size=5)
        self.assertEqual(
            [request.body for request in self.server.requests],
            [query | {"by": "key", "k": 1000}, query | {"page_size": 5}],
        )

    def test_the_ranks_of_any_number_of_keys_are_one_query(self):
        client = self.client()
        self.assertEqual(asyncio.run(client.aio.ranks("m", []))["items"], [])
        client.ranks("m", ["a,b"], ties="equal")
        self.assertEqual(
            [request.body for request in self.server.requests],
            [{"metric": "m", "ranks_of": ["a,b"], "ties": "equal"}],
        )

    def test_excluded_keys_are_repeated_or_sent_in_a_body(self):
        client = self.client()
        many = [f"player-{i}" for i in range(1_000)]
        client.top_k("m", except_=["c", "a,b"])  # The fake keeps the last of repeated parameters.
        client.rank("m", by="team", value="gold", except_=[])
        client.top_k("m", except_=many)
        client.rank("m", "a", except_=many)
        requests = self.server.requests
        self.assertEqual(
            [request.parameters for request in requests[:2]],
            [{"except": ["c", "a,b"]}, {"by": "team", "value": "gold"}],
        )
        query = {"metric": "m", "except": many}
        self.assertEqual(
            [request.body for request in requests[2:]],
            [query | {"by": "key"}, query | {"rank_of": "a"}],
        )

    def test_every_long_query_is_a_general_query_with_the_defaults_of_its_route(self):
        client = self.client()
        many = [f"00000000-0000-4000-8000-{i}" for i in range(500)]
        client.total("m", except_=many, by="team")
        client.total("m", except_=many, by=["weekday"])
        client.series("m", except_=many)
        client.series("m", except_=many, step="week")
        client.trending("m", except_=many)
        client.anomalies("m", except_=many)
        client.cohorts("m", except_=many)
        expected = [
            {"by": "team", "k": 1000},
            {"by": ["weekday"]},
            {"step": "auto", "last": "1d"},
            {"step": "week"},
            {"trending": True},
            {"anomalies": True},
            {"cohorts": True, "step": "month"},
        ]
        self.assertEqual(
            [request.body for request in self.server.requests],
            [query | {"metric": "m", "except": many} for query in expected],
        )

    def test_any_collection_is_a_list_and_other_values_are_type_errors(self):
        client = self.client()
        for keys in {"mal"}, deque(["a", "mal"]), {"mal": 1}.keys():
            client.top_k("m", except_=keys)
        for keys in {"mal": 1}, [None], [["mal"]], b"mal", object():
            self.assertRaises(TypeError, client.top_k, "m", except_=keys)
            self.assertRaises(TypeError, client.query, except_=keys)
        self.assertEqual(
            [each.parameters["except"] for each in self.server.requests],
            ["mal", ["a", "mal"], "mal"],
        )

    def test_json_of_a_proxy_is_no_result(self):
        self.server.script += [(200, {"status": "maintenance"})]
        self.assertEqual(self.client().total("m"), COMPLETE)

    def test_bodies_have_exact_numbers(self):
        client = self.client(namespace="shop")
        minimum = Decimal("-92233720368547758.07")
        client.create_namespace("shop", ["views", {"name": "sales", "scale": 2}], lateness="5m")
        client.create_metric("balance", minimum=minimum)
        client.query(metric="views", key=["a", "b"])
        metrics = ["views", {"name": "sales", "scale": 2}]
        self.assertEqual(
            [(request.path, request.body) for request in self.server.requests],
            [
                ("/v1/namespaces", {"name": "shop", "metrics": metrics, "lateness": "5m"}),
                ("/v1/namespaces/shop/metrics", {"name": "balance", "minimum": minimum}),
                ("/v1/namespaces/shop/query", {"metric": "views", "key": ["a", "b"]}),
            ],
        )

    def test_a_member_of_an_enum_stands_for_its_value(self):
        player = Enum("Player", {"MAL": "mal"}, type=str)
        self.client().query(metric="m", except_=[player.MAL])
        self.assertEqual(self.server.requests[0].body["except"], ["mal"])

    def test_retries_and_returns_exact_numbers(self):
        document = '{"count":92233720368547758.07,"total":9223372036854775807,"ranges_total":8}'
        self.server.script += [LOSE_RESPONSE, (503, {}), (200, document)]
        self.assertEqual(
            asyncio.run(self.client().aio.count("sales", "lamp")),
            {"count": Decimal("92233720368547758.07"), "total": 2**63 - 1, "ranges_total": 8},
        )

    @mock.patch("tallyring._transport._ATTEMPT_TIMEOUT", 0.5)
    def test_a_query_leaves_a_silent_connection(self):
        self.server.script += [STAY_SILENT]
        self.server.default = (200, TOTAL)
        self.assertEqual(self.client().total("clicks", timeout=TIMEOUT), TOTAL)

    @mock.patch("tallyring._transport._ATTEMPT_TIMEOUT", 2.0)
    def test_a_silent_connection_discards_the_idle_ones(self):
        client = self.client()
        self.server.default = (200, TOTAL)
        self.server.resumed.clear()
        with ThreadPoolExecutor(2) as threads:
            for _ in range(2):
                threads.submit(client.total, "clicks")
                self.await_request()
            self.server.resumed.set()
        pooled = {request.client_port for request in self.server.requests}

        self.server.script += [STAY_SILENT]
        client.total("clicks", timeout=TIMEOUT)
        self.assertNotIn(self.server.requests[-1].client_port, pooled)

    @mock.patch("tallyring._transport._ATTEMPT_TIMEOUT", 0.5)
    def test_a_query_leaves_a_silent_address_of_a_name(self):
        silent = socket.create_server(("127.0.0.1", 0))
        self.addCleanup(silent.close)
        addresses = [silent.getsockname(), self.server.server_address]
        found = [(socket.AF_INET, socket.SOCK_STREAM, 0, "", each) for each in addresses]
        self.server.default = (200, TOTAL)
        with mock.patch("socket.getaddrinfo", return_value=found):
            total = self.client("cluster:80").total("clicks", timeout=TIMEOUT)
        self.assertEqual(total, TOTAL)
        self.assertEqual(self.server.requests[0].headers["Host"], "cluster")

    def test_errors_have_a_reason(self):
        self.server.script += [(404, {"reason": "METRIC_NOT_FOUND"}), (403, "<html>")]
        for reason in "METRIC_NOT_FOUND", "BAD_RESPONSE":
            self.assertEqual(self.reason(self.client()), reason)
        self.server.resumed.clear()
        self.assertEqual(self.reason(self.client(), timeout=0.05), "DEADLINE")

    def test_invalid_credentials_fail_at_once(self):
        self.assertEqual(self.reason(self.client(ca="missing.pem")), "BAD_CREDENTIALS")
        self.assertEqual(self.reason(self.client(token="a\nb")), "BAD_CREDENTIALS")
        self.assertEqual(self.server.requests, [])

    def test_the_environment_provides_defaults(self):
        with tempfile.NamedTemporaryFile("w") as token:
            print("from-file", file=token, flush=True)
            os.environ.update(TALLY_SERVER=self.server.address, TALLY_TOKEN_FILE=token.name)
            with Client() as client:
                client.total("clicks")
                token.seek(0)
                print("a-replacement", file=token, flush=True)
                client.total("clicks")
        sent = [request.headers["authorization"] for request in self.server.requests]
        self.assertEqual(sent, ["Bearer from-file", "Bearer a-replacement"])

    def test_parses_addresses(self):
        self.assertEqual(Server.parse("a.example", True), ("a.example", 7070, True, ""))
        self.assertEqual(Server.parse("[::1]:80", False), ("::1", 80, False, ""))
        self.assertEqual(Server.parse("https://a/tally/", False), ("a", 443, True, "/tally"))
        for address in "", "a:b", "ftp://a", "a:0", "a b:80":
            self.assertRaises(ValueError, Server.parse, address, False)

    def reason(self, client, **options):
        with self.assertRaises(TallyringError) as raised:
            client.total("clicks", **options)
        return raised.exception.reason
