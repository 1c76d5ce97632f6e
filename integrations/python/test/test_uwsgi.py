"""Tests the library under uWSGI, which loads the application once and forks in C."""

import contextlib
import os
import shutil
import signal
import socket
import subprocess
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPConnection
from pathlib import Path

from fake_server import TIMEOUT, ClientTestCase

# Debian's uWSGI with its Python plugin.
UWSGI = shutil.which("uwsgi_python3")
APPLICATION = """
import threading, tallyring, uwsgi
client = tallyring.Client({servers!r})
{startup}
threads = threading.active_count()
uwsgi.post_fork_hook = lambda: {after_fork}

def application(request, respond):
    client.record("clicks", request["PATH_INFO"][1:])
    respond("200 OK", [])
    return [str(threads).encode()]
"""


@unittest.skipUnless(UWSGI or "CI" in os.environ, "needs uwsgi-plugin-python3")
class UwsgiTest(ClientTestCase):
    def start(self, options, startup="", after_fork="None"):
        directory = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, directory)
        servers = [self.server.address] * 2  # Several servers start the stall detector's thread.
        code = APPLICATION.format(servers=servers, startup=startup, after_fork=after_fork)
        (directory / "app.py").write_text(code)
        self.log = directory / "log"
        with socket.create_server(("127.0.0.1", 0)) as listener, self.log.open("w") as log:
            self.port = listener.getsockname()[1]
            options += f" --http-socket fd://{listener.fileno()} --wsgi-file app.py --need-app"
            process = subprocess.Popen(
                [UWSGI, "--processes", "4", *options.split()],
                cwd=directory,
                # With another Python on the PATH, the plugin would load that standard library.
                env={"PYTHONPATH": Path(__file__).resolve().parents[1] / "src"}
                | {"PATH": os.defpath, "PYTHONDONTWRITEBYTECODE": "1"},
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                pass_fds=[listener.fileno()],
                start_new_session=True,
            )
        self.addCleanup(process.wait)
        self.addCleanup(os.killpg, process.pid, signal.SIGKILL)

    def visit(self, key):
        """Records a key, and returns the number of threads after the application's start."""
        with contextlib.closing(HTTPConnection("127.0.0.1", self.port, timeout=TIMEOUT)) as http:
            http.request("GET", f"/{key}")
            return int(http.getresponse().read())

    def assert_all_count(self, options, starts=1):
        self.start(options, "client.record('clicks', 'started')")
        keys = [f"{index:02}" for index in range(100)]
        with ThreadPoolExecutor(4) as pool:
            list(pool.map(self.visit, keys))
        while len(self.server.keys()) < len(keys) + starts:
            self.await_request()
        self.assertEqual(self.server.keys(), keys + ["started"] * starts)
        identities = [request.identity for request in self.server.requests]
        self.assertCountEqual(identities, set(identities))
        self.assertNotIn("uWSGI runs without threads", self.log.read_text())

    def test_workers_count_after_a_record_at_startup(self):
        self.assert_all_count("--master --enable-threads")

    def test_threaded_workers_count_without_a_master(self):
        self.assert_all_count("--threads 2")

    def test_workers_count_if_each_loads_the_application(self):
        self.assert_all_count("--master --enable-threads --lazy-apps", starts=4)

    def test_workers_share_no_connection(self):
        query = "client.count('clicks', 'lamp')"
        self.start("--master --enable-threads", query, after_fork=query)
        for _ in range(5):
            self.await_request()
        self.assertEqual(len(set(self.server.sockets)), 5)

    def test_no_thread_runs_during_the_fork(self):
        self.server.default = 200, {"applied": 1, "duplicate": 0, "counts": [1], "ranges_total": 8}
        calls = "record", "try_record", "record_async", "record_and_count", "count"
        startup = "\n".join(f"client.{call}('clicks', 'lamp')" for call in calls)
        self.start("--master --enable-threads", startup)
        self.assertEqual(self.visit("lamp"), 1)

    def test_the_first_record_reports_disabled_threads(self):
        self.start("--master")
        self.visit("lamp")
        log = self.log.read_text()
        # uWSGI enables threads by default since 2.0.27.
        disabled = "threads support is disabled" in log
        self.assertEqual(log.count("uWSGI runs without threads"), int(disabled))
