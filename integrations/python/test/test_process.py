"""Tests exit and fork in separate interpreters."""

import subprocess
import sys
import textwrap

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
                with client._recorder._lock:
                    client.record("clicks", "buffered")
                    locked.set()
                    forked.wait()

            threading.Thread(target=hold_lock).start()
            locked.wait()
            sockets = list(client._transport._sockets)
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

    def test_a_multiprocessing_worker_flushes_at_exit(self):
        stderr = self.run_script("""
            context = multiprocessing.get_context("fork")
            context.Process(target=client.record, args=("clicks", "worker")).start()
            """)
        self.assertEqual((stderr, self.server.keys()), ("", ["worker"]))
