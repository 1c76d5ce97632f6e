"""Tests exit and fork in separate interpreters."""

import importlib.util
import subprocess
import sys
import textwrap
import unittest

from fake_server import TIMEOUT, ClientTestCase


class ProcessTest(ClientTestCase):
    def run_script(self, script, server=None, exit_timeout=TIMEOUT):
        preamble = (
            "import multiprocessing, os, sys, threading, tallyring\n"
            f"client = tallyring.Client({server or self.server.address!r},"
            f" linger=0.1, exit_timeout={exit_timeout})\n"
        )
        options = ["-B", "-W", "ignore::DeprecationWarning"]
        command = [sys.executable, *options, "-c", preamble + textwrap.dedent(script)]
        process = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT)
        self.assertEqual(process.returncode, 0, process.stderr)
        return process.stderr

    def test_exit_flushes(self):
        stderr = self.run_script("for _ in range(1000): client.record('clicks', 'lamp')")
        self.assertEqual((stderr, self.server.keys()), ("", ["lamp"] * 1000))

    def test_exit_during_an_outage_reports_to_standard_error(self):
        script = "for _ in range(1000): client.record('clicks', 'lamp')"
        lines = self.run_script(script, self.closed_port(), exit_timeout=0).splitlines()
        self.assertEqual(sum("did not count: CLIENT_CLOSED" in line for line in lines), 10)
        self.assertEqual(
            lines[10:], ["990 more increments failed or are in doubt (messages suppressed)"]
        )

    def test_a_child_inherits_no_buffer_lock_connection_or_request_id(self):
        stderr = self.run_script("""
            client.record("clicks", "before")
            client.flush()
            locked, forked = threading.Event(), threading.Event()

            def hold_lock():
                with client._runtime.recorder._lock:
                    client.record("clicks", "buffered")
                    locked.set()
                    forked.wait()

            threading.Thread(target=hold_lock).start()
            locked.wait()
            sockets = list(client._runtime.transport._sockets)
            if os.fork() == 0:
                assert [sock.fileno() for sock in sockets] == [-1]
                client.record("clicks", "child")
                sys.exit()
            os.wait()
            forked.set()
            """)
        self.assertEqual((stderr, self.server.keys()), ("", ["before", "buffered", "child"]))
        before, child, buffered = self.server.requests
        self.assertEqual(buffered.client_port, before.client_port)
        self.assertNotEqual(child.client_port, before.client_port)
        self.assertNotEqual(child.identity[0], before.identity[0])

    def test_a_fork_in_c_shares_no_connection(self):
        self.run_script("""
            import ctypes
            client.count("clicks", "parent")
            if ctypes.PyDLL(None).fork() == 0:
                client.count("clicks", "child")
                sys.exit()
            os.wait()
            client.count("clicks", "parent")
            """)
        before, child, after = (request.client_port for request in self.server.requests)
        self.assertEqual(after, before)
        self.assertNotEqual(child, before)

    def test_a_multiprocessing_worker_flushes_at_exit(self):
        stderr = self.run_script("""
            context = multiprocessing.get_context("fork")
            context.Process(target=client.record, args=("clicks", "worker")).start()
            """)
        self.assertEqual((stderr, self.server.keys()), ("", ["worker"]))

    @unittest.skipUnless(importlib.util.find_spec("gevent"), "needs gevent")
    def test_gevent_may_patch_after_the_constructor_and_before_a_fork(self):
        script = """
            import gevent.monkey
            gevent.monkey.patch_all(ssl=False)
            client.record("clicks", "parent")
            gevent.idle()  # gevent cannot fork while a thread is starting.
            if os.fork() == 0:
                client.record("clicks", "child")
                client.flush()
                gevent.wait(timeout=0.3)  # The parent's batch becomes due.
                sys.exit()
            os.waitpid(-1, 0)
            """
        stderr = self.run_script(script, f"{self.server.address},{self.server.address}")
        self.assertEqual((stderr, self.server.keys()), ("", ["child", "parent"]))
