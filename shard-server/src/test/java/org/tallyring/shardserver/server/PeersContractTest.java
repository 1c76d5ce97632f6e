package org.tallyring.shardserver.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.ConnectException;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.v1.RangeStatus;
import org.tallyring.shardserver.failure.Peers;
import org.tallyring.shardserver.ownership.HandOffRefusedException;

/** The contract of {@link Peers}, against the only shard of a cluster with two ranges. */
public abstract class PeersContractTest {
  protected abstract Peers peers();

  protected abstract Member peer();

  protected abstract void stopPeer();

  protected abstract <T> T join(CompletableFuture<T> call);

  @Test
  void aHeartbeatIsRefusedOnceThePeerHasExited() {
    Member peer = peer();
    stopPeer();

    assertThatThrownBy(() -> join(peers().heartbeat(peer)))
        .hasRootCauseInstanceOf(ConnectException.class);
  }

  @Test
  void aLivePeerRespondsAndListsItsRanges() {
    join(peers().heartbeat(peer()));

    assertThat(join(peers().listRanges(peer())))
        .extracting(RangeStatus::getRangeId)
        .containsExactly(0, 1);
  }

  @Test
  void anOwnerKeepsARangeThatIsNotAssignedToTheCaller() {
    assertThatThrownBy(() -> join(peers().handOffs().handOff(peer().getId(), 0, 1)))
        .hasCauseInstanceOf(HandOffRefusedException.class);
  }
}
