package org.tallyring.rpc.authorization;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.proto.v1.CountedIncrement;
import org.tallyring.proto.v1.ListIncrementsResponse;

final class ResponseFilterTest {

  @ParameterizedTest
  @CsvSource({"read:shop,false", "admin:shop,false", "read:*,false", "admin:*,true"})
  void onlyAnOperatorSeesUserAndEventIds(String role, boolean seesIds) {
    CountedIncrement plain = CountedIncrement.newBuilder().setAmount(3).build();
    CountedIncrement whole =
        plain.toBuilder()
            .setUser(ByteString.copyFromUtf8("ada"))
            .setEventId(ByteString.copyFromUtf8("e1"))
            .build();

    assertThat(
            ResponseFilter.visibleTo(
                    new Caller("tester", Grant.parse("role", role), Instant.MAX),
                    ListIncrementsResponse.newBuilder().addIncrements(whole).build())
                .getIncrementsList())
        .containsExactly(seesIds ? whole : plain);
  }
}
