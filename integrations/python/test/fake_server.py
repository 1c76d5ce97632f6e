"""A scripted aggregator on loopback, and the base class of the tests."""

import json
import os
import socket
import threading
import unittest
from collections import deque
from decimal import Decimal
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import NamedTuple
from unittest import mock
from urllib.parse import parse_qs, urlsplit

from tallyring import Client

TIMEOUT = 20
LOSE_RESPONSE = object()
STAY_SILENT = object()
# The fields by which a client recognizes the result of a query.
COMPLETE = {"ranges_total": 8, "ranges_included": 8}
TOTAL = {"total": 7, **COMPLETE}


class Request(NamedTuple):
    method: str
    path: str
    parameters: dict
    headers: dict
    body: object
    client_port: int

    @property
    def identity(self):
        return self.headers["tallyring-request-id"], int(self.parameters["sequence"])


def outcomes(status, *names):
    """Builds the response to a write from one outcome per event."""
    rows = [
        {"index": index, "outcome": name, "reason": "BELOW_MINIMUM"}
        for index, name in enumerate(names)
        if name != "applied"
    ]
    return status, {name: names.count(name) for name in ("applied", "duplicate")} | {"rows": rows}


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def respond(self):
        if self.path == "/healthz":
            self.server.probed.release()
            self.server.resumed.wait(TIMEOUT if self.server.frozen else 0)
            self.reply(200, {"ranges_included": self.server.ranges, "ranges_total": 8})
            return
        content = self.rfile.read(int(self.headers.get("content-length", 0)))
        url = urlsplit(self.path)
        body = json.loads(content, parse_float=Decimal) if content else None
        parameters = {k: v if len(v) > 1 else v[0] for k, v in parse_qs(url.query).items()}
        request = Request(
            self.command, url.path, parameters, dict(self.headers), body, self.client_address[1]
        )
        self.server.sockets.append(self.connection)
        self.server.requests.append(request)
        self.server.received.release()
        self.server.resumed.wait(TIMEOUT)
        reply = self.server.script.popleft() if self.server.script else self.server.default
        if reply is STAY_SILENT:
            self.rfile.read()  # Returns when the client disconnects.
        if reply is LOSE_RESPONSE or reply is STAY_SILENT:
            self.close_connection = True
            return
        default = {"applied": len(body), "duplicate": 0} if isinstance(body, list) else COMPLETE
        self.reply(*(reply or (200, default)))

    def reply(self, status, document, *headers):
        content = (document if isinstance(document, str) else json.dumps(document)).encode()
        self.send_response(status)
        for header in [("content-length", len(content)), *headers]:
            self.send_header(*header)
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_POST = respond  # noqa: N815

    def log_message(self, *arguments):
        pass


class FakeServer(ThreadingHTTPServer):
    """Replies with `script`, then with `default`, which applies every event if it is None."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.address = f"127.0.0.1:{self.server_port}"
        self.script = deque()
        self.default = None
        self.requests = []
        self.sockets = []
        self.received = threading.Semaphore(0)
        self.probed = threading.Semaphore(0)
        self.frozen = False
        self.ranges = 8
        self.resumed = threading.Event()
        self.resumed.set()
        threading.Thread(target=self.serve_forever, args=(0.005,), daemon=True).start()

    def keys(self):
        return sorted(event["key"] for request in self.requests for event in request.body)

    def stop(self):
        self.resumed.set()
        self.shutdown()
        self.server_close()

    def handle_error(self, request, client_address):
        """Ignores clients that disconnect, as tests make them do."""


class ClientTestCase(unittest.TestCase):
    def setUp(self):
        environment = {k: v for k, v in os.environ.items() if not k.startswith("TALLY_")}
        patch = mock.patch.dict(os.environ, environment, clear=True)
        patch.start()
        self.addCleanup(patch.stop)
        self.server = FakeServer()
        self.addCleanup(self.server.stop)
        self.failures = []

    def client(self, servers=None, **options):
        client = Client(servers or self.server.address, **{"on_failure": self.collect} | options)
        self.addCleanup(client.close, 0)
        return client

    def collect(self, increment, error):
        self.failures.append((increment.key, error.reason, error.in_doubt))

    def closed_port(self):
        reserved = socket.socket()
        self.addCleanup(reserved.close)
        reserved.bind(("127.0.0.1", 0))
        return f"127.0.0.1:{reserved.getsockname()[1]}"

    def await_request(self):
        self.assertTrue(self.server.received.acquire(timeout=TIMEOUT))

    def flush(self, client):
        self.assertTrue(client.flush(TIMEOUT))
