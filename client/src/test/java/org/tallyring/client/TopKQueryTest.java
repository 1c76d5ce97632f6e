package org.tallyring.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.util.Map;
import org.junit.jupiter.api.Test;

@SuppressWarnings("deprecation") // The deprecated API must keep working.
final class TopKQueryTest {

  private static final TopKQuery GERMAN =
      TopKQuery.of("views", WindowSelection.allTime()).where("country=DE");

  @Test
  void combinesFiltersOnSeveralLabels() {
    assertThat(GERMAN.where("device=phone").toRequest("shop").getLabelsMap())
        .isEqualTo(Map.of("country", "DE", "device", "phone"));
  }

  @Test
  void rejectsASecondFilterOnTheSameLabel() {
    assertThatExceptionOfType(TallyringException.class)
        .isThrownBy(() -> GERMAN.where("country=FR"))
        .withMessageContaining("where: country twice (expected: each label once)");
  }
}
