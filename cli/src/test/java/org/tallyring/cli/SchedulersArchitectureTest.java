package org.tallyring.cli;

import static com.tngtech.archunit.core.domain.JavaCall.Predicates.target;
import static com.tngtech.archunit.core.domain.properties.HasName.AndFullName.Predicates.fullNameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnitAccess;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import org.junit.jupiter.api.Test;
import org.tallyring.testkit.MainClasses;

/** The rules for the executors of long-running code. */
final class SchedulersArchitectureTest {

  /** The shard server has the same rule. */
  @Test
  void schedulersLogFailures() {
    noClasses()
        .should()
        .callCodeUnitWhere(
            target(
                fullNameMatching(
                    ".*(Executors.new\\w*Scheduled|(ScheduledThreadPoolExecutor|java.util.Timer).<init>).*")))
        .because(
            "the JDK's schedulers end a periodic task at its first failure. Use LoggingScheduler")
        .check(
            new ClassFileImporter()
                .importUrls(MainClasses.in("aggregator", "cli", "export", "kafka", "node", "rpc")));
  }

  /**
   * The common pool has one thread on two cores, so one slow task delays all others. {@code
   * orTimeout} and {@code completeOnTimeout} complete on the JDK's timer thread instead.
   */
  @Test
  void nothingRunsInTheCommonPool() {
    JavaClasses classes =
        new ClassFileImporter()
            .importUrls(
                MainClasses.in(
                    "aggregator",
                    "cli",
                    "client",
                    "mapping",
                    "node",
                    "query",
                    "rpc",
                    "shardserver",
                    "topology"));

    assertThat(
            classes.stream()
                .flatMap(type -> type.getCodeUnitAccessesFromSelf().stream())
                .filter(SchedulersArchitectureTest::usesCommonPool)
                .map(JavaAccess::getDescription))
        .as("calls that need an executor of their own")
        .isEmpty();
  }

  private static boolean usesCommonPool(JavaCodeUnitAccess<?> call) {
    String method = call.getTarget().getFullName();
    if (method.matches(".*\\.Complet(ableFuture|ionStage)\\.(\\w+Async|delayedExecutor)\\(.*")) {
      return !method.endsWith(".Executor)");
    }
    // Without these options, a cache uses the pool only for brief maintenance that nothing awaits.
    if (method.matches(".*\\.Caffeine\\.(buildAsync|refreshAfterWrite|removalListener)\\(.*")) {
      return call.getOrigin().getMethodCallsFromSelf().stream()
          .noneMatch(other -> other.getTarget().getFullName().contains(".Caffeine.executor("));
    }
    return method.matches(".*\\.(commonPool|defaultExecutor|parallelStream)\\(\\)")
        || method.matches("java\\.util\\..*\\.parallel\\w*\\(.*");
  }
}
