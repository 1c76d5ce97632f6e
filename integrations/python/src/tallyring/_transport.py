"""HTTP connections to the aggregators."""

from __future__ import annotations

import json
import os
import random
import re
import selectors
import socket
import ssl
import time
import weakref
from collections import deque
from collections.abc import MutableMapping, Sequence
from contextlib import closing, nullcontext
from decimal import Decimal
from functools import partial
from http.client import HTTPConnection, HTTPException, HTTPSConnection
from pathlib import Path
from typing import Any, NamedTuple, Union
from urllib.parse import quote, urlsplit

from ._callbacks import log
from ._clock import monotonic
from ._model import TallyringError
from ._shared import Document, SharedResults
from ._stalls import StallDetector

File = Union[str, "os.PathLike[str]"]
Address = tuple[Any, ...]

_CONNECT_TIMEOUT = 3.0
# Detects a silent connection. An aggregator gives up on a request after the same time.
_ATTEMPT_TIMEOUT = 10.0
_PROBE_TIMEOUT = 1.0
# Below the idle timeout of any NAT, which drops a connection without notice.
_IDLE_TIMEOUT = 5.0
# The results of a probe, worst first.
_SILENT, _INCOMPLETE, _COMPLETE = range(3)
_MAX_RETRY_AFTER = 60.0
# The retry budget of the queries that a server sheds: 100 retries, and one more per 10 successes.
_MAX_RETRIES = 100.0
_RETRIES_PER_SUCCESS = 0.1
# Tallyring sends no higher status, unlike a CDN.
_HIGHEST_STATUS = 507
_REASON = re.compile("[A-Z][A-Z_]*")
# Does not consume numbers from a generator that the application has seeded.
_random = random.SystemRandom()


def backoff(failures: int) -> float:
    """Returns a jittered delay that doubles from 50 ms to 1 s."""
    return min(1.0, 0.05 * 2.0 ** min(failures - 1, 5)) * _random.uniform(0.5, 1.0)


class Server(NamedTuple):
    host: str
    port: int
    tls: bool
    # The path under which a reverse proxy serves Tallyring, without a trailing slash.
    prefix: str

    @staticmethod
    def parse(address: str, tls: bool) -> Server:
        """Parses `HOST:PORT`, which uses TLS if `tls` is set, or a URL."""
        message = f"servers: {address!r} (expected: HOST:PORT, or an http or https URL)"
        try:
            url = urlsplit(address if "://" in address else "//" + address)
            port = url.port or {"": 7070, "http": 80, "https": 443}.get(url.scheme, 0)
        except ValueError:
            raise ValueError(message) from None
        malformed = url.port == 0 or len(address.split()) > 1
        if malformed or url.scheme not in ("", "http", "https") or not url.hostname:
            raise ValueError(message)
        tls = url.scheme == "https" if url.scheme else tls
        return Server(url.hostname, port, tls, quote(url.path.rstrip("/"), safe="/%"))


class Credentials(NamedTuple):
    token: str | None
    token_file: File | None
    ca: File | None
    certificate: File | None
    key: File | None


class Response(NamedTuple):
    """The result of one attempt. The status is 0 if no response arrived."""

    status: int
    document: dict[str, Any]
    retry_after: float = 0.0
    gauges: str = ""
    # The id of the cluster that the attempt reached, as far as it is known.
    cluster: str = ""
    minimums: str = ""
    content: bytes = b""
    cache_control: str = ""

    @property
    def own(self) -> bool:
        """Whether Tallyring wrote it. A proxy may send JSON too, but not with such a reason."""
        if self.status == 200:
            return bool(self.document)
        if 200 < self.status < 400 or self.status > _HIGHEST_STATUS:
            return False
        reason = self.document.get("reason")
        return "applied" in self.document or bool(_REASON.fullmatch(str(reason)))

    @property
    def shed(self) -> bool:
        """Whether the server rejected the request because of its namespace's load."""
        return self.document.get("limit") == "load"

    @property
    def retryable(self) -> bool:
        if "stale" in self.document:  # The outcomes of attribute updates are final.
            return False
        if self.status in (0, 408, 429, 502, 503, 504):
            return True
        if self.own:
            return self.document.get("reason") == "NOT_OWNER"
        # A proxy's maintenance page, or any of its server errors, such as a CDN's 522.
        return self.status // 100 in (2, 5)

    def error(self) -> TallyringError:
        fallback = "UNAVAILABLE" if self.retryable else "BAD_RESPONSE"
        message = f"HTTP {self.status} is not a response of Tallyring; check the server's address"
        if self.status == 413:
            message = "a proxy rejected the request with HTTP 413; raise its limit on bodies"
        document = self.document if self.own else {}
        return TallyringError(document.get("reason", fallback), document.get("message", message))


