package org.tallyring.cli;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.GeneralCodingRules.NO_CLASSES_SHOULD_ACCESS_STANDARD_STREAMS;

import com.tngtech.archunit.core.importer.ImportOption.DoNotIncludeTests;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;

/** Keeps the connectors independent of the command line, whose module sees all of them. */
@AnalyzeClasses(
    packages = {
      "org.tallyring.connection",
      "org.tallyring.export",
      "org.tallyring.files",
      "org.tallyring.kafka",
      "org.tallyring.mapping",
      "org.tallyring.storage"
    },
    importOptions = DoNotIncludeTests.class)
final class ConnectorsArchitectureTest {

  @ArchTest
  static final ArchRule connectorsDoNotDependOnTheCli =
      noClasses()
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "org.tallyring.cli..",
              "org.tallyring.console..",
              "org.tallyring.load..",
              "picocli..",
              "me.tongfei.progressbar..");

  @ArchTest static final ArchRule connectorsDoNotPrint = NO_CLASSES_SHOULD_ACCESS_STANDARD_STREAMS;
}
