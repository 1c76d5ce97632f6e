package org.tallyring.cli.logging;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Instant;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.slf4j.event.KeyValuePair;

/** Tests the log line format of logback.xml. */
final class LogLineTest {

  private static String line(KeyValuePair... pairs) throws Exception {
    return line("org.example.Worker", null, pairs);
  }

  private static String line(String logger, @Nullable Throwable failure, KeyValuePair... pairs)
      throws Exception {
    LoggerContext context = new LoggerContext();
    JoranConfigurator configurator = new JoranConfigurator();
    configurator.setContext(context);
    configurator.doConfigure(LogLineTest.class.getResource("/logback.xml"));
    Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
    ConsoleAppender<ILoggingEvent> appender =
        (ConsoleAppender<ILoggingEvent>) root.getAppender("STDERR");
    LoggingEvent event =
        new LoggingEvent("", context.getLogger(logger), Level.WARN, "not copied", failure, null);
    event.setInstant(Instant.parse("2026-01-02T03:04:05.006Z"));
    for (KeyValuePair pair : pairs) {
      event.addKeyValuePair(pair);
    }
    return new String(appender.getEncoder().encode(event), UTF_8);
  }

  @Test
  void lineHasTimeLevelLoggerAndMessage() throws Exception {
    assertThat(line()).isEqualTo("2026-01-02T03:04:05.006Z WARN  Worker: not copied\n");
  }

  @Test
  void keyValuePairsFollowTheMessage() throws Exception {
    assertThat(line(new KeyValuePair("ledgerId", 7), new KeyValuePair("reason", "no bookie")))
        .isEqualTo(
            "2026-01-02T03:04:05.006Z WARN  Worker: not copied ledgerId=\"7\" reason=\"no bookie\"\n");
  }

  @Test
  void libraryIoFailureIsSummarizedOnOneLine() throws Exception {
    IOException failure = new IOException("no answer", new ConnectException("refused"));

    assertThat(line("org.example.Worker", new CompletionException(failure)))
        .endsWith("Worker: not copied (IOException: no answer; ConnectException: refused)\n");
    assertThat(line("org.example.Worker", new IllegalStateException("no bookie", failure)))
        .contains("Worker: not copied (IllegalStateException: no bookie; IOException: no answer;")
        .hasLineCount(1);
  }

  @Test
  void defectsAndTallyringFailuresKeepTheirStackTraces() throws Exception {
    String here = "\tat org.tallyring.cli.logging.LogLineTest.defects";

    assertThat(line("org.example.Worker", new NullPointerException()))
        .contains("not copied\njava.lang.NullPointerException\n" + here);
    assertThat(line("org.tallyring.Worker", new IOException("full")))
        .contains("not copied\njava.io.IOException: full\n" + here);
  }
}
