package org.tallyring.images;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.marcnuri.helm.Helm;
import com.marcnuri.helm.TemplateCommand;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The Helm chart, rendered as release {@code shop} in the Kubernetes namespace {@code counting}.
 */
final class Chart {

  /** The name of the generated secret. */
  static final String SECRET = "shop-security";

  /** The oldest Kubernetes version that the chart supports. */
  private static final String KUBERNETES = "1.28.0";

  private static final Pattern VARIABLE = Pattern.compile("\\$\\(([A-Z_]+)\\)");

  private final List<JsonNode> objects;

  private Chart(List<JsonNode> objects) {
    this.objects = objects;
  }

  static Path folder() {
    return BuildFiles.deploy().resolve("helm/tallyring");
  }

  /** As {@link #ofDefaults}, with the layout {@code separate}. */
  static Chart with(String... values) {
    return ofDefaults(
        Stream.concat(Stream.of("layout=separate"), Stream.of(values)).toArray(String[]::new));
  }

  /**
   * Renders the chart.
   *
   * @param values overrides as {@code NAME=VALUE}, as for {@code helm --set}
   * @throws IllegalStateException if Helm rejects the values
   */
  static Chart ofDefaults(String... values) {
    TemplateCommand command =
        new Helm(folder())
            .template()
            .withName("shop")
            .withNamespace("counting")
            .withKubeVersion(KUBERNETES);
    for (String value : values) {
      int equals = value.indexOf('=');
      command.set(value.substring(0, equals), value.substring(equals + 1));
    }
    return new Chart(YamlText.documents(command.call()));
  }

  List<JsonNode> objects() {
    return objects;
  }

  JsonNode object(String kind, String role) {
    return objects.stream()
        .filter(object -> object.path("kind").asText().equals(kind))
        .filter(object -> object.at("/metadata/name").asText().equals("shop-" + role))
        .findFirst()
        .orElseThrow();
  }

  /** The Job that creates the security files. */
  JsonNode job() {
    return objects.stream()
        .filter(object -> object.path("kind").asText().equals("Job"))
        .findFirst()
        .orElseThrow();
  }

  /** The Job's container. Without a Kubernetes API, it leaves the secret's files in a volume. */
  Container securityContainer() {
    Container job = container(job(), 1, "127.0.0.1");
    List<String> arguments = job.arguments();
    int option = arguments.size() - 2;
    assertThat(arguments).endsWith("--kubernetes-secret", SECRET);
    return new Container(
        job.name(),
        job.entryPoint(),
        arguments.subList(0, option),
        job.environment(),
        job.memoryBytes(),
        Map.of("/tmp/security", SECRET),
        null);
  }

  Map<String, String> secretFiles(String role) {
    return secretFiles(object(role.equals("aggregator") ? "Deployment" : "StatefulSet", role));
  }

  /** The secret files that a workload's pods mount, each as {@code SECRET/KEY} by its file name. */
  static Map<String, String> secretFiles(JsonNode set) {
    Map<String, String> files = new TreeMap<>();
    for (JsonNode secret : set.at("/spec/template/spec/volumes").findValues("secret")) {
      if (secret.path("items").isEmpty()) {
        throw new AssertionError("a pod mounts a whole secret: " + secret);
      }
      for (JsonNode item : secret.path("items")) {
        files.put(
            item.path("path").asText(),
            secret.path("name").asText() + "/" + item.path("key").asText());
      }
    }
    return files;
  }

  /** The pod templates of all workloads except the Job. */
  List<JsonNode> pods() {
    return objects.stream()
        .filter(object -> !object.path("kind").asText().equals("Job"))
        .map(object -> object.at("/spec/template"))
        .filter(JsonNode::isObject)
        .toList();
  }

  /**
   * Resolves a pod's container as the kubelet would.
   *
   * @param set the pod's StatefulSet or Deployment
   * @param number the pod's ordinal
   * @param address the pod's IP address
   */
  static Container container(JsonNode set, int number, String address) {
    JsonNode pod = set.at("/spec/template/spec");
    JsonNode spec = pod.at("/containers/0");
    Map<String, String> all = new TreeMap<>();
    for (JsonNode variable : spec.path("env")) {
      JsonNode field = variable.at("/valueFrom/fieldRef/fieldPath");
      all.put(
          variable.path("name").asText(),
          field.isMissingNode()
              ? expanded(variable.path("value").textValue(), all)
              : podField(field.asText(), number, address));
    }
    return new Container(
        set.at("/metadata/name").asText("job") + "-" + number,
        ComposeFile.texts(spec.path("command")),
        ComposeFile.texts(spec.path("args")),
        all,
        bytes(spec.at("/resources/limits/memory").asText()),
        secrets(pod),
        ready(spec.at("/readinessProbe/httpGet")));
  }

  /** The names of the secrets that a pod mounts, by mount path. */
  private static Map<String, String> secrets(JsonNode pod) {
    Map<String, String> names = new TreeMap<>();
    for (JsonNode volume : pod.path("volumes")) {
      for (JsonNode mount : pod.at("/containers/0/volumeMounts")) {
        if (volume.has("projected") && mount.path("name").equals(volume.path("name"))) {
          names.put(
              mount.path("mountPath").asText(),
              volume.at("/projected/sources/0/secret/name").asText());
        }
      }
    }
    return names;
  }

  private static @Nullable URI ready(JsonNode probe) {
    return probe.isMissingNode()
        ? null
        : URI.create(
            probe.path("scheme").asText("HTTP").toLowerCase(Locale.ROOT)
                + "://127.0.0.1:"
                + probe.path("port").intValue()
                + probe.path("path").asText());
  }

  private static String podField(String field, int number, String address) {
    return switch (field) {
      case "status.podIP" -> address;
      case "spec.nodeName" -> "node-" + number;
      case "metadata.labels['apps.kubernetes.io/pod-index']" -> Integer.toString(number);
      default ->
          throw new IllegalArgumentException("field: " + field + " (expected: one of a pod)");
    };
  }

  /** Expands {@code $(NAME)} as Kubernetes does: only variables defined earlier are replaced. */
  private static String expanded(String value, Map<String, String> earlier) {
    return VARIABLE
        .matcher(value)
        .replaceAll(variable ->
            Matcher.quoteReplacement(earlier.getOrDefault(variable.group(1), variable.group())));
  }

  private static long bytes(String quantity) {
    long number = Long.parseLong(quantity.substring(0, quantity.length() - 2));
    return switch (quantity.substring(quantity.length() - 2)) {
      case "Mi" -> number << 20;
      case "Gi" -> number << 30;
      default ->
          throw new IllegalArgumentException("memory: " + quantity + " (expected: Mi or Gi)");
    };
  }
}
