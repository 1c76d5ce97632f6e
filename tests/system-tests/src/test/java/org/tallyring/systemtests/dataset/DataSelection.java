package org.tallyring.systemtests.dataset;

import java.nio.file.Files;
import java.util.List;
import java.util.stream.Stream;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.testkit.Tier;

/** Selects generated or public data, by the Maven profile and by what is present. */
public final class DataSelection {

  /** The default build replays only public sets up to this size. */
  private static final int SMALL_SET_ROWS = 50_000;

  private DataSelection() {}

  /** Returns whether the profile is {@code soak} and the public sets are present. */
  public static boolean isFullSize() {
    return Tier.isSoak() && Files.isDirectory(BuildPaths.data());
  }

  /** Returns the public set in a {@linkplain #isFullSize full-size} run, else the generated one. */
  public static DataSet choose(DataSet generated, PublicDataSet fullSize) {
    return isFullSize() ? fullSize : generated;
  }

  /**
   * Returns the public sets whose exact counts this build checks: the small ones by default, and
   * all in the profile {@code soak}. Prints a notice and returns none if they are absent.
   */
  public static List<PublicDataSet> publicSets() {
    if (!Files.isDirectory(BuildPaths.data())) {
      System.out.println(
          "No public data sets in "
              + BuildPaths.data()
              + ": system tests use generated data only. Set -Dtally.data=DIRECTORY to add them.");
      return List.of();
    }
    return Stream.of(PublicDataSet.values())
        .filter(set -> Tier.isSoak() || set.validRows() <= SMALL_SET_ROWS)
        .toList();
  }
}
