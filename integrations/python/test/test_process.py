"""Tests exit and fork in separate interpreters."""

import importlib.util
import signal
import subprocess
import sys
import textwrap
import unittest

from fake_server import TIMEOUT, ClientTestCase

# Python runs the handler of a signal that arrives just before a wait only once that wait ends.
IDLE = "while True: threading.Event().wait(0.05)"


class ProcessTest(ClientTestCase):
    def run_script(self, script, server=None, exit_timeout=TIMEOUT, returncode=0):
        preamble = (
            "import multiprocessing, os, sys, threading, tallyring\n"
            f"client = tallyring.Client({server or self.server.address!r},"
            f" linger=0.1, exit_timeout={exit_timeout})\n"
        )
        options = ["-B", "-W", "ignore::DeprecationWarning"]
        command = [sys.executable, *options, "-c", preamble + textwrap.dedent(script)]
        process = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT)
        self.assertEqual(process.returncode, returncode, process.stderr)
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

    def terminate(self, script, returncode=-signal.SIGTERM, **options):
        """Runs a script in which `stop()` buffers 1,000 increments and sends SIGTERM."""
        stop = """
            import signal
            def stop(number=signal.SIGTERM):
                for _ in range(1000): client.record("clicks", "lamp")
                os.kill(os.getpid(), number)
            """
        script = textwrap.dedent(stop) + textwrap.dedent(script)
        return self.run_script(script, returncode=returncode, **options)

    def test_sigterm_flushes_every_client_and_then_kills(self):
        stderr = self.terminate(f"""
            import atexit
            atexit.register(print, "a signal skips atexit", file=sys.stderr)
            tallyring.Client().close()
            tallyring.Client({self.server.address!r}, linger=0.1).record("clicks", "desk")
            threading.Thread(target=stop).start()
            {IDLE}
            """)
        self.assertEqual((stderr, self.server.keys()), ("", ["desk"] + ["lamp"] * 1000))

    def test_sigterm_flushes_at_every_line_of_an_unfinished_call(self):
        self.run_script("""
            import itertools, signal
            def record_until(line):
                lines = itertools.count()
                def trace(frame, event, _):
                    if event == "line" and frame.f_code.co_name in ("add", "_add"):
                        if next(lines) == line:
                            signal.raise_signal(signal.SIGTERM)
                    return trace
                client.record("clicks", "lamp")
                sys.settrace(trace)
                while True: client.record("clicks", "desk")
            for line in range(15):
                if os.fork() == 0:
                    record_until(line)
                assert os.WTERMSIG(os.wait()[1]) == signal.SIGTERM
            """)
        self.assertEqual(self.server.keys().count("lamp"), 15)

    def test_sighup_flushes_a_client_that_another_thread_created(self):
        script = f"""
            import os, signal, threading
            signal.signal(signal.SIGHUP, signal.SIG_DFL)  # The tests may run under nohup.
            import tallyring
            def work():
                tallyring.Client({self.server.address!r}, linger=0.1).record("clicks", "lamp")
                os.kill(os.getpid(), signal.SIGHUP)
            threading.Thread(target=work).start()
            {IDLE}
            """
        command = [sys.executable, "-B", "-c", textwrap.dedent(script)]
        process = subprocess.run(command, timeout=TIMEOUT)
        self.assertEqual((process.returncode, self.server.keys()), (-signal.SIGHUP, ["lamp"]))

    def test_sigterm_during_an_outage_reports_to_standard_error(self):
        stderr = self.terminate("stop()", server=self.closed_port(), exit_timeout=0)
        self.assertIn("990 more increments failed", stderr)

    def test_the_handlers_of_the_application_decide_how_it_ends(self):
        for handler in (
            "signal.signal(signal.SIGTERM, signal.SIG_IGN)",
            "signal.signal(signal.SIGTERM, lambda *_: None)",
            "previous = signal.signal(signal.SIGTERM, lambda *details: previous(*details))",
            "signal.signal(signal.SIGTERM, signal.SIG_DFL); faulthandler.register(signal.SIGTERM)",
            "os.getpid = lambda: 1; os.kill = lambda _, number: signal.raise_signal(number)",
        ):
            with self.subTest(handler):
                earlier = len(self.server.keys())
                script = f"import faulthandler; {handler}; tallyring.Client(); stop(); stop()"
                self.terminate(script, returncode=0)
                self.assertEqual(len(self.server.keys()) - earlier, 2000)

    def test_a_terminated_pool_flushes(self):
        stderr = self.run_script("""
            def work(key): client.record("clicks", key)
            with multiprocessing.get_context("fork").Pool(2) as pool:
                pool.map(work, ["lamp"] * 100)
            """)
        self.assertEqual((stderr, self.server.keys()), ("", ["lamp"] * 100))

    def test_a_child_does_not_miss_a_signal_right_after_its_fork(self):
        self.run_script(f"""
            import signal
            for _ in range(50):
                if (child := os.fork()) == 0:
                    signal.alarm(10)
                    {IDLE}
                os.kill(child, signal.SIGTERM)
                assert os.WTERMSIG(os.wait()[1]) == signal.SIGTERM
            """)

    @unittest.skipUnless(importlib.util.find_spec("gevent"), "needs gevent")
    def test_sigterm_flushes_while_the_event_loop_of_gevent_waits(self):
        stderr = self.terminate("""
            import gevent.monkey
            gevent.monkey.patch_all(ssl=False)
            client.record("clicks", "lamp")
            gevent.get_hub().loop.run_callback(signal.raise_signal, signal.SIGTERM)
            gevent.sleep(600)
            """)
        self.assertEqual((stderr, self.server.keys()), ("", ["lamp"]))
