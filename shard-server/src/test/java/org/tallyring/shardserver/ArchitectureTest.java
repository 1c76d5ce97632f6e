package org.tallyring.shardserver;

import static com.tngtech.archunit.core.domain.JavaCall.Predicates.target;
import static com.tngtech.archunit.core.domain.properties.HasName.AndFullName.Predicates.fullNameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.importer.Location;
import com.tngtech.archunit.core.importer.Locations;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.junit.LocationProvider;
import com.tngtech.archunit.lang.ArchRule;
import java.util.Set;
import java.util.stream.Stream;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.loop.LoggingScheduler;
import org.tallyring.testkit.MainClasses;

/** The allowed dependencies between the packages of a shard server. */
@AnalyzeClasses(locations = ArchitectureTest.ShardClasses.class)
final class ArchitectureTest {

  static final class ShardClasses implements LocationProvider {
    @Override
    public Set<Location> get(Class<?> test) {
      return Locations.of(MainClasses.in("shardserver"));
    }
  }

  @ArchTest
  static final ArchRule subpackagesAreFreeOfCycles =
      slices().matching("org.tallyring.shardserver.(**)").should().beFreeOfCycles();

  @ArchTest
  static final ArchRule zooKeeperStaysBehindCoordination =
      noClasses()
          .that()
          .resideOutsideOfPackage("..coordination.curator")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("org.apache.zookeeper..", "org.apache.curator..");

  @ArchTest
  static final ArchRule dependenciesRunOneWay =
      noClasses()
          .that()
          .resideInAnyPackage("..coordination..", "..journal..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "org.tallyring.shardserver.engine..",
              "org.tallyring.shardserver.admission..",
              "org.tallyring.shardserver.ownership..",
              "org.tallyring.shardserver.controller..",
              "org.tallyring.shardserver.alert..",
              "org.tallyring.shardserver.grpc..",
              "org.tallyring.shardserver.namespace..",
              "org.tallyring.shardserver.snapshot..",
              "org.tallyring.shardserver.peer..",
              "org.tallyring.shardserver.server..");

  /** They lose their data with the process, and serve only tests and {@code tallyring-test}. */
  @ArchTest
  static final ArchRule serversDoNotUseTheInMemoryStores =
      noClasses()
          .that()
          .haveNameNotMatching(".*\\.InMemory.*")
          .should()
          .dependOnClassesThat()
          .haveNameMatching("org\\.tallyring\\..*\\.InMemory.*");

  /** That constructor starts in the latest format, which would change how old entries apply. */
  @ArchTest
  static final ArchRule replaysChooseTheirFormat =
      noClasses().should().callConstructor(RangeEngine.class, int.class);

  /** The JDK's scheduler hides exceptions, and ends a periodic task at the first one. */
  @ArchTest
  static final ArchRule schedulersLogFailures =
      noClasses()
          .that()
          .doNotBelongToAnyOf(LoggingScheduler.class)
          .should()
          .callCodeUnitWhere(
              target(
                  fullNameMatching(
                      ".*(Executors.new\\w*Scheduled|ScheduledThreadPoolExecutor.<init>).*")));

  @ArchTest
  static final ArchRule theDiagnosisIsPure =
      noClasses()
          .that()
          .resideInAPackage("..shardserver.status..")
          .and()
          .haveNameNotMatching(".*StatusReports.*")
          .should()
          .dependOnClassesThat()
          .haveNameMatching("(java.util.concurrent|java.io|java.net|io.grpc)\\..*|.*InstantSource");

  /** Admission decides from the engine's state alone; ownership does the I/O. */
  @ArchTest
  static final ArchRule admissionKnowsNoJournal =
      noClasses()
          .that()
          .resideInAPackage("..admission..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "org.tallyring.shardserver.journal..",
              "org.tallyring.shardserver.coordination..",
              "org.tallyring.shardserver.ownership..");

  /** Alerts read the events of owned ranges and keep nothing from them. */
  @ArchTest
  static final ArchRule alertsDependOnNoService =
      noClasses()
          .that()
          .resideInAPackage("..alert..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "org.tallyring.shardserver.journal..",
              "org.tallyring.shardserver.controller..",
              "org.tallyring.shardserver.grpc..",
              "org.tallyring.shardserver.namespace..",
              "org.tallyring.shardserver.snapshot..",
              "org.tallyring.shardserver.peer..",
              "org.tallyring.shardserver.server..");

  @ArchTest
  static final ArchRule ownershipKnowsNoServices =
      noClasses()
          .that()
          .resideInAnyPackage("..ownership..", "..controller..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "org.tallyring.shardserver.alert..",
              "org.tallyring.shardserver.grpc..",
              "org.tallyring.shardserver.namespace..",
              "org.tallyring.shardserver.snapshot..",
              "org.tallyring.shardserver.peer..",
              "org.tallyring.shardserver.server..");

  /** The packages that do the work of the gRPC endpoints. The server composes both. */
  private static final String[] SERVICES =
      Stream.of("write", "read", "view", "event", "audit", "correction", "admin", "snapshot")
          .map(name -> "org.tallyring.shardserver." + name)
          .toArray(String[]::new);

  @ArchTest
  static final ArchRule onlyEndpointsAndTheServerUseServices =
      noClasses()
          .that()
          .resideOutsideOfPackages(SERVICES)
          .and()
          .resideOutsideOfPackages(
              "org.tallyring.shardserver.grpc", "org.tallyring.shardserver.server")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(SERVICES);

  @ArchTest
  static final ArchRule onlyTheServerUsesEndpoints =
      classes()
          .that()
          .resideInAPackage("org.tallyring.shardserver.grpc")
          .should()
          .onlyHaveDependentClassesThat()
          .resideInAnyPackage("org.tallyring.shardserver.grpc", "org.tallyring.shardserver.server");
}
