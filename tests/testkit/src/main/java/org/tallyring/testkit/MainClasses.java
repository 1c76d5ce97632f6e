package org.tallyring.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URL;
import java.util.ArrayList;
import java.util.List;

/** Locates production classes for ArchUnit, whose own search lists every file of every jar. */
public final class MainClasses {

  private MainClasses() {}

  /** Returns the directories of some packages, which are named relative to org.tallyring. */
  public static List<URL> in(String... packages) {
    List<URL> all = new ArrayList<>();
    for (String name : packages) {
      List<URL> found =
          MainClasses.class
              .getClassLoader()
              .resources("org/tallyring/" + name.replace('.', '/'))
              .filter(url -> !url.getPath().matches(".*(/test-classes|-tests\\.jar!)/.*"))
              .toList();
      assertThat(found).as("package " + name).isNotEmpty();
      all.addAll(found);
    }
    return all;
  }
}
