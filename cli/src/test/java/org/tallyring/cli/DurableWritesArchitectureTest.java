package org.tallyring.cli;

import static com.tngtech.archunit.core.domain.JavaCall.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.type;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.name;
import static com.tngtech.archunit.core.domain.properties.HasOwner.Predicates.With.owner;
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
      new ClassFileImporter().importUrls(MainClasses.in("cli", "export", "node", "rpc", "storage"));

  @Test
  void onlyDurableFilesRenames() {
    noClasses()
        .should()
        .callMethod(Files.class, "move", Path.class, Path.class, CopyOption[].class)
        .because("a power loss can undo a rename without an fsync. Use DurableFiles")
        .check(CLASSES);
  }

  @Test
  void onlyDurableFilesWritesText() {
    noClasses()
        .that()
        // It writes only temporary files, during the build.
        .doNotHaveSimpleName("ClassListRun")
        .should()
        .callMethodWhere(target(owner(type(Files.class))).and(target(name("writeString"))))
        .because("a power loss can empty a file without an fsync. Use DurableFiles")
        .check(CLASSES);
  }
}
