package org.tallyring.cli;

import static com.tngtech.archunit.core.domain.JavaCall.Predicates.target;
import static com.tngtech.archunit.core.domain.properties.HasName.AndFullName.Predicates.fullNameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import org.junit.jupiter.api.Test;
import org.tallyring.testkit.MainClasses;

/** Covers the long-running code outside the shard server, which has the same rule. */
final class SchedulersArchitectureTest {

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
                .importUrls(
                    MainClasses.in("access", "aggregator", "cli", "export", "kafka", "node")));
  }
}
