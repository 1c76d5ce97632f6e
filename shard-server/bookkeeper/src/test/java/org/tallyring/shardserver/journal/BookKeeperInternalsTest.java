package org.tallyring.shardserver.journal;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.ReroutedBookKeeper;
import org.apache.bookkeeper.net.BookieId;
import org.junit.jupiter.api.Test;
import org.tallyring.testkit.MainClasses;

/** Limits the code that must be checked when BookKeeper is upgraded; see this module's README. */
final class BookKeeperInternalsTest {

  private static final DescribedPredicate<JavaClass> CLIENT_API =
      resideInAPackage("org.apache.bookkeeper.client.api..")
          .or(
              belongToAnyOf(
                  BookKeeper.class, ReroutedBookKeeper.class, BKException.class, BookieId.class));

  /** The client API cannot list bookies, change a ledger's metadata or name a ledger's thread. */
  private static final String LEDGER_ADAPTERS =
      "AvailableBookies|BookKeeperBookies|BookKeeperJournals|BookieRemoval|DiskMonitor|FileIdentity|Ledgers|ReplicaCopier|ReplicaPlan";

  @Test
  void onlyAdaptersUseInternals() {
    noClasses()
        .that()
        .resideOutsideOfPackages("..journal.bookie", "..journal.transport", "..journal.placement")
        .and()
        .haveNameNotMatching(".*\\.journal\\.ledger\\.(" + LEDGER_ADAPTERS + ")(\\$.*)?")
        .should()
        .dependOnClassesThat(resideInAPackage("org.apache.bookkeeper..").and(not(CLIENT_API)))
        .check(new ClassFileImporter().importUrls(MainClasses.in("shardserver.journal")));
  }
}
