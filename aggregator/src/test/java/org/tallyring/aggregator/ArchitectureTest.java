package org.tallyring.aggregator;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.util.Calendar;
import java.util.Date;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;
import org.tallyring.testkit.MainClasses;

final class ArchitectureTest {

  private static final JavaClasses CLASSES =
      new ClassFileImporter().importUrls(MainClasses.in("aggregator"));

  /** JDK calls whose results depend on more than their arguments. */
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

  @Test
  void mergingIsPure() {
    noClasses()
        .that()
        .resideInAPackage("..merge..")
        .should()
        .dependOnClassesThat()
        .resideOutsideOfPackages(
            "org.tallyring.aggregator.merge..",
            "java.lang..",
            "java.util",
            "java.math",
            "org.jspecify..")
        .check(CLASSES);
    noClasses()
        .that()
        .resideInAPackage("..merge..")
        .should()
        .dependOnClassesThat()
        .areAssignableTo(Thread.class)
        .orShould()
        .accessTargetWhere(AMBIENT_STATE)
        .check(CLASSES);
  }

  @Test
  void theDecisionsOfAdmissionControlArePure() {
    noClasses()
        .that()
        .haveNameMatching(".*\\.overload\\.(CallQueue|ConcurrencyLimit).*")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("java.util.concurrent..", "java.time..", "java.io..", "io.grpc..")
        .orShould()
        .accessTargetWhere(AMBIENT_STATE)
        .check(new ClassFileImporter().importUrls(MainClasses.in("rpc.overload")));
  }

  @Test
  void doesNotDependOnZooKeeperBookKeeperOrTheShardServer() {
    noClasses()
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "org.apache.zookeeper..",
            "org.apache.curator..",
            "org.apache.bookkeeper..",
            "org.tallyring.shardserver..")
        .check(CLASSES);
  }

  @Test
  void onlyThePortKnowsTheHttpServer() {
    noClasses()
        .that()
        .resideOutsideOfPackage("..aggregator.port..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("io.vertx..")
        .check(CLASSES);
  }

  @Test
  void queryLogicDoesNotDependOnTheTransport() {
    noClasses()
        .that()
        .resideInAnyPackage(
            "..collect..", "..route..", "..merge..", "..cache..", "..aggregator.query..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("..aggregator.port..", "..aggregator.grpc..", "..aggregator.web..")
        .check(CLASSES);
  }
}
