package org.tallyring.systemtests.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.LifecycleMethodExecutionExceptionHandler;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.tallyring.load.process.HugePages;
import org.tallyring.testkit.Prerequisites;

/**
 * A JUnit extension that owns the processes of a test class; register it in a static field. It
 * kills them after the class or when the test JVM shuts down, and prints their log tails when a
 * test fails. Shared processes run until the test JVM shuts down. Thread-safe.
 */
public final class Processes
    implements BeforeAllCallback,
        AfterAllCallback,
        TestExecutionExceptionHandler,
        LifecycleMethodExecutionExceptionHandler {

  /**
   * Page faults are slow in a virtual machine, and a growing metaspace causes full collections. The
   * tests of the archive and the image verify the bytecode. As in the launcher, Netty does not
   * initialize Java Flight Recorder, and libraries use sun.misc.Unsafe without a warning.
   */
  private static final List<String> START_OPTIONS =
      Stream.concat(
              HugePages.javaOptions().stream(),
              Stream.of(
                  "-XX:MetaspaceSize=256m",
                  "--sun-misc-unsafe-memory-access=allow",
                  "-XX:+UnlockDiagnosticVMOptions",
                  "-XX:-BytecodeVerificationRemote",
                  "-Dio.netty.jfr.enabled=false",
                  "-Dio.grpc.netty.shaded.io.netty.jfr.enabled=false"))
          .toList();

  private static final int TAIL_LINES = 40;

  private static @Nullable Processes shared;

  private final List<TallyProcess> started = new CopyOnWriteArrayList<>();
  private final AtomicInteger count = new AtomicInteger();
  private final Thread onExit = new Thread(this::killAll, "end-processes");
  private @Nullable Path directory;

  /** Creates a new set of processes for the following classes to share, and kills the previous. */
  public static synchronized Processes shared() {
    if (shared != null) {
      shared.end();
    }
    Processes processes = new Processes();
    try {
      processes.begin("shared");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    shared = processes;
    return processes;
  }

  @Override
  public void beforeAll(ExtensionContext context) throws IOException {
    begin(context.getRequiredTestClass().getSimpleName());
  }

  private void begin(String name) throws IOException {
    Path work = BuildPaths.work().resolve(name);
    deleteTree(work);
    directory = Files.createDirectories(work);
    Runtime.getRuntime().addShutdownHook(onExit);
  }

  @Override
  public void afterAll(ExtensionContext context) {
    end();
  }

  private void end() {
    killAll();
    Runtime.getRuntime().removeShutdownHook(onExit);
  }

  @Override
  public void handleTestExecutionException(ExtensionContext context, Throwable failure)
      throws Throwable {
    printTails();
    throw failure;
  }

  @Override
  public void handleBeforeAllMethodExecutionException(ExtensionContext context, Throwable failure)
      throws Throwable {
    printTails();
    throw failure;
  }

  /** The test class's work directory, initially empty. */
  public Path directory() {
    if (directory == null) {
      throw new IllegalStateException("processes: not begun (expected: a registered extension)");
    }
    return directory;
  }

  /**
   * Starts a {@code tally} command.
   *
   * @param name the name in messages and log file names
   * @param arguments the arguments after {@code tally}
   */
  public TallyProcess start(String name, List<String> jvmOptions, List<String> arguments) {
    return start(name, BuildPaths.jar(), jvmOptions, arguments);
  }

  /** Starts a {@code tally} command from the given jar. */
  public TallyProcess start(
      String name, Path jar, List<String> jvmOptions, List<String> arguments) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(startOptions(jar));
    command.addAll(jvmOptions);
    command.add("-jar");
    command.add(jar.toString());
    command.addAll(arguments);
    return launch(name, command, directory(), Map.of());
  }

  /**
   * Starts a main class from this JVM's class path.
   *
   * @param name the name in messages and log file names
   */
  public TallyProcess startMain(String name, Class<?> program, List<String> arguments) {
    return startMain(name, System.getProperty("java.class.path"), program, arguments);
  }

  /** Starts a main class from the given class path. */
  public TallyProcess startMain(
      String name, String classPath, Class<?> program, List<String> arguments) {
    return launch(name, mainCommand(classPath, program, arguments), directory(), Map.of());
  }

  /** The command that runs a main class. */
  public static List<String> mainCommand(
      String classPath, Class<?> program, List<String> arguments) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(START_OPTIONS);
    command.addAll(List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp"));
    command.add(classPath);
    command.add(program.getName());
    command.addAll(arguments);
    return command;
  }

  /** Starts any program, with additional environment variables. */
  public TallyProcess startProgram(
      String name, List<String> command, Map<String, String> environment) {
    return launch(name, command, directory(), environment);
  }

  /** Options for {@code TALLY_JAVA_OPTS} that enable the class-data archive in scripts. */
  public static String quickStart() {
    return String.join(" ", startOptions(BuildPaths.jar()));
  }

  /** The options that shorten the start of a JVM whose class path begins with this jar. */
  public static List<String> startOptions(Path jar) {
    return Stream.concat(START_OPTIONS.stream(), ClassArchive.jvmOptions(jar).stream()).toList();
  }

  /**
   * Starts a {@code bash} script.
   *
   * @param environment variables added to this JVM's environment
   */
  public TallyProcess startScript(
      Path script, Path workingDirectory, Map<String, String> environment) {
    Prerequisites.programs("bash");
    return launch("script", List.of("bash", script.toString()), workingDirectory, environment);
  }

  private TallyProcess launch(
      String name, List<String> command, Path workingDirectory, Map<String, String> environment) {
    String file = String.format("%03d-%s", count.incrementAndGet(), name);
    Path stdout = directory().resolve(file + ".out");
    Path stderr = directory().resolve(file + ".err");
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(workingDirectory.toFile())
            .redirectOutput(stdout.toFile())
            .redirectError(stderr.toFile());
    builder.environment().putAll(environment);
    try {
      TallyProcess running = new TallyProcess(name, builder.start(), stdout, stderr);
      started.add(running);
      return running;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void killAll() {
    // Reverse start order: clients before servers, and servers before their dependencies.
    for (int i = started.size() - 1; i >= 0; i--) {
      if (started.get(i).isAlive()) {
        started.get(i).kill9();
      }
    }
  }

  private static synchronized List<TallyProcess> sharedProcesses() {
    return shared == null ? List.of() : shared.started;
  }

  private void printTails() {
    List<TallyProcess> all = new ArrayList<>(sharedProcesses());
    all.addAll(started);
    // Only running, failed and the last 3 processes: a test may have started a hundred.
    for (int i = 0; i < all.size(); i++) {
      if (all.get(i).isAlive() || all.get(i).hasFailed() || i >= all.size() - 3) {
        System.out.println(all.get(i).tail(TAIL_LINES));
      }
    }
  }

  private static void deleteTree(Path root) throws IOException {
    if (!Files.exists(root)) {
      return;
    }
    try (Stream<Path> tree = Files.walk(root)) {
      for (Path path : tree.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    }
  }
}
