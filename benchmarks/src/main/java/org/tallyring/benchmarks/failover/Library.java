package org.tallyring.benchmarks.failover;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** A client library that writes from a child process. */
enum Library {
  PYTHON("Python", "python3", "writer.py"),
  NODE("Node.js", "node", "writer.mjs");

  final String title;
  private final String interpreter;
  private final String script;

  Library(String title, String interpreter, String script) {
    this.title = title;
    this.interpreter = interpreter;
    this.script = script;
  }

  /** Starts a client that uses the first aggregator until it fails. */
  Writer start(Path scripts, List<String> aggregators) throws IOException {
    return new Writer(
        new ProcessBuilder(
                interpreter, scripts.resolve(script).toString(), String.join(",", aggregators))
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start());
  }

  /** Sends a line per increment. The script echoes it once it is durable, or exits on a failure. */
  static final class Writer implements AutoCloseable {

    private final Process process;
    private final PrintWriter input;
    private final Map<String, CompletableFuture<String>> inFlight = new ConcurrentHashMap<>();

    private Writer(Process process) {
      this.process = process;
      input = new PrintWriter(process.outputWriter(), /* autoFlush= */ true);
      new Thread(() -> process.inputReader().lines().forEach(this::acknowledge)).start();
    }

    CompletableFuture<?> record(String metric, String key, long number) {
      String line = metric + " " + key + " " + number;
      CompletableFuture<String> result = new CompletableFuture<>();
      inFlight.put(line, result);
      input.println(line);
      return result;
    }

    private void acknowledge(String line) {
      Objects.requireNonNull(inFlight.get(line), line).complete(line);
      inFlight.remove(line);
    }

    /** Waits for the increments in flight. */
    void flush() throws IOException {
      var all = CompletableFuture.allOf(inFlight.values().toArray(CompletableFuture<?>[]::new));
      CompletableFuture.anyOf(all, process.onExit()).join();
      if (!process.isAlive()) {
        throw new IOException("a library's writer has exited; see its error above");
      }
    }

    @Override
    public void close() throws IOException {
      flush();
      input.close();
    }
  }
}
