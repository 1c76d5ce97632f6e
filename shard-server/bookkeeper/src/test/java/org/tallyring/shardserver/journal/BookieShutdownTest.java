package org.tallyring.shardserver.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;
import org.tallyring.shardserver.journal.bookie.JournalBookie;
import org.tallyring.testkit.Tier;

@Tag(Tier.EXTENDED)
final class BookieShutdownTest {

  @Test
  void aBookieThatIsNotTheAuditorStopsWithoutATimeout(@TempDir Path directory) throws Exception {
    Logger logger = (Logger) LoggerFactory.getLogger(JournalBookie.class);
    Level level = logger.getLevel();
    ListAppender<ILoggingEvent> events = new ListAppender<>();
    events.start();
    try (LocalBookies cluster = new LocalBookies(directory)) {
      cluster.startBookie("auditor", "", true);
      await().until(() -> hasThread("AuditorBookie-auditor"));
      JournalBookie candidate = cluster.startBookie("candidate", "", true);
      await().until(() -> hasThread("AuditorElector-candidate"));
      logger.setLevel(Level.INFO);
      logger.addAppender(events);

      candidate.close();

      assertThat(events.list).isEmpty();
    } finally {
      logger.detachAppender(events);
      logger.setLevel(level);
    }
  }

  private static boolean hasThread(String name) {
    return Thread.getAllStackTraces().keySet().stream()
        .anyMatch(thread -> thread.getName().equals(name));
  }
}
