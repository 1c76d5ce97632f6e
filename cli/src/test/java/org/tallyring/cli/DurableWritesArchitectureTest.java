package org.tallyring.cli;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.importer.ImportOption.DoNotIncludeTests;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import java.nio.file.CopyOption;
import java.nio.file.Files;
import java.nio.file.Path;

/** Covers the modules that write local files. */
@AnalyzeClasses(
    packages = {
      "org.tallyring.access",
      "org.tallyring.cli",
      "org.tallyring.export",
      "org.tallyring.standalone",
      "org.tallyring.storage"
    },
    importOptions = DoNotIncludeTests.class)
final class DurableWritesArchitectureTest {

  @ArchTest
  static final ArchRule onlyDurableFilesRenames =
      noClasses()
          .should()
          .callMethod(Files.class, "move", Path.class, Path.class, CopyOption[].class)
          .because("a power loss can undo a rename without an fsync. Use DurableFiles");
}
