package org.tallyring.proto;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorSet;
import com.google.protobuf.DescriptorProtos.MethodDescriptorProto;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Checks backward compatibility of the protobuf API. {@code released-api.txt} lists every field,
 * enum value and method of the last release. Removing or changing one would break clients or stored
 * journals.
 *
 * <p>Additions may change until they are released. At a release, replace the file with {@code
 * target/released-api.txt}, which this test writes.
 */
final class ReleasedApiTest {

  private static final Path CURRENT_API_FILE = Path.of("target", "released-api.txt");

  private final Set<String> currentApi = new TreeSet<>();

  @Test
  void releasedApiIsUnchanged() throws IOException {
    for (FileDescriptorProto file :
        FileDescriptorSet.parseFrom(resource("/tallyring.dsc")).getFileList()) {
      if (file.getPackage().startsWith("tallyring.")) {
        describe(file);
      }
    }
    Files.write(CURRENT_API_FILE, currentApi);

    assertThat(currentApi).containsAll(released());
  }

  private static List<String> released() throws IOException {
    return new String(resource("released-api.txt"), StandardCharsets.UTF_8).lines().toList();
  }

  private static byte[] resource(String name) throws IOException {
    try (InputStream file = ReleasedApiTest.class.getResourceAsStream(name)) {
      return Objects.requireNonNull(file, name).readAllBytes();
    }
  }

  private void describe(FileDescriptorProto file) {
    String scope = file.getPackage();
    file.getMessageTypeList().forEach(message -> describe(scope, message));
    file.getEnumTypeList().forEach(values -> describe(scope, values));
    file.getServiceList()
        .forEach(service ->
            service
                .getMethodList()
                .forEach(method -> describe(scope + "." + service.getName(), method)));
  }

  private void describe(String scope, DescriptorProto message) {
    String name = scope + "." + message.getName();
    currentApi.add("message " + name);
    for (FieldDescriptorProto field : message.getFieldList()) {
      String type = field.hasTypeName() ? field.getTypeName() : field.getType().name().substring(5);
      // An optional field has a synthetic oneof, whose name is not part of the API.
      String oneof =
          field.hasOneofIndex() && !field.getProto3Optional()
              ? " in " + message.getOneofDecl(field.getOneofIndex()).getName()
              : "";
      currentApi.add(
          "%s.%s = %d %s %s%s%s"
              .formatted(
                  name,
                  field.getName(),
                  field.getNumber(),
                  field.getLabel().name().substring(6),
                  type,
                  field.getProto3Optional() ? " with presence" : "",
                  oneof));
    }
    message.getNestedTypeList().forEach(nested -> describe(name, nested));
    message.getEnumTypeList().forEach(nested -> describe(name, nested));
  }

  private void describe(String scope, EnumDescriptorProto values) {
    values
        .getValueList()
        .forEach(value ->
            currentApi.add(
                "enum %s.%s.%s = %d"
                    .formatted(scope, values.getName(), value.getName(), value.getNumber())));
  }

  private void describe(String service, MethodDescriptorProto method) {
    currentApi.add(
        "rpc %s/%s(%s%s) returns (%s%s)"
            .formatted(
                service,
                method.getName(),
                method.getClientStreaming() ? "stream " : "",
                method.getInputType(),
                method.getServerStreaming() ? "stream " : "",
                method.getOutputType()));
  }
}
