package org.tallyring.aggregator.web;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.tallyring.aggregator.web.http.Reply;
import org.tallyring.proto.v1.Dimension;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.Window;

final class RenderedResultsTest {
  private final RenderedResults results = new RenderedResults();

  private RenderedResults.Rendered render(int k, long count, long asOfSeconds, boolean strings) {
    QueryResponse.Builder result = QueryResponse.newBuilder();
    result
        .getLabelBuilder()
        .setWindow(Window.WINDOW_ALL)
        .getAsOfTimeBuilder()
        .setSeconds(asOfSeconds);
    result.addDimensionsBuilder().setKind(Dimension.Kind.KIND_KEY);
    result.getTotalBuilder().addRowsBuilder().setCount(count);
    return results.shared(
        QueryRequest.newBuilder().setRankKeys(true).setK(k).build(),
        result.build(),
        new Reply(strings));
  }

  @Test
  void aResultIsRenderedOnceDespiteReadersOfOtherSizesAndFormats() {
    var first = render(10, 7, 0, false);
    render(20, 8, 0, false);

    assertThat(render(10, 7, 0, true).response().body()).asString().contains("\"count\":\"7\"");
    assertThat(render(10, 7, 0, false)).isSameAs(first);
  }

  @Test
  void aNewTimeChangesTheBodyAndANewCountAlsoTheTag() {
    var first = render(10, 7, 0, false);
    var later = render(10, 7, 5, false);

    assertThat(later.response().body()).asString().contains("1970-01-01T00:00:05Z");
    assertThat(later.response().headers().get("etag"))
        .isEqualTo(first.response().headers().get("etag"))
        .isNotEqualTo(render(10, 8, 5, false).response().headers().get("etag"));
  }
}
