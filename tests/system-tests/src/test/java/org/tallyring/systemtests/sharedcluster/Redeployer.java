package org.tallyring.systemtests.sharedcluster;

import java.io.File;
import java.lang.ref.WeakReference;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import org.tallyring.client.Increment;
import org.tallyring.client.Query;
import org.tallyring.client.Quota;
import org.tallyring.client.TallyringClient;
import org.tallyring.topology.window.WindowLevel;

/**
 * Deploys an application in its own class loader, as an application server does, and prints what
 * remains of it. It needs its own JVM, because a thread of the JDK retains only its first caller.
 */
public final class Redeployer {

  private Redeployer() {}

  /** Takes the server and the namespace. Ends once the class loader is collected. */
  public static void main(String[] arguments) throws Exception {
    WeakReference<ClassLoader> loader = deploy(arguments);
    while (loader.get() != null) {
      System.gc();
      LockSupport.parkNanos(Duration.ofMillis(100).toNanos());
    }
    System.out.println("collected");
  }

  private static WeakReference<ClassLoader> deploy(String[] arguments) throws Exception {
    List<URL> urls = new ArrayList<>();
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      urls.add(Path.of(entry).toUri().toURL());
    }
    Thread thread = Thread.currentThread();
    ClassLoader before = thread.getContextClassLoader();
    try (URLClassLoader loader =
        new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
      thread.setContextClassLoader(loader);
      loader
          .loadClass(Application.class.getName())
          .getMethod("run", String.class, String.class)
          .invoke(null, arguments[0], arguments[1]);
      thread.setContextClassLoader(before);
      System.out.println(
          "threads "
              + Thread.getAllStackTraces().keySet().stream()
                  .filter(each -> loader.equals(each.getContextClassLoader()))
                  .map(Thread::getName)
                  .toList());
      return new WeakReference<>(loader);
    }
  }

  /** Uses each of the client's threads, from a thread that outlives it. */
  public static final class Application {

    private Application() {}

    /** Creates a client, and closes it. */
    public static void run(String server, String namespace) {
      CompletableFuture<Object> failed = new CompletableFuture<>();
      try (TallyringClient client =
          TallyringClient.builder()
              .servers(server)
              .namespace(namespace)
              .onFailure(failed::complete)
              .build()) {
        client.recordAsync(Increment.of("clicks", "lamp")).join();
        client.record("clicks", "lamp");
        client.record("misspelled", "lamp");
        failed.join();
        client.decideAsync("clicks", "desk", Quota.per(1, WindowLevel.DAY)).join();
        client.async().query(Query.of("clicks")).join();
        client.flush();
        System.out.println("count " + client.count("clicks", "lamp"));
      }
    }
  }
}
