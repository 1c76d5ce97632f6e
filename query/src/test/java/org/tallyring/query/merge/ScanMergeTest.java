package org.tallyring.query.merge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.CountQuality;
import org.tallyring.proto.internal.v1.GroupId;
import org.tallyring.proto.internal.v1.KeyRow;
import org.tallyring.proto.internal.v1.RangeVersion;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.internal.v1.Sum;
import org.tallyring.query.scan.Aggregate;

final class ScanMergeTest {

  @Test
  void aTotalIsExactUnlessTheFinalSumOverflows() {
    Random random = new Random(55);
    for (int i = 0; i < 200; i++) {
      ScanMerge merge = new ScanMerge(ScanRequest.getDefaultInstance());
      BigInteger expected = BigInteger.ZERO;
      for (int range = 0; range < 4; range++) {
        long count = random.nextLong();
        merge.add(part(range).setTotal(Sum.newBuilder().setCount(count)).build());
        expected = expected.add(BigInteger.valueOf(count));
      }

      assertThat(Aggregate.valueOf(merge.result().getTotal()))
          .isEqualTo(
              expected.bitLength() < Long.SIZE
                  ? OptionalLong.of(expected.longValue())
                  : OptionalLong.empty());
    }
  }

  @Test
  void reportsTheOldestTimeAndTheLargestError() {
    List<ScanResponse> parts =
        new ArrayList<>(
            List.of(
                part(0).setAsOfMillis(20).setRevision(2).setQuality(maxError(9)).build(),
                part(1).setAsOfMillis(10).setRevision(3).setQuality(maxError(4)).build(),
                // A shard without ranges has no time.
                ScanResponse.getDefaultInstance()));
    for (int i = 0; i < parts.size(); i++) {
      Collections.rotate(parts, 1);
      ScanMerge merge = new ScanMerge(ScanRequest.getDefaultInstance());
      parts.forEach(merge::add);

      assertThat(merge.result())
          .extracting(
              ScanResponse::getAsOfMillis,
              ScanResponse::getRevision,
              ScanResponse::getQuality,
              ScanResponse::getRangesCount)
          .containsExactly(10L, 5L, maxError(9), 2);
    }
  }

  @Test
  void theNeighborsOfAllRangesCountAgainstTheLimit() {
    ScanMerge merge =
        new ScanMerge(
            ScanRequest.newBuilder().setRows(RowSelection.newBuilder().setNeighbors(100)).build());
    ScanResponse.Builder part = part(0);
    for (int slice = 0; slice < 1_000; slice++) {
      part.addGroupsBuilder()
          .setId(GroupId.newBuilder().setSlice(slice))
          .addPositionsBuilder()
          .addAllAbove(Collections.nCopies(50, KeyRow.getDefaultInstance()))
          .addAllBelow(Collections.nCopies(50, KeyRow.getDefaultInstance()));
    }
    merge.add(part.build());

    assertThatThrownBy(() -> merge.add(part.build())).hasMessageContaining("100,000 ranked keys");
  }

  private static CountQuality maxError(long error) {
    return CountQuality.newBuilder().setMaxError(error).build();
  }

  private static ScanResponse.Builder part(int rangeId) {
    return ScanResponse.newBuilder().addRanges(RangeVersion.newBuilder().setRangeId(rangeId));
  }
}
