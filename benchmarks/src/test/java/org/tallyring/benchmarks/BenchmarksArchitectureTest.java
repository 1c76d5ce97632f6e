package org.tallyring.benchmarks;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.importer.ImportOption.DoNotIncludeTests;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;

/** Restricts the dependencies of the load driver. */
@AnalyzeClasses(
    packages = {"org.tallyring.benchmarks", "org.tallyring.load"},
    importOptions = DoNotIncludeTests.class)
final class BenchmarksArchitectureTest {

  /** The CLI ships the driver without JMH, and the driver is an ordinary client. */
  @ArchTest
  static final ArchRule driverDoesNotDependOnJmhOrServers =
      noClasses()
          .that()
          .resideInAnyPackage("org.tallyring.load..", "..redis..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "org.openjdk.jmh..",
              "org.tallyring.shardserver..",
              "org.tallyring.benchmarks",
              "org.tallyring.benchmarks.engine..");

  @ArchTest
  static final ArchRule loadDoesNotDependOnProcessOrRedisPackages =
      noClasses()
          .that()
          .resideInAPackage("org.tallyring.load")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("..process..", "..redis..");
}
