package org.tallyring.shardserver.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.Maintenance;
import org.tallyring.proto.v1.Bookie;
import org.tallyring.proto.v1.BookieState;

final class ReplicaSettingTest {

  private static List<Bookie> writable(int count) {
    return Collections.nCopies(
        count, Bookie.newBuilder().setState(BookieState.BOOKIE_STATE_WRITABLE).build());
  }

  @Test
  void aRetrySucceedsAlthoughBookiesHaveFailedSince() {
    Maintenance raised =
        ReplicaSetting.raised(Maintenance.newBuilder().setStorageFormat(7).build(), 5, writable(5));

    assertThat(ReplicaSetting.of(raised)).isEqualTo(5);
    assertThat(ReplicaSetting.raised(raised, 5, writable(3))).isEqualTo(raised);
  }

  @ParameterizedTest
  @CsvSource({
    "7, 0, 5, 4, TOO_FEW_BOOKIES",
    "7, 0, 4, 5, BAD_PARAMETER",
    "7, 0, 0, 5, BAD_PARAMETER",
    "7, 5, 3, 5, BAD_PARAMETER"
  })
  void rejects(int format, int before, int wanted, int bookies, String reason) {
    Maintenance stored =
        Maintenance.newBuilder().setStorageFormat(format).setReplicas(before).build();

    Throwable failure =
        catchThrowable(() -> ReplicaSetting.raised(stored, wanted, writable(bookies)));

    assertThat(Errors.reasonOf(failure).name()).isEqualTo("ERROR_REASON_" + reason);
  }
}
