package org.tallyring.aggregator.web;

import static org.tallyring.rpc.call.Blocking.await;

import com.google.common.base.CharMatcher;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.tallyring.aggregator.query.Queries;
import org.tallyring.aggregator.web.http.ResponseStream;
import org.tallyring.aggregator.web.http.RestResponse;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.query.text.CompleteRanking;
import org.tallyring.query.text.ResultTable;
import org.tallyring.rpc.call.Call;
import org.tallyring.transport.call.Tasks;

/** Writes the result of one query as CSV. */
final class CsvResponse {
  private static final String CSV = "text/csv; charset=utf-8";

  /** Without it, Excel assumes the encoding of the locale. */
  private static final String BYTE_ORDER_MARK = "\uFEFF";

  /** For the query of a page, and for the client to read it. */
  private static final Duration PAGE_TIMEOUT = Duration.ofMinutes(1);

  private final QueryRequest request;
  private final boolean forSpreadsheets;

  CsvResponse(QueryRequest request, boolean forSpreadsheets) {
    this.request = request;
    this.forSpreadsheets = forSpreadsheets;
  }

  RestResponse of(QueryResponse result) {
    return withHeaders(RestResponse.of(200, CSV, start(result)), result);
  }

  /**
   * Streams all pages of a ranking, as fast as the client reads them. A failure after the first
   * page aborts the response, so that the client cannot take it for complete.
   */
  RestResponse stream(Call call, Queries queries, CompleteRanking ranking) {
    Supplier<QueryResponse> nextPage =
        () -> {
          call.setTimeout(PAGE_TIMEOUT);
          CompletableFuture<QueryResponse> page =
              queries.run(ranking.next().orElseThrow(), ranking::accept);
          try {
            return await(page);
          } finally {
            // Stops the shards if the client has left.
            page.cancel(false);
          }
        };
    QueryResponse first = firstPage(ranking, nextPage);
    return withHeaders(
        RestResponse.streamed(
            CSV,
            body -> {
              var _ = call.runBlocking(() -> write(body, first, ranking, nextPage));
            }),
        first);
  }

  private static QueryResponse firstPage(
      CompleteRanking ranking, Supplier<QueryResponse> nextPage) {
    try {
      return nextPage.get();
    } catch (RuntimeException failure) {
      if (!ranking.recover(failure)) {
        throw failure;
      }
      return nextPage.get();
    }
  }

  /** Returns whether the body is complete. */
  private boolean write(
      ResponseStream body,
      QueryResponse first,
      CompleteRanking ranking,
      Supplier<QueryResponse> nextPage) {
    try {
      byte[] rows = start(first);
      while (ranking.next().isPresent()) {
        CompletableFuture<Boolean> written = new CompletableFuture<>();
        body.write(rows, () -> written.complete(true));
        await(written);
        rows = ResultTable.of(request, nextPage.get()).csvRows().getBytes(StandardCharsets.UTF_8);
      }
      body.write(rows, () -> {});
      body.close();
      return true;
    } catch (RuntimeException | Error failure) {
      Tasks.logIfUnexpected(failure);
      body.abort();
      return false;
    }
  }

  private byte[] start(QueryResponse result) {
    ResultTable table = ResultTable.of(request, result);
    String text =
        forSpreadsheets ? BYTE_ORDER_MARK + table.namedBy(result.getMetric()).csv() : table.csv();
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static RestResponse withHeaders(RestResponse csv, QueryResponse result) {
    RestResponse response = csv.with("x-content-type-options", "nosniff");
    for (String note : result.getNotesList()) {
      // A note can quote a label value, and a header is ASCII.
      response =
          response.with(
              "tallyring-note", CharMatcher.inRange(' ', '~').negate().replaceFrom(note, '?'));
    }
    return result.getNextPageToken().isEmpty()
        ? response
        : response.with("tallyring-next-page-token", result.getNextPageToken());
  }
}
