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

  /** The driver is an ordinary client. */
  @Test
  void driverDoesNotDependOnServers() {
    noClasses()
        .that()
        .resideInAnyPackage("org.tallyring.load..", "..redis..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("org.tallyring.shardserver..")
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
