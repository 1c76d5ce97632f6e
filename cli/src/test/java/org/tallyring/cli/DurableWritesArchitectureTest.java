package org.tallyring.cli;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.nio.file.CopyOption;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.tallyring.testkit.MainClasses;

/** Covers the modules that write local files. */
final class DurableWritesArchitectureTest {

  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .importUrls(MainClasses.in("access", "cli", "export", "node", "storage"));

  @Test
  void onlyDurableFilesRenames() {
    noClasses()
        .should()
        .callMethod(Files.class, "move", Path.class, Path.class, CopyOption[].class)
        .because("a power loss can undo a rename without an fsync. Use DurableFiles")
        .check(CLASSES);
  }
}
