package org.tallyring.cli.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class StartedPartsTest {

  private final List<String> closed = new ArrayList<>();
  private final StartedParts parts = new StartedParts();

  @Test
  void closesAllPartsInReverseOrderDespiteFailures() {
    IOException second = new IOException("second");
    IOException third = new IOException("third");
    parts.push(() -> closed.add("first"));
    parts.push(() -> failToClose("second", second));
    parts.push(() -> failToClose("third", third));

    assertThatThrownBy(parts::close).isInstanceOf(IllegalStateException.class).hasCause(third);

    assertThat(closed).containsExactly("third", "second", "first");
    assertThat(third).hasSuppressedException(second);
  }

  @Test
  void closeFailureDoesNotMaskTheStartFailure() {
    IOException stuck = new IOException("stuck");
    IOException notStarted = new IOException("port in use");
    parts.push(() -> failToClose("part", stuck));

    parts.closeAfter(notStarted);

    assertThat(notStarted.getSuppressed()).singleElement().extracting("cause").isEqualTo(stuck);
  }

  private void failToClose(String part, IOException failure) throws IOException {
    closed.add(part);
    throw failure;
  }
}
