package org.tallyring.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;

final class ListingTest {
  private static String print(OutputFormat format, String key) {
    Listing listing = new Listing("keys", "key");
    listing.add(key);
    StringWriter out = new StringWriter();
    listing.print(format, new PrintWriter(out));
    return out.toString();
  }

  @Test
  void onlyTablesEscapeInvisibleCharacters() {
    String key = "a\u202eb\u200bc\u200dd\u061c\u2028\udb40\udc41\u001b";

    assertThat(print(OutputFormat.TABLE, key))
        .contains("a\\u202eb\\u200bc\\u200dd\\u061c\\u2028\\udb40\\udc41\\u001b");
    assertThat(print(OutputFormat.TSV, key)).contains(key);
  }

  @Test
  void joinersWithinEmojiAndScriptsAreNotEscaped() {
    String key = "\ud83d\udc69\u200d\ud83d\udcbb \u0645\u06cc\u200c\u0631\u0648\u0645";

    assertThat(print(OutputFormat.TABLE, key)).contains(key);
  }
}
