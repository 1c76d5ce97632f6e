package org.tallyring.shardserver;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ImportOption.DoNotIncludeTests;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Calendar;
import java.util.Date;
import java.util.Set;
import java.util.random.RandomGenerator;

/** The allowed dependencies between the packages of a shard server. */
@AnalyzeClasses(packages = "org.tallyring.shardserver", importOptions = DoNotIncludeTests.class)
final class ArchitectureTest {

  /**
   * Streams that end in an array, and what their signatures throw: protobuf reads and writes them.
   */
  private static final DescribedPredicate<JavaClass> IN_MEMORY_IO =
      belongToAnyOf(
          ByteArrayInputStream.class,
          ByteArrayOutputStream.class,
          IOException.class,
          UncheckedIOException.class);

  /** Calls into the JDK whose results do not depend on their arguments alone. */
  private static final DescribedPredicate<JavaAccess<?>> AMBIENT_STATE =
      DescribedPredicate.describe(
          "the clock, randomness or the environment is read",
          access -> {
            JavaClass owner = access.getTargetOwner();
            return owner.getName().startsWith("java.")
                && (owner.isAssignableTo(RandomGenerator.class)
                    || belongToAnyOf(Runtime.class, Date.class, Calendar.class).test(owner)
                    || (owner.isEquivalentTo(System.class) && !access.getName().equals("arraycopy"))
                    || Set.of("random", "randomUUID", "shuffle", "getDefault")
                        .contains(access.getName()));
          });

  /** A state that is a fold over the journal must not see anything that replay cannot repeat. */
  @ArchTest
  static final ArchRule theEngineIsPure =
      noClasses()
          .that()
          .resideInAPackage("..engine..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "io.grpc..",
              "io.netty..",
              "org.apache.bookkeeper..",
              "org.apache.curator..",
              "org.apache.zookeeper..",
              "java.net..",
              "java.security..",
              "java.nio.channels..",
              "java.nio.file..",
              "java.time..",
              "java.util.concurrent..",
              "org.slf4j..",
              "org.tallyring.shardserver.journal..",
              "org.tallyring.shardserver.coordination..",
              "org.tallyring.shardserver.loop..",
              "org.tallyring.shardserver.ownership..",
              "org.tallyring.shardserver.controller..",
              "org.tallyring.shardserver.alert..",
              "org.tallyring.shardserver.grpc..",
              "org.tallyring.shardserver.server..")
          .orShould()
          .dependOnClassesThat()
          .areAssignableTo(Thread.class)
          .orShould()
          .dependOnClassesThat(resideInAPackage("java.io..").and(not(IN_MEMORY_IO)))
          .orShould()
          .accessTargetWhere(AMBIENT_STATE);

  @ArchTest
  static final ArchRule subpackagesAreFreeOfCycles =
      slices().matching("org.tallyring.shardserver.(**)").should().beFreeOfCycles();

  @ArchTest
  static final ArchRule sketchesStayBehindTheStrategies =
      noClasses()
          .that()
          .resideOutsideOfPackage("..engine.strategy..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("org.apache.datasketches..");

  @ArchTest
  static final ArchRule zooKeeperStaysBehindCoordination =
      noClasses()
          .that()
          .resideOutsideOfPackages("..coordination..", "..journal..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("org.apache.zookeeper..", "org.apache.curator..");

  @ArchTest
  static final ArchRule curatorStaysBehindCoordination =
      noClasses()
          .that()
          .resideOutsideOfPackage("..coordination..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("org.apache.curator..");

  @ArchTest
  static final ArchRule bookKeeperStaysBehindTheJournal =
      noClasses()
          .that()
          .resideOutsideOfPackage("..journal..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("org.apache.bookkeeper..");

  @ArchTest
  static final ArchRule dependenciesRunOneWay =
      noClasses()
          .that()
          .resideInAnyPackage("..coordination..", "..journal..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "org.tallyring.shardserver.engine..",
              "org.tallyring.shardserver.ownership..",
              "org.tallyring.shardserver.controller..",
              "org.tallyring.shardserver.alert..",
              "org.tallyring.shardserver.grpc..",
              "org.tallyring.shardserver.server..");

  /** Alerts read the events of owned ranges and keep nothing from them. */
  @ArchTest
  static final ArchRule alertsAreBesideTheServices =
      noClasses()
          .that()
          .resideInAPackage("..alert..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "org.tallyring.shardserver.journal..",
              "org.tallyring.shardserver.controller..",
              "org.tallyring.shardserver.grpc..",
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
              "org.tallyring.shardserver.server..");

  /** Lists the users of each gRPC subpackage, which a change to it can affect. */
  @ArchTest
  static final ArchRule grpcPackagesAreLayered =
      layeredArchitecture()
          .consideringOnlyDependenciesInLayers()
          .layer("server")
          .definedBy("org.tallyring.shardserver.server..")
          .layer("services")
          .definedBy("org.tallyring.shardserver.grpc")
          .layer("record")
          .definedBy("org.tallyring.shardserver.grpc.record..")
          .layer("event")
          .definedBy("org.tallyring.shardserver.grpc.event..")
          .layer("snapshot")
          .definedBy("org.tallyring.shardserver.grpc.snapshot..")
          .layer("audit")
          .definedBy("org.tallyring.shardserver.grpc.audit..")
          .layer("scan")
          .definedBy("org.tallyring.shardserver.grpc.scan..")
          .layer("namespace")
          .definedBy("org.tallyring.shardserver.grpc.namespace..")
          .layer("peer")
          .definedBy("org.tallyring.shardserver.grpc.peer..")
          .whereLayer("services")
          .mayOnlyBeAccessedByLayers("server")
          .whereLayer("record")
          .mayOnlyBeAccessedByLayers("services")
          .whereLayer("event")
          .mayOnlyBeAccessedByLayers("services")
          .whereLayer("snapshot")
          .mayOnlyBeAccessedByLayers("services")
          .whereLayer("scan")
          .mayOnlyBeAccessedByLayers("services")
          .whereLayer("audit")
          .mayOnlyBeAccessedByLayers("services")
          .whereLayer("namespace")
          .mayOnlyBeAccessedByLayers("services", "record", "event", "snapshot", "audit")
          .whereLayer("peer")
          .mayOnlyBeAccessedByLayers(
              "server", "services", "record", "event", "snapshot", "audit", "namespace");
}
