package org.tallyring.cli;

import static com.tngtech.archunit.core.domain.JavaCall.Predicates.target;
import static com.tngtech.archunit.core.domain.properties.HasName.AndFullName.Predicates.fullNameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.GeneralCodingRules.ACCESS_STANDARD_STREAMS;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import org.junit.jupiter.api.Test;
import org.tallyring.testkit.MainClasses;

/** Keeps the connectors independent of the command line, whose module sees all of them. */
final class ConnectorsArchitectureTest {

  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .importUrls(
              MainClasses.in("connection", "export", "files", "kafka", "mapping", "storage"));

  @Test
  void connectorsDoNotDependOnTheCli() {
    noClasses()
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "org.tallyring.cli..", "org.tallyring.load..", "picocli..", "me.tongfei.progressbar..")
        .check(CLASSES);
  }

  @Test
  void connectorsDoNotPrint() {
    noClasses()
        .should(ACCESS_STANDARD_STREAMS)
        .orShould()
        .callMethodWhere(target(fullNameMatching(".*printStackTrace.*")))
        .check(CLASSES);
  }
}
