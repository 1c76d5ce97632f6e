package org.tallyring.benchmarks;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import org.junit.jupiter.api.Test;
import org.tallyring.testkit.MainClasses;

/** Restricts the dependencies of the load driver. */
final class BenchmarksArchitectureTest {

  private static final JavaClasses CLASSES =
      new ClassFileImporter().importUrls(MainClasses.in("benchmarks", "load"));

  /** The CLI ships the driver without JMH, and the driver is an ordinary client. */
  @Test
  void driverDoesNotDependOnJmhOrServers() {
    noClasses()
        .that()
        .resideInAnyPackage("org.tallyring.load..", "..redis..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "org.openjdk.jmh..",
            "org.tallyring.shardserver..",
            "org.tallyring.benchmarks",
            "org.tallyring.benchmarks.engine..")
        .check(CLASSES);
  }

  @Test
  void loadDoesNotDependOnProcessOrRedisPackages() {
    noClasses()
        .that()
        .resideInAPackage("org.tallyring.load")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("..process..", "..redis..")
        .check(CLASSES);
  }
}
