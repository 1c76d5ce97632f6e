package org.tallyring.client;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import org.junit.jupiter.api.Test;
import org.tallyring.testkit.MainClasses;

final class ClientArchitectureTest {

  private static final JavaClasses CLASSES =
      new ClassFileImporter().importUrls(MainClasses.in("client"));

  @Test
  void clientDoesNotDependOnServerLibraries() {
    noClasses()
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "com.google.common..",
            "org.apache.zookeeper..",
            "org.apache.curator..",
            "org.apache.bookkeeper..",
            "io.vertx..",
            "io.netty..")
        .check(CLASSES);
  }

  @Test
  void topologyAndChannelsDoNotDependOnRecording() {
    noClasses()
        .that()
        .resideInAnyPackage("..client.topology..", "..client.channel..", "..client.loop..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("org.tallyring.client", "..client.recording..")
        .check(CLASSES);
  }

  @Test
  void onlyTallyringMetricsDependsOnMicrometer() {
    noClasses()
        .that()
        .doNotHaveFullyQualifiedName("org.tallyring.client.TallyringMetrics")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("io.micrometer..")
        .orShould()
        .dependOnClassesThat()
        .haveFullyQualifiedName("org.tallyring.client.TallyringMetrics")
        .check(CLASSES);
  }

  @Test
  void recordingExposesOnlyItsEntryPoints() {
    classes()
        .that()
        .resideInAPackage("..client.recording..")
        .and()
        .arePublic()
        .should()
        .haveNameMatching(
            ".*\\.(CountedOutcome|Labels|MetricCatalog|Recorder|RecordingSettings|Row(.Kind|Quota|Resolver)?|SourceSection)")
        .check(CLASSES);
  }

  @Test
  void onlyNetworkLoopUsesTheSystemClock() {
    noClasses()
        .that()
        .doNotHaveFullyQualifiedName("org.tallyring.client.loop.NetworkLoop")
        .should()
        .callMethod(System.class, "nanoTime")
        .orShould()
        .callMethod(System.class, "currentTimeMillis")
        .orShould()
        .callMethod(Thread.class, "sleep", long.class)
        .check(CLASSES);
  }
}
