package org.tallyring.shardserver.engine;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ImportOption.DoNotIncludeTests;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.junit.CacheMode;
import com.tngtech.archunit.lang.ArchRule;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Calendar;
import java.util.Date;
import java.util.Set;
import java.util.random.RandomGenerator;

/** The engine is pure, and its packages are free of cycles. */
@AnalyzeClasses(
    packages = "org.tallyring.shardserver",
    importOptions = DoNotIncludeTests.class,
    // Cached classes would slow down each full collection of HeapAccountTest.
    cacheMode = CacheMode.PER_CLASS)
final class EngineArchitectureTest {

  /** Protobuf needs the array streams, and the exceptions that their signatures declare. */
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
              "org.slf4j..")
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
}