class Connection(NamedTuple):
    """A connection that one thread has borrowed for one request."""

    server: Server
    http: HTTPConnection
    headers: dict[str, str]


class Transport:
    """Pools keep-alive connections, and rotates to the next server after a failure.

    Thread-safe without locks: it shares only deques and single assignments.
    """

    def __init__(
        self, servers: Sequence[Server], credentials: Credentials, single_call: bool = False
    ) -> None:
        self._servers = servers
        self._credentials = credentials
        self._current = _random.randrange(len(servers))
        # Each idle connection, with the time of its last response.
        self._idle: dict[Server, deque[tuple[HTTPConnection, float]]] = {
            server: deque() for server in servers
        }
        # Each open socket, with the address of its peer.
        self._sockets: MutableMapping[socket.socket, Address] = weakref.WeakKeyDictionary()
        self._failed: dict[Server, Address] = {}
        self._tls: ssl.SSLContext | None = None
        self._closed = single_call
        self._detects_stalls = len(servers) > 1 and not single_call
        self._cluster = ""
        self._retries = _MAX_RETRIES  # Concurrent updates can get lost, which does no harm.
        self._stalls = {each: StallDetector(partial(self._leave, each)) for each in servers}
        self._last_stall: tuple[Server | None, float] = None, 0.0
        self._shared = SharedResults(_parse)

    def call(self, method: str, path: str, body: bytes | None, timeout: float) -> Document:
        """Returns the result of an idempotent request, which it retries until the timeout."""
        deadline = monotonic() + timeout
        send = partial(self._retry, method, path, body, timeout, deadline)
        return self._shared.get((path, body), send, timeout)

    def _retry(
        self, method: str, path: str, body: bytes | None, timeout: float, deadline: float
    ) -> tuple[Document, bytes, str]:
        failures = 0
        while True:
            connection = self.connect(deadline)
            if isinstance(connection, Response):
                response = connection
            else:
                response = self.exchange(connection, method, path, body, deadline)
            if response.status == 200 and response.own:
                self._retries = min(_MAX_RETRIES, self._retries + _RETRIES_PER_SUCCESS)
                return response.document, response.content, response.cache_control
            error = response.error()
            if not response.retryable or error.reason == "BAD_CREDENTIALS":
                raise error
            if response.shed:
                if self._retries < 1:
                    raise error
                self._retries -= 1
            failures += 1
            delay = max(response.retry_after, backoff(failures))
            if monotonic() + delay >= deadline:
                raise TallyringError(
                    "DEADLINE", f"no result within {timeout:g} s; last error: {error}"
                )
            time.sleep(delay)  # Looked up late, because gevent replaces it.

    def connect(self, deadline: float, cluster: str = "") -> Connection | Response:
        """Borrows a connection, or returns the failure. Only `cluster` will accept its write."""
        server = self._servers[self._current]
        if len(self._servers) > 1 and self._stalled() is None:
            deadline = min(deadline, monotonic() + _CONNECT_TIMEOUT / 2)
        try:
            headers = self._headers() | ({"tallyring-cluster-id": cluster} if cluster else {})
            tls = self._tls_context() if server.tls else None
        except (OSError, ValueError) as cause:
            return self._failure(server, "BAD_CREDENTIALS", "cannot load credentials for", cause)
        try:
            http = self._reuse(server) or self._open(server, tls, deadline)
        except ssl.SSLCertVerificationError as cause:
            return self._failure(server, "BAD_CREDENTIALS", "cannot verify", cause)
        except (OSError, HTTPException, ValueError) as cause:
            if isinstance(cause, (socket.timeout, TimeoutError)):
                self._last_stall = server, monotonic()
            return self._failure(server, "UNAVAILABLE", "cannot connect to", cause)
        return Connection(server, http, headers)

    def exchange(
        self, connection: Connection, method: str, path: str, body: bytes | None, deadline: float
    ) -> Response:
        """Sends one request, and returns the connection to the pool."""
        server, http, headers = connection
        sock = http.sock
        deadline = min(deadline, monotonic() + _ATTEMPT_TIMEOUT)
        cluster = self._cluster
        try:
            with self._stalls[server].monitor(sock) if self._detects_stalls else nullcontext():
                sock.settimeout(_remaining(deadline))
                http.request(method, server.prefix + path, body, headers)
                sock.settimeout(_remaining(deadline))
                with http.getresponse() as reply:
                    content = bytearray()
                    while not reply.isclosed() and reply.length != 0:
                        sock.settimeout(_remaining(deadline))
                        chunk = reply.read1(1 << 20)
                        if not chunk and reply.length:
                            raise HTTPException("the response is truncated")
                        content += chunk
        except (OSError, HTTPException) as cause:
            http.close()
            self._failed[server] = self._sockets[sock]
            # They may be as silent, and each would cost another attempt.
            self._close_idle(server)
            failure = self._failure(server, "UNAVAILABLE", "no response from", cause)
            return failure._replace(cluster=cluster)
        if http.sock is not None:
            self._idle[server].append((http, monotonic()))
        if self._closed:
            self.close()
        delay = reply.getheader("retry-after", "")
        retry_after = min(float(delay), _MAX_RETRY_AFTER) if delay.isdecimal() else 0
        gauges = reply.getheader("tallyring-gauges", "")
        minimums = reply.getheader("tallyring-minimums", "")
        cluster = self._note_cluster(server, reply.getheader("tallyring-cluster-id", ""))
        document = _parse(content)
        is_batch = "tallyring-request-id" in headers
        proof = ["applied"] if is_batch else ["ranges_total", "metrics", "stale"]
        if reply.status < 300 and document.keys().isdisjoint(proof):
            document = {}  # It is no outcome, result or definition, so it comes from a proxy.
        response = Response(reply.status, document, retry_after, gauges, cluster, minimums)
        if cache_control := reply.getheader("cache-control", ""):
            response = response._replace(content=bytes(content), cache_control=cache_control)
        if response.retryable or _lacks_ranges(response.document):
            self._rotate(server)
            self._rotate(self._stalled())
        return response

    def close(self) -> None:
        """Closes the idle connections, and each borrowed one when it is returned."""
        self._closed = True
        for server in self._servers:
            self._close_idle(server)

    def close_inherited(self) -> None:
        """Closes a forked child's file descriptors, which leaves the parent's connections open."""
        for sock in list(self._sockets):
            # HTTPConnection.close would wait for a buffer lock that a parent's thread held.
            if sock.fileno() >= 0:
                os.close(sock.detach())

    def _note_cluster(self, server: Server, reported: str) -> str:
        known, self._cluster = self._cluster, reported or self._cluster
        if known and reported and reported != known:
            log.warning(
                "the server %s:%d belongs to a new cluster with the id %s, which replaces %s;"
                " if it was not rebuilt, correct the list of servers",
                server.host,
                server.port,
                reported,
                known,
            )
        return reported or known

    def _stalled(self) -> Server | None:
        """The server that has just been left. No other is, so a retry gets its full timeout."""
        server, since = self._last_stall
        return server if monotonic() - since < _ATTEMPT_TIMEOUT else None

    def _leave(self, server: Server) -> bool:
        """Moves to a healthier server, if this one is silent or cut off from shards."""
        if self._stalled() in (None, server) and (own := self._probe(server)) < _COMPLETE:
            for index, other in enumerate(self._servers):
                if other != server and self._probe(other) > own:
                    self._current, self._last_stall = index, (server, monotonic())
                    return True
        return False

    def _probe(self, server: Server) -> int:
        try:
            tls = self._tls_context() if server.tls else None
            with closing(self._open(server, tls, monotonic() + _PROBE_TIMEOUT)) as http:
                http.request("GET", server.prefix + "/healthz")
                reply = http.getresponse()
                health = _parse(reply.read())
        except (OSError, HTTPException, ValueError):
            return _SILENT
        return _INCOMPLETE if _lacks_ranges(health) or reply.status >= 500 else _COMPLETE

    def _close_idle(self, server: Server) -> None:
        while http := self._reuse(server):
            http.close()

    def _reuse(self, server: Server) -> HTTPConnection | None:
        while True:
            try:
                http, since = self._idle[server].pop()
            except IndexError:
                return None
            # A readable idle socket was closed by the server. A write on it would be in doubt.
            with selectors.DefaultSelector() as selector:
                selector.register(http.sock, selectors.EVENT_READ)
                if monotonic() - since < _IDLE_TIMEOUT and not selector.select(0):
                    return http
            http.close()

    def _open(self, server: Server, tls: ssl.SSLContext | None, deadline: float) -> HTTPConnection:
        address, sock = self._connect(server, deadline)
        if tls:
            http: HTTPConnection = HTTPSConnection(server.host, server.port, context=tls)
            try:
                sock = tls.wrap_socket(sock, server_hostname=server.host)
            except OSError:
                self._failed[server] = address
                raise
        else:
            http = HTTPConnection(server.host, server.port)
        http.sock = sock
        self._sockets[sock] = address
        return http

    def _connect(self, server: Server, deadline: float) -> tuple[Address, socket.socket]:
        """Tries the addresses of a name, starting after the one that last failed to respond."""
        found = socket.getaddrinfo(server.host, server.port, type=socket.SOCK_STREAM)
        families: dict[Address, int] = {each[4]: each[0] for each in found}
        addresses = list(families)
        failed = self._failed.get(server)
        start = addresses.index(failed) + 1 if failed in addresses else 0
        error = OSError("the name has no address")
        for address in addresses[start:] + addresses[:start]:
            try:
                return address, _socket(families[address], address, deadline)
            except OSError as cause:
                error = cause
        raise error

    def _headers(self) -> dict[str, str]:
        headers = {"content-type": "application/json"}
        token = self._credentials.token
        if self._credentials.token_file:
            token = Path(self._credentials.token_file).read_text("utf-8")
        if token := (token or "").strip():
            if not (token.isascii() and token.isprintable()):
                raise ValueError("token: invalid characters (expected: printable ASCII)")
            headers["authorization"] = f"Bearer {token}"
        return headers

    def _tls_context(self) -> ssl.SSLContext:
        if self._tls is None:
            context = ssl.create_default_context(cafile=self._credentials.ca)
            if self._credentials.certificate:
                context.load_cert_chain(self._credentials.certificate, self._credentials.key)
            self._tls = context
        return self._tls

    def _failure(self, server: Server, reason: str, action: str, cause: Exception) -> Response:
        self._rotate(server)
        message = f"{action} {server.host}:{server.port}: {cause}"
        return Response(0, {"reason": reason, "message": message})

    def _rotate(self, failed: Server | None) -> None:
        current = self._current
        if self._servers[current] == failed:
            self._current = (current + 1) % len(self._servers)


def _lacks_ranges(document: dict[str, Any]) -> bool:
    return document.get("ranges_included") != document.get("ranges_total")


def _socket(family: int, address: Address, deadline: float) -> socket.socket:
    sock = socket.socket(family, socket.SOCK_STREAM)
    try:
        sock.settimeout(min(_CONNECT_TIMEOUT, _remaining(deadline)))
        sock.connect(address)
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    except OSError:
        sock.close()
        raise
    return sock


def _remaining(deadline: float) -> float:
    remaining = deadline - monotonic()
    if remaining <= 0:
        raise TimeoutError("timed out")
    return remaining


def _parse(content: bytes | bytearray) -> dict[str, Any]:
    try:
        document = json.loads(content, parse_float=Decimal)
    except (ValueError, RecursionError):
        return {}
    return document if isinstance(document, dict) else {}
