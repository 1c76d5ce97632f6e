package org.tallyring.cli.logging;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.spi.FilterReply;
import java.io.IOException;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class KnownNoiseTest {

  @Test
  void onlyTheKnownMessagesAreDropped() {
    String journal = "org.apache.bookkeeper.bookie.Journal";
    assertThat(
            decide(
                journal,
                "Problems reading from f (this is okay if it is the first time starting this"
                    + " bookie)",
                null))
        .isEqualTo(FilterReply.DENY);
    assertThat(decide(journal, "Problems reading from f", new IOException("disk")))
        .isEqualTo(FilterReply.NEUTRAL);
    assertThat(decide("org.tallyring.shard", "okay if it is the first time", null))
        .isEqualTo(FilterReply.NEUTRAL);
  }

  @Test
  void matchesAKnownExceptionInTheCauseChain() {
    assertThat(
            decide(
                "org.apache.bookkeeper.bookie.BookieImpl",
                "Exception during shutdown",
                new IllegalStateException(new RejectedExecutionException("terminated"))))
        .isEqualTo(FilterReply.DENY);
  }

  @Test
  void anUnreachableVoterIsLoggedUnlessItIsExpected() {
    Logger logger = new LoggerContext().getLogger("org.apache.zookeeper.ClientCnxn");
    LoggingEvent event = new LoggingEvent("caller", logger, Level.WARN, "refused", null, null);
    KnownNoise.expectAbsentVoters(true);
    FilterReply whileStarting = new KnownNoise().decide(event);
    KnownNoise.expectAbsentVoters(false);

    assertThat(whileStarting).isEqualTo(FilterReply.DENY);
    assertThat(new KnownNoise().decide(event)).isEqualTo(FilterReply.NEUTRAL);
  }

  @Test
  void aVoterJoinsSilentlyButAGapInItsProposalsIsLogged() {
    String database = "org.apache.zookeeper.server.ZKDatabase";
    String learner = "org.apache.zookeeper.server.quorum.Learner";

    assertThat(decide(database, "Unable to find proposals from txnlog for zxid: 0x0", null))
        .isEqualTo(FilterReply.DENY);
    assertThat(decide(learner, "Got zxid 0x100000726 expected 0x1", null))
        .isEqualTo(FilterReply.DENY);
    assertThat(decide(learner, "Got zxid 0x100000726 expected 0x100000720", null))
        .isEqualTo(FilterReply.NEUTRAL);
  }

  private static FilterReply decide(String name, String message, @Nullable Throwable failure) {
    Logger logger = new LoggerContext().getLogger(name);
    return new KnownNoise()
        .decide(new LoggingEvent("caller", logger, Level.ERROR, message, failure, null));
  }
}
