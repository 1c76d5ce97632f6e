package org.tallyring.cli.option;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.console.failure.CliException;
import org.tallyring.proto.v1.Align;
import org.tallyring.proto.v1.WindowSelector;
import picocli.CommandLine;

final class WindowOptionsTest {

  @Test
  void aSpanMayBeAnsweredByWhatLiesAroundIt() {
    assertThat(selector("--last", "24h", "--align", "around").getAlign())
        .isEqualTo(Align.ALIGN_AROUND);
    assertThat(selector("--last", "24h").getAlign()).isEqualTo(Align.ALIGN_UNSPECIFIED);
  }

  @ParameterizedTest
  @CsvSource({
    "--last=24h --align=left, --align: left",
    "--window=day --align=around, --align: around",
    "--last=24h --at=0000-12-31, --at: 0000-12-31",
    "--window=day --at=+999999999-01-01T00:00:00Z, --at: +999999999-01-01T00:00:00Z",
  })
  void whatCannotBeIsWrongUsage(String options, String message) {
    assertThatThrownBy(() -> selector(options.split(" ")))
        .isInstanceOf(CliException.class)
        .hasMessageStartingWith(message);
  }

  private static WindowSelector selector(String... options) {
    return CommandLine.populateCommand(new WindowOptions(), options).selector();
  }
}
