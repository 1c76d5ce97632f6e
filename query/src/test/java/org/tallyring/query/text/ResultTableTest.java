package org.tallyring.query.text;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.Dimension;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;

final class ResultTableTest {

  @Test
  void csvQuotesSeparatorsAndEscapesFormulas() {
    QueryResponse.Builder response = QueryResponse.newBuilder();
    response.addDimensionsBuilder().setKind(Dimension.Kind.KIND_KEY);
    for (String key : List.of("a,b", "7\"", "two\nlines", "=1+1")) {
      response
          .getTotalBuilder()
          .addRowsBuilder()
          .setKey(ByteString.copyFromUtf8(key))
          .setRank(1)
          .setCount(-2);
    }

    assertThat(ResultTable.of(QueryRequest.getDefaultInstance(), response.build()).csv())
        .isEqualTo(
            "rank,key,count\n1,\"a,b\",-2\n1,\"7\"\"\",-2\n1,\"two\nlines\",-2\n1,'=1+1,-2\n");
  }
}
