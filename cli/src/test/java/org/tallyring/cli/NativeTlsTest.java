package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.handler.ssl.OpenSsl;
import org.junit.jupiter.api.Test;

/** The port falls back silently if the native library is missing or does not match Netty. */
final class NativeTlsTest {
  @Test
  void theAggregatorUsesBoringSslOnTheSupportedPlatform() {
    assumeTrue(
        System.getProperty("os.name").equals("Linux")
            && System.getProperty("os.arch").equals("amd64"),
        "the library is shipped only for Linux on x86-64");

    assertThat(OpenSsl.unavailabilityCause()).isNull();
  }
}
