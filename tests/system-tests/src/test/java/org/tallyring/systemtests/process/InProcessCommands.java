package org.tallyring.systemtests.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.OutputStreamAppender;
import com.google.common.base.Throwables;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.sql.Driver;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.List;
import java.util.ServiceLoader;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.LoggerFactory;
import org.tallyring.cli.Tally;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.output.Terminal;

/**
 * Runs {@code tally} client commands in the test JVM, because starting a JVM costs more than most
 * commands. A separate class loader reads {@code tally.jar} and its {@code lib/}, so that a test
 * dependency cannot hide a library that is missing from the distribution.
 *
 * <p>Commands that run until a signal need a process: their shutdown hooks halt the JVM.
 * Thread-safe, but the log messages of concurrent commands go to the one that started last.
 */
public final class InProcessCommands {

  private static final ClassLoader PROGRAM = programLoader();

  private InProcessCommands() {}

  private static ClassLoader programLoader() {
    // DriverManager searches only its first caller's class path, which must be that of the tests.
    DriverManager.getDrivers();
    try {
      URL testClasses = Entry.class.getProtectionDomain().getCodeSource().getLocation();
      URL[] classPath = {BuildPaths.jar().toUri().toURL(), testClasses};
      ClassLoader loader = new URLClassLoader(classPath, ClassLoader.getPlatformClassLoader());
      // Users run without -ea.
      loader.setDefaultAssertionStatus(false);
      return loader;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Runs a command with an empty standard input, and returns its exit code. */
  public static int run(
      List<String> arguments, OutputStream out, OutputStream err, Duration atMost) {
    FutureTask<Object> command =
        new FutureTask<>(() ->
            PROGRAM
                .loadClass(Entry.class.getName())
                .getMethod("run", List.class, OutputStream.class, OutputStream.class)
                .invoke(null, arguments, out, err));
    Thread thread = new Thread(command, "tally " + arguments.get(0));
    thread.setContextClassLoader(PROGRAM);
    thread.setDaemon(true);
    thread.start();
    try {
      return (Integer) command.get(atMost.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      throw new AssertionError(
          arguments + " crashed with " + Throwables.getRootCause(e) + ": " + err, e);
    } catch (TimeoutException e) {
      List<StackTraceElement> stack = List.of(thread.getStackTrace());
      throw new AssertionError(arguments + " exceeded " + atMost + " at " + stack + ": " + err, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted while waiting for " + arguments, e);
    } finally {
      command.cancel(true);
    }
  }

  /** The counterpart of {@link Tally#main} inside the program's class loader. */
  public static final class Entry {

    static {
      // Each of the program's JDBC drivers registers itself when its class is initialized.
      ServiceLoader.load(Driver.class).forEach(driver -> {});
    }

    private Entry() {}

    /** Runs a command. Its warnings are logged to {@code err}, as they are in a process. */
    public static int run(List<String> arguments, OutputStream out, OutputStream err) {
      logTo(err);
      Console console =
          new Console(
              InputStream.nullInputStream(),
              new PrintWriter(out, false, UTF_8),
              new PrintWriter(err, true, UTF_8),
              Terminal.NONE);
      return Tally.run(console, arguments.toArray(String[]::new));
    }

    /** Synchronized, because SLF4J returns a substitute logger while another thread starts it. */
    private static synchronized void logTo(OutputStream err) {
      Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
      root.setLevel(Level.WARN);
      ((OutputStreamAppender<ILoggingEvent>) root.getAppender("STDERR")).setOutputStream(err);
    }
  }
}
