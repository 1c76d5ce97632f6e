package org.tallyring.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.GetSourcePositionsRequest;
import org.tallyring.proto.v1.GetSourcePositionsResponse;

/** A failover loses the lease of a lock, so that another command can take it. */
final class ImportLockTest {

  private final List<String> parts = new ArrayList<>(List.of(Segment.prefix(1)));
  private final List<String> notes = new ArrayList<>();
  private boolean isTaken;

  @Test
  void aCommandDoesNotCountWhileAnotherHasItsLock() {
    try (ImportLock lock = new ImportLock("shop", this::respond, request -> {}, notes::add)) {
      lock.requireUndisturbed(2);
      isTaken = true;

      assertThatThrownBy(() -> lock.requireUndisturbed(2)).hasMessageContaining("another import");
    }
    assertThat(notes).isEmpty();
  }

  @Test
  void aCommandDoesNotCountAfterAnotherHasImportedAndReleasedItsLock() {
    try (ImportLock lock = new ImportLock("shop", this::respond, request -> {}, notes::add)) {
      parts.add(Segment.prefix(2));

      assertThatThrownBy(() -> lock.requireUndisturbed(2)).hasMessageContaining("another import");
    }
  }

  private GetSourcePositionsResponse respond(GetSourcePositionsRequest request) {
    GetSourcePositionsResponse.Builder response = GetSourcePositionsResponse.newBuilder();
    parts.stream()
        .filter(part -> part.startsWith(request.getPartPrefix()))
        .forEach(part -> response.addPositionsBuilder().setPart(part));
    return response.setIsLocked(request.getLockHolder() != 0 && isTaken).build();
  }
}
