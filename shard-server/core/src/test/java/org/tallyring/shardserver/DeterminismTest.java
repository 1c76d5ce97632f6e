package org.tallyring.shardserver;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.importer.Location;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.junit.LocationProvider;
import com.tngtech.archunit.lang.ArchRule;
import java.util.Set;
import java.util.regex.Pattern;
import org.tallyring.shardserver.shard.Shard;

/** Keeps the classes of this module from blocking, and from bypassing their {@code Environment}. */
@AnalyzeClasses(locations = DeterminismTest.CoreClasses.class)
final class DeterminismTest {

  static final class CoreClasses implements LocationProvider {
    @Override
    public Set<Location> get(Class<?> test) {
      return Set.of(Location.of(Shard.class.getProtectionDomain().getCodeSource().getLocation()));
    }
  }

  private static final Pattern AMBIENT =
      Pattern.compile(
          String.join(
              "|",
              "System\\.(nanoTime|currentTimeMillis|identityHashCode)",
              "^java\\.time\\.\\w+\\.(now|system)",
              "\\.(Thread|util\\.Timer|\\w*ThreadPoolExecutor|Loop|\\w*Random)\\.<init>",
              "\\.(Executors|ForkJoinPool|ThreadLocalRandom|Stopwatch|LoggingScheduler|SystemEnvironment)\\.",
              "Math\\.random|randomUUID|\\.parallel(Stream)?\\(|\\.ofProcess\\(",
              "\\.Thread\\.(of(Virtual|Platform)|startVirtualThread)\\(",
              "^java\\..*\\.(sleep|wait|await)\\(|Future\\.get\\(",
              "CompletableFuture\\.(orTimeout|completeOnTimeout|delayedExecutor)",
              "CompletableFuture\\.\\w+Async\\((?!.*Executor)"));

  private static final Pattern BLOCKING =
      Pattern.compile(
          String.join(
              "|",
              "^java\\..*\\.await(Nanos|Uninterruptibly)\\(",
              "(Future|Thread)\\.join\\(|Futures\\.get(Unc|C)hecked",
              "LockSupport\\.park|Semaphore\\.acquire|Blocking\\w+\\.(take|put)",
              "\\.Uninterruptibles\\."));

  /** The simulation has one thread. {@code resultNow} reads a future that is known to be done. */
  @ArchTest
  static final ArchRule nothingBlocks =
      noClasses()
          .that()
          // Its history files have the blocking interface of real ones.
          .doNotHaveSimpleName("InMemoryJournal")
          .should()
          .accessTargetWhere(
              DescribedPredicate.<JavaAccess<?>>describe(
                  "the thread blocks",
                  access -> BLOCKING.matcher(access.getTarget().getFullName()).find()));

  @ArchTest
  static final ArchRule threadsClocksAndRandomnessAreInjected =
      noClasses()
          .that()
          // These create the threads, clock and heap of a real process, which the simulation
          // replaces.
          .resideOutsideOfPackages("..shardserver.loop", "..inmemory")
          .and()
          .haveNameNotMatching(".*\\.(ShardClock|HeapMonitor|StateMemory|SystemEnvironment)")
          // Their random values are secrets. That of OverflowCheck affects only counts above 2^62.
          .and()
          .haveNameNotMatching(".*\\.(NewCluster|OverflowCheck)")
          .should()
          .accessTargetWhere(
              DescribedPredicate.<JavaAccess<?>>describe(
                  "the JVM's threads, clocks or randomness are used",
                  access -> AMBIENT.matcher(access.getTarget().getFullName()).find()));
}
