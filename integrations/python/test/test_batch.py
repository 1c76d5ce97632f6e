"""Tests the outcome of each increment after a sequence of attempts, without I/O."""

import unittest

from fake_server import outcomes
from tallyring import Increment, TallyringError
from tallyring._batch import Batch, RequestIds
from tallyring._callbacks import OutcomeFuture
from tallyring._transport import Response

LOST = (0, {})
FAILED = ("DEADLINE", False)
IN_DOUBT = ("DEADLINE", True)
REJECTED = ("BELOW_MINIMUM", False)


def settle(size, *responses):
    """Returns the outcomes once the responses have arrived and the deadline has passed."""
    batch = Batch(0, reporter=None)
    futures = [OutcomeFuture(callbacks=None) for _ in range(size)]
    for future in futures:
        batch.add(Increment("clicks", "lamp"), b"{}", future)
    for response in responses:
        batch.start_attempt(RequestIds())
        batch.apply(Response(*response))
    batch.abandon(TallyringError("DEADLINE", "expired"))
    return [(e.reason, e.in_doubt) if (e := f.exception()) else f.result() for f in futures]


class BatchTest(unittest.TestCase):
    def test_each_event_has_its_own_outcome(self):
        response = outcomes(200, "applied", "duplicate", "rejected")
        self.assertEqual(settle(3, response), ["applied", "duplicate", REJECTED])

    def test_a_duplicate_after_a_lost_response_is_applied(self):
        self.assertEqual(settle(1, LOST, outcomes(200, "duplicate")), ["applied"])

    def test_a_duplicate_after_being_left_out_is_a_duplicate(self):
        responses = outcomes(503, "left_out", "applied"), outcomes(200, "duplicate", "duplicate")
        self.assertEqual(settle(2, *responses), ["duplicate", "applied"])

    def test_a_partial_failure_keeps_its_outcomes_at_the_deadline(self):
        response = outcomes(503, "applied", "left_out", "in_doubt", "rejected")
        self.assertEqual(settle(4, response), ["applied", FAILED, IN_DOUBT, REJECTED])

    def test_a_retry_can_count_a_rejected_event(self):
        responses = outcomes(503, "rejected", "left_out"), outcomes(200, "applied", "applied")
        self.assertEqual(settle(2, *responses), ["applied", "applied"])

    def test_doubt_outlasts_later_attempts_that_change_nothing(self):
        for later in outcomes(503, "left_out"), (401, {"reason": "UNKNOWN_CALLER"}):
            self.assertEqual(settle(1, LOST, later), [IN_DOUBT])

    def test_a_full_disk_is_definite_unless_an_earlier_attempt_is_in_doubt(self):
        row = {"index": 0, "outcome": "in_doubt", "reason": "DISK_FULL"}
        full = 507, {"applied": 0, "duplicate": 0, "in_doubt": 1, "rows": [row]}
        self.assertEqual(settle(1, full), [FAILED])
        self.assertEqual(settle(1, LOST, full), [IN_DOUBT])

    def test_a_response_without_rows_is_in_doubt_unless_it_changed_nothing(self):
        for response, expected in [
            ((429, {"applied": 0, "duplicate": 0}), FAILED),
            ((404, {}), FAILED),
            ((507, {"reason": "NAMESPACE_FULL"}), FAILED),
            ((507, {}), IN_DOUBT),
            ((503, {"applied": 1, "duplicate": 0}), IN_DOUBT),
            ((503, {"applied": 0, "duplicate": 0, "in_doubt": 2}), IN_DOUBT),
            ((429, {}), IN_DOUBT),
            ((500, {}), IN_DOUBT),
            ((200, {}), IN_DOUBT),
            ((200, {"applied": 2, "duplicate": 0, "rows": [7]}), IN_DOUBT),
        ]:
            with self.subTest(response):
                self.assertEqual(settle(2, response), [expected] * 2)

    def test_a_batch_closes_after_100_ms_or_before_1_mib(self):
        batch = Batch(5.0, reporter=None)
        self.assertEqual([batch.accepts(t) for t in (4.8, 5.09, 5.11)], [False, True, False])
        batch.add(Increment("clicks", "lamp"), bytes((1024 - 64) * 1024), None)
        self.assertFalse(batch.accepts(5.0))
