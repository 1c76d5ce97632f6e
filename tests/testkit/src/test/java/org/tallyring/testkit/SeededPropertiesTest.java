package org.tallyring.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;
import static org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder.request;

import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;
import org.junit.platform.launcher.core.LauncherFactory;

final class SeededPropertiesTest {

  private static final List<Long> samples = new ArrayList<>();

  /** A fixture that the test runs through the jqwik engine. */
  static final class Sampling {
    @Property(tries = 20)
    void collects(@ForAll long sample) {
      samples.add(sample);
    }
  }

  @Test
  void theSeedDeterminesTheSamplesOfAProperty() {
    assertThat(samplesOf(7)).hasSize(20).isEqualTo(samplesOf(7)).isNotEqualTo(samplesOf(8));
  }

  private static List<Long> samplesOf(long seed) {
    long original = Seed.get();
    System.setProperty("tally.seed", Long.toString(seed));
    try {
      samples.clear();
      LauncherFactory.create()
          .execute(
              request()
                  .selectors(selectClass(Sampling.class))
                  .configurationParameter("jqwik.database", "")
                  .configurationParameter("jqwik.reporting.onlyfailures", "true")
                  .build());
      return List.copyOf(samples);
    } finally {
      System.setProperty("tally.seed", Long.toString(original));
    }
  }
}
