package org.tallyring.aggregator.web;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpResponseWriter;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import com.linecorp.armeria.common.util.TimeoutMode;
import com.linecorp.armeria.server.ServiceRequestContext;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.tallyring.aggregator.query.Queries;
import org.tallyring.proto.call.Tasks;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.query.text.CompleteRanking;
import org.tallyring.query.text.ResultTable;

/** Writes the result of one query as CSV. */
final class CsvResponse {
  /** Without it, Excel assumes the encoding of the locale. */
  private static final String BYTE_ORDER_MARK = "\uFEFF";

  private final QueryRequest request;
  private final boolean forSpreadsheets;

  CsvResponse(QueryRequest request, boolean forSpreadsheets) {
    this.request = request;
    this.forSpreadsheets = forSpreadsheets;
  }

  HttpResponse of(QueryResponse result) {
    return HttpResponse.of(headers(result), start(result));
  }

  /**
   * Streams all pages of a ranking, as fast as the client reads them. A failure after the first
   * page aborts the response, so that the client cannot take it for complete.
   */
  CompletableFuture<HttpResponse> stream(
      ServiceRequestContext context, Queries queries, CompleteRanking ranking) {
    long timeoutMillis = context.requestTimeoutMillis();
    Supplier<CompletableFuture<QueryResponse>> nextPage =
        () -> {
          if (timeoutMillis > 0) {
            context.setRequestTimeoutMillis(TimeoutMode.SET_FROM_NOW, timeoutMillis);
          }
          return queries.run(ranking.next().orElseThrow(), ranking::accept);
        };
    return nextPage
        .get()
        .exceptionallyCompose(failure ->
            ranking.recover(failure) ? nextPage.get() : CompletableFuture.failedFuture(failure))
        .thenApply(first -> {
          HttpResponseWriter writer = HttpResponse.streaming();
          writer.write(headers(first));
          writer.write(start(first));
          writeRemaining(context, writer, ranking, nextPage);
          return writer;
        });
  }

  private void writeRemaining(
      ServiceRequestContext context,
      HttpResponseWriter writer,
      CompleteRanking ranking,
      Supplier<CompletableFuture<QueryResponse>> nextPage) {
    if (ranking.next().isEmpty()) {
      writer.close();
      return;
    }
    var _ =
        writer
            .whenConsumed()
            .thenComposeAsync(consumed -> nextPage.get(), context.eventLoop())
            .whenComplete(
                Tasks.guarded(
                    (page, failure) -> {
                      if (failure != null) {
                        writer.abort(failure);
                      } else if (writer.tryWrite(
                          HttpData.ofUtf8(ResultTable.of(request, page).csvRows()))) {
                        writeRemaining(context, writer, ranking, nextPage);
                      }
                    },
                    writer::abort));
  }

  private HttpData start(QueryResponse result) {
    ResultTable table = ResultTable.of(request, result);
    return HttpData.ofUtf8(
        forSpreadsheets ? BYTE_ORDER_MARK + table.namedBy(result.getMetric()).csv() : table.csv());
  }

  private static ResponseHeaders headers(QueryResponse result) {
    ResponseHeadersBuilder headers =
        ResponseHeaders.builder(HttpStatus.OK)
            .contentType(MediaType.CSV_UTF_8)
            .set(HttpHeaderNames.X_CONTENT_TYPE_OPTIONS, "nosniff");
    headers.add("tallyring-note", result.getNotesList());
    if (!result.getNextPageToken().isEmpty()) {
      headers.set("tallyring-next-page-token", result.getNextPageToken());
    }
    return headers.build();
  }
}
