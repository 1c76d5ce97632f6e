package org.tallyring.query.result;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.PageCursor;
import org.tallyring.query.Fixtures;
import org.tallyring.query.plan.QueryPlan;

final class PageTokensTest {

  private static final PageCursor CURSOR =
      PageCursor.newBuilder()
          .setQueryHash(PageTokens.hash(Fixtures.plan("page_size=5")))
          .setRangeCount(8)
          .setRows(5)
          .build();
  private static final String TOKEN = PageTokens.of(CURSOR);

  @Test
  void aTokenIsValidWithAnotherPageSize() {
    assertThat(PageTokens.read(Fixtures.plan("metric=views&page_size=9&page_token=" + TOKEN), 8))
        .isEqualTo(CURSOR);
  }

  @Test
  void rejectsTheTokenOfAnotherQuery() {
    assertThatThrownBy(() -> PageTokens.read(Fixtures.plan("order=asc&page_token=" + TOKEN), 8))
        .hasMessageContaining("page_token: of another query");
  }

  @Test
  void rejectsEveryTruncatedToken() {
    for (int length = 1; length < TOKEN.length(); length++) {
      QueryPlan plan = Fixtures.plan("page_token=" + TOKEN.substring(0, length));
      assertThatThrownBy(() -> PageTokens.read(plan, 8))
          .hasMessageContaining("page_token: damaged");
    }
  }

  @Test
  void rejectsTheTokenOfAnotherRangeCount() {
    PageCursor cursor = CURSOR.toBuilder().setRangeCount(8).build();
    QueryPlan plan = Fixtures.plan("page_token=" + PageTokens.of(cursor));
    assertThat(PageTokens.read(plan, 8)).isEqualTo(cursor);
    assertThatThrownBy(() -> PageTokens.read(plan, 16)).hasMessageContaining("with 8 ranges");
  }
}
