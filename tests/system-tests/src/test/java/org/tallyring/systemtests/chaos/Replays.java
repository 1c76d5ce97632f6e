package org.tallyring.systemtests.chaos;

import static org.awaitility.Awaitility.await;

import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionTimeoutException;
import org.tallyring.proto.v1.Mismatch;
import org.tallyring.proto.v1.RangeVerification;
import org.tallyring.proto.v1.VerifyRangesRequest;
import org.tallyring.proto.v1.VerifyRangesResponse;
import org.tallyring.systemtests.driver.ClusterApi;

/**
 * Compares each range's in-memory state and snapshot with a replay of its journal. This also covers
 * state that counts do not reveal, such as producer sequences and event ids.
 */
public final class Replays {

  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  private Replays() {}

  /** Describes mismatches and unverifiable ranges. Waits for ranges that are being handed off. */
  public static List<String> differences(ClusterApi api) {
    List<String> differences = new ArrayList<>();
    Set<Integer> verified = new HashSet<>();
    int ranges = api.topology().getRangeCount();
    try {
      verifyAll(api, ranges, verified, differences);
    } catch (ConditionTimeoutException unverified) {
      differences.add(
          "ranges %s not verified within %s"
              .formatted(allBut(verified, ranges).getRangeIdsList(), TIMEOUT));
    }
    return differences;
  }

  private static void verifyAll(
      ClusterApi api, int ranges, Set<Integer> verified, List<String> differences) {
    await("all ranges verified")
        .atMost(TIMEOUT)
        .ignoreExceptionsMatching(failure ->
            switch (Status.fromThrowable(failure).getCode()) {
              case UNAVAILABLE, DEADLINE_EXCEEDED -> true;
              default -> false;
            })
        .until(() -> {
          Iterator<VerifyRangesResponse> responses =
              api.admin().verifyRanges(allBut(verified, ranges));
          while (responses.hasNext()) {
            RangeVerification range = responses.next().getRange();
            if (range.getProblem().isEmpty() && verified.add(range.getRangeId())) {
              range.getMismatchesList().stream()
                  .limit(1)
                  .forEach(mismatch -> differences.add(text(range, mismatch)));
            }
          }
          return verified.size() == ranges;
        });
  }

  /** A call ends after a few seconds, so the next one requests only the remaining ranges. */
  private static VerifyRangesRequest allBut(Set<Integer> verified, int ranges) {
    return VerifyRangesRequest.newBuilder()
        .addAllRangeIds(
            IntStream.range(0, ranges).filter(range -> !verified.contains(range)).boxed().toList())
        .build();
  }

  private static String text(RangeVerification range, Mismatch mismatch) {
    return "range %d: %d differences between what it %s and a replay, the first: %s of %s, %d (replayed: %d)"
        .formatted(
            range.getRangeId(),
            range.getMismatchCount(),
            mismatch.hasSnapshot() ? "stored" : "holds",
            mismatch.getWhat(),
            mismatch.getNamespace(),
            mismatch.getStored(),
            mismatch.getReplayed());
  }
}
