package org.tallyring.shardserver;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import java.util.regex.Pattern;

/** Keeps the simulated classes from bypassing their {@code Environment}. */
@AnalyzeClasses(locations = ArchitectureTest.ShardClasses.class)
final class DeterminismTest {

  private static final String SIMULATED =
      String.join(
          "|",
          ".*\\.shardserver\\.(ownership|controller|admission|quota)\\..*",
          ".*\\.(Shard|PeerMonitor|FailureDetector|MemberLifecycle|WriteOutages)(\\$.*)?",
          ".*\\.(RangeListing|RangeRankings|RankingSelection|RangeFanOut)(\\$.*)?",
          ".*\\.(ClusterView|Suspicions|InFlightBudget|StateReservation)(\\$.*)?");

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
          .haveNameMatching(SIMULATED)
          // Only an admin call runs its blocking methods, and the simulation makes none.
          .and()
          .doNotHaveSimpleName("HistoryRepair")
          .should()
          .accessTargetWhere(
              DescribedPredicate.<JavaAccess<?>>describe(
                  "the thread blocks",
                  access -> BLOCKING.matcher(access.getTarget().getFullName()).find()));

  @ArchTest
  static final ArchRule threadsClocksAndRandomnessAreInjected =
      noClasses()
          .that()
          .haveNameMatching(SIMULATED)
          // Its random limit is a secret, and affects only counts above 2^62.
          .and()
          .doNotHaveSimpleName("OverflowCheck")
          .should()
          .accessTargetWhere(
              DescribedPredicate.<JavaAccess<?>>describe(
                  "the JVM's threads, clocks or randomness are used",
                  access -> AMBIENT.matcher(access.getTarget().getFullName()).find()));
}
