package org.tallyring.files.accesslog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Arrays;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.connection.ConnectorException;

final class LogFormsTest {

  private static final String REQUEST =
      "[24/Nov/2026:05:10:00 +0000] \"GET /a?b=1 HTTP/1.1\" 200 5 \"http://r/\" \"Fox/1 \\\"x\\\"\"";

  private final LogEntry entry = new LogEntry();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "192.0.2.7 - -                    | address 192.0.2.7                              | /a?b=1",
        "192.0.2.7 - Ann Lee              | address 192.0.2.7, user Ann Lee                | /a?b=1",
        "shop.example:443 192.0.2.7 - ann | host shop.example:443, address 192.0.2.7, user ann | shop.example/a?b=1",
        "shop.example 2001:db8::7 - -     | host shop.example, address 2001:db8::7         | shop.example/a?b=1",
      })
  void parsesAllFieldsOfACombinedLogLine(String client, String fields, String page) {
    assertThat(new CommonForm().read(client + " " + REQUEST, entry)).isNull();

    assertThat(describe(LogField.HOST, LogField.ADDRESS, LogField.USER)).isEqualTo(fields);
    assertThat(describe(LogField.PATH, LogField.METHOD, LogField.STATUS, LogField.REFERRER))
        .isEqualTo("path /a, method GET, status 200, referrer http://r/");
    assertThat(entry.get(LogField.AGENT)).isEqualTo("Fox/1 \\\"x\\\"");
    assertThat(entry.page()).isEqualTo(page);
  }

  @Test
  void reportsAConnectionWithoutARequest() {
    assertThat(
            new CommonForm()
                .read("192.0.2.7 - - [24/Nov/2026:05:10:00 +0000] \"-\" 408 0 \"-\" \"-\"", entry))
        .isEqualTo(LogForm.NO_REQUEST);
  }

  @Test
  void parsesLinesByTheFieldsDirective() {
    FieldsForm form = new FieldsForm();

    assertThat(form.read("#Version: 1.0", entry)).isEqualTo(LogForm.NO_REQUEST);
    assertThat(
            form.read(
                "#Fields: date time cs-method cs-uri-stem cs-uri-query c-ip cs(User-Agent) sc-status",
                entry))
        .isEqualTo(LogForm.NO_REQUEST);
    assertThat(form.read("2026-11-24 05:10:00 GET /a b=1 192.0.2.7 Fox/1+(x) 200", entry)).isNull();
    assertThat(
            describe(
                LogField.TIME, LogField.TARGET, LogField.PATH, LogField.ADDRESS, LogField.AGENT))
        .isEqualTo(
            "time 2026-11-24 05:10:00, target /a?b=1, path /a, address 192.0.2.7, agent Fox/1+(x)");
    assertThat(form.read("2026-11-24 05:10:00 GET", entry)).startsWith("fields: 3 (expected: 8");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        // Caddy, Traefik, and nginx with its variables or with the whole request.
        "{\"level\":\"info\",\"ts\":1795497000.5,\"request\":{\"remote_ip\":\"192.0.2.7\",\"method\":"
            + "\"GET\",\"host\":\"a.example\",\"uri\":\"/a?b=1\",\"headers\":{\"User-Agent\":"
            + "[\"Fox/1\",\"x\"],\"Via\":[]}},\"status\":200}",
        "{\"ClientHost\":\"192.0.2.7\",\"RequestMethod\":\"GET\",\"RequestHost\":\"a.example\","
            + "\"RequestPath\":\"/a?b=1\",\"DownstreamStatus\":200,\"StartUTC\":"
            + "\"2026-11-24T05:10:00.5Z\",\"request_User-Agent\":\"Fox/1\"}",
        "{\"time_iso8601\":\"2026-11-24T05:10:00+00:00\",\"remote_addr\":\"192.0.2.7\",\"host\":"
            + "\"a.example\",\"request\":\"GET /a?b=1 HTTP/1.1\",\"status\":\"200\","
            + "\"http_user_agent\":\"Fox/1\"}",
      })
  void parsesJsonLogsOfCaddyTraefikAndNginx(String line) {
    assertThat(JsonForm.isEntry(line)).isTrue();
    assertThat(new JsonForm().read(line, entry)).isNull();

    assertThat(entry.page()).isEqualTo("a.example/a?b=1");
    assertThat(describe(LogField.METHOD, LogField.ADDRESS, LogField.STATUS, LogField.AGENT))
        .isEqualTo("method GET, address 192.0.2.7, status 200, agent Fox/1");
    assertThat(entry.get(LogField.TIME)).isNotNull();
  }

  @Test
  void doesNotDetectOtherJsonAsALog() {
    assertThat(JsonForm.isEntry("{\"uri\":\"/a\",\"time\":\"2026-11-24\"}")).isFalse();
    assertThat(JsonForm.isEntry("{\"method\":\"card\",\"status\":\"paid\"}")).isFalse();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "%v %h %t \"%r\" %>s | a.example 192.0.2.7 [24/Nov/2026:05:10:00 +0000] \"GET /a?b=1 HTTP/1.1\" 200",
        "$host $remote_addr [$time_local] \"$request\" $status | a.example 192.0.2.7 [24/Nov/2026:05:10:00 +0000] \"GET /a?b=1 HTTP/1.1\" 200",
      })
  void parsesByApacheAndNginxFormatStrings(String format, String line) {
    assertThat(new DescribedForm(format).read(line, entry)).isNull();

    assertThat(
            describe(
                LogField.TARGET, LogField.METHOD, LogField.HOST, LogField.ADDRESS, LogField.STATUS))
        .isEqualTo("target /a?b=1, method GET, host a.example, address 192.0.2.7, status 200");
    assertThat(entry.get(LogField.TIME)).isEqualTo("1795497000000");
  }

  @Test
  void rejectsAFormatWithoutARequestAndAMismatchedLine() {
    assertThatThrownBy(() -> new DescribedForm("%h %t"))
        .isInstanceOf(ConnectorException.class)
        .hasMessageStartingWith("--log-format: %h %t (expected: ");
    assertThat(new DescribedForm("%h \"%r\"").read("x", entry))
        .startsWith("line: does not match --log-format");
  }

  private String describe(LogField... fields) {
    return Arrays.stream(fields)
        .filter(field -> entry.get(field) != null)
        .map(field -> field.text() + " " + value(field))
        .collect(Collectors.joining(", "));
  }

  private @Nullable String value(LogField field) {
    return entry.get(field);
  }
}
