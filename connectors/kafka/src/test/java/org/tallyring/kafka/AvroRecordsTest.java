package org.tallyring.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.json.JsonMapper;
import com.sun.net.httpserver.HttpServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.Map;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.EncoderFactory;
import org.junit.jupiter.api.Test;

/** Schemas and values are written with single quotes, and values in Avro's JSON encoding. */
final class AvroRecordsTest {

  private static final String CENTS =
      "{'type':'bytes','logicalType':'decimal','precision':12,'scale':2}";
  private static final String SCALE_4 = CENTS.replace("'scale':2", "'scale':4");
  private static final String UNSCALED_1999 = "'\\u0007\\u00cf'";
  private static final String MILLIS = "{'type':'long','logicalType':'timestamp-millis'}";
  private static final String MICROS = MILLIS.replace("millis", "micros");

  @Test
  void aNumberHasTheScaleOfItsWriter() throws IOException {
    assertThat(read(CENTS, SCALE_4, UNSCALED_1999)).isEqualTo("19.99");
    assertThat(read(SCALE_4, CENTS, UNSCALED_1999)).isEqualTo("0.1999");
    assertThat(read(CENTS, "'bytes'", UNSCALED_1999)).isEqualTo("19.99");
    assertThat(read("'float'", "'double'", "19.99")).isEqualTo("19.99");
  }

  @Test
  void aTimeHasTheUnitOfItsWriter() throws IOException {
    assertThat(read(MILLIS, MICROS, "1797760800000")).isEqualTo("'2026-12-20T10:00:00Z'");
    assertThat(read(MICROS, MILLIS, "1797760800000000")).isEqualTo("'2026-12-20T10:00:00Z'");
    assertThat(read("{'type':'int','logicalType':'date'}", MILLIS, "20807"))
        .isEqualTo("'2026-12-20'");
    assertThat(read("'long'", MICROS, "1797760800000")).isEqualTo("1797760800000");
  }

  @Test
  void nestedRecordsGetTheLatestNamesAndDefaults() throws IOException {
    String nested =
        "{'type':'map','values':{'type':'array','items':['null',{'type':'record','name':'Line','fields':[%s]}]}}";

    assertThat(
            read(
                nested.formatted("{'name':'cost','type':" + CENTS + "}"),
                nested.formatted(
                    "{'name':'fee','type':%s,'default':%s},{'name':'price','aliases':['cost'],'type':['null',%s]}"
                        .formatted(SCALE_4, UNSCALED_1999, SCALE_4)),
                "{'a':[null,{'Line':{'cost':" + UNSCALED_1999 + "}}]}"))
        .isEqualTo("{'a':[null,{'fee':0.1999,'price':19.99}]}");
  }

  @Test
  void untypedValuesResolveToTheLatestSchema() throws IOException {
    assertThat(read("'bytes'", "['null','string']", "'mug'")).isEqualTo("'mug'");
    assertThat(read("'bytes'", CENTS, UNSCALED_1999)).isEqualTo("19.99");
    assertThat(
            read(
                "{'type':'enum','name':'E','symbols':['OLD']}",
                "{'type':'enum','name':'E','symbols':['OTHER'],'default':'OTHER'}",
                "'OLD'"))
        .isEqualTo("'OTHER'");
  }

  @Test
  void decodesDebeziumsDecimalOfVariableScale() throws IOException {
    String schema =
        "{'type':'record','name':'io.debezium.data.VariableScaleDecimal','fields':[{'name':'scale','type':'int'},{'name':'value','type':'bytes'}]}";

    assertThat(read(schema, schema, "{'scale':1,'value':" + UNSCALED_1999 + "}"))
        .isEqualTo("199.9");
  }

  @Test
  void describesDebeziumsTypesAsKafkaConnectDoes() throws IOException {
    String schema =
        "{'type':'record','name':'Row','fields':[{'name':'sold','type':['null',{'type':'int','connect.name':'io.debezium.time.Date','connect.default':0}]}]}";

    assertThat(read(schema, schema, "{'sold':{'int':20807}}", /* withSchema= */ true))
        .isEqualTo(
            "{'schema':{'name':null,'optional':false,'default':null,'fields':[{'name':'io.debezium.time.Date','optional':true,'default':0,'field':'sold'}]},'payload':{'sold':20807}}");
  }

  private static String read(String writer, String latest, String value) throws IOException {
    return read(writer, latest, value, /* withSchema= */ false);
  }

  private static String read(String writer, String latest, String value, boolean withSchema)
      throws IOException {
    Schema schema = new Schema.Parser().parse(writer.replace('\'', '"'));
    ByteArrayOutputStream framed = new ByteArrayOutputStream();
    framed.write(new byte[] {0, 0, 0, 0, 1});
    new GenericDatumWriter<>(schema)
        .write(
            new GenericDatumReader<>(schema)
                .read(null, DecoderFactory.get().jsonDecoder(schema, value.replace('\'', '"'))),
            EncoderFactory.get().directBinaryEncoder(framed, null));
    HttpServer registry =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    registry.createContext(
        "/",
        exchange -> {
          try (exchange) {
            String served = exchange.getRequestURI().getPath().endsWith("latest") ? latest : writer;
            exchange.sendResponseHeaders(200, 0);
            new JsonMapper()
                .writeValue(
                    exchange.getResponseBody(), Map.of("schema", served.replace('\'', '"')));
          }
        });
    registry.start();
    try {
      URI url = URI.create("http://127.0.0.1:" + registry.getAddress().getPort());
      return new String(
              new AvroRecords(url, "orders").toJson(framed.toByteArray(), withSchema), UTF_8)
          .replace('"', '\'');
    } finally {
      registry.stop(0);
    }
  }
}
