package org.tallyring.images;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.exc.UnrecognizedPropertyException;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.marcnuri.helm.Helm;
import java.io.StringReader;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Properties;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.testkit.Tier;

@Tag(Tier.INTEGRATIONS)
final class ChartIT {

  private static final List<String> ROLES = List.of("zookeeper", "bookie", "shard", "aggregator");

  @Test
  void passesHelmLint() {
    assertThat(new Helm(Chart.folder()).lint().call().isFailed()).isFalse();
  }

  @Test
  void chartVersionMatchesTheImage() throws Exception {
    JsonNode chart =
        YamlText.documents(Files.readString(Chart.folder().resolve("Chart.yaml"))).get(0);
    assertThat(chart.path("version").asText()).isEqualTo(BuildFiles.version());
    assertThat(Chart.with().pods())
        .extracting(pod -> pod.at("/spec/containers/0/image").asText())
        .containsOnly("tallyring:" + BuildFiles.version());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "separateNodes=false zookeeper.replicas=1 bookie.replicas=2 shard.replicas=1",
        "bookie.zoneLabel=topology.kubernetes.io/zone shard.zoneLabel=topology.kubernetes.io/zone",
        "image.repository=registry.example/tallyring image.tag=v1 image.pullSecrets[0]=registry",
        "bookie.storage.className=fast shard.settings.journal\\.roll-bytes=1048576",
        "shard.nodeSelector.disk=fast shard.tolerations[0].key=counting",
        "security.tlsSecret=issued security.hosts[0]=counts.example security.resources.limits.memory=1Gi"
      })
  void objectsMatchTheKubernetesSchema(String values) throws Exception {
    Chart chart = Chart.with(values.isEmpty() ? new String[0] : values.split(" ", -1));

    assertThat(chart.objects()).hasSize(16);
    for (JsonNode object : chart.objects()) {
      assertThat(KubernetesModel.read(object).getMetadata().getName()).startsWith("shop-");
    }
  }

  @Test
  void schemaCheckRejectsAnUnknownField() {
    JsonNode set = Chart.with().object("StatefulSet", "shard").deepCopy();
    ((ObjectNode) set.at("/spec/template/spec/containers/0")).put("arguments", "shard-server");

    assertThatThrownBy(() -> KubernetesModel.read(set))
        .isInstanceOf(UnrecognizedPropertyException.class)
        .hasMessageContaining("arguments");
  }

  @ParameterizedTest
  @CsvSource({
    "shard.replica=4, additional properties 'replica' not allowed",
    "zookeeper.replicas=2, 'value must be one of 1, 3, 5, 7'",
    "bookie.replicas=1, minimum",
    "shard.settings.journal\\.retension=1d, journal.retension",
    "bookie.settings.journal\\.retention=1d, journal.retention",
    "aggregator.service.type=Ingress, LoadBalancer",
    "layout=node, nodes",
    "userId=0, userId",
    "node.settings.cluster\\.ranges=256, Set layout=nodes",
    "shard.replicas=65, 'shard.replicas: 65 (expected: at most the number of ranges, 64)'"
  })
  void rejectsInvalidValues(String value, String message) {
    assertThatThrownBy(() -> Chart.with(value)).hasMessageContaining(message);
  }

  @ParameterizedTest
  @CsvSource({
    "zookeeper, zookeeper",
    "bookie, bookie",
    "shard, shard-server",
    "aggregator, aggregator"
  })
  void acceptsExactlyTheSettingsOfARole(String role, String sample) throws Exception {
    Properties known = new Properties();
    known.load(
        new StringReader(
            Files.readString(BuildFiles.deploy().resolve("conf/" + sample + ".conf"))));
    JsonNode schema =
        new JsonMapper().readTree(Chart.folder().resolve("values.schema.json").toFile());

    assertThat(
            ComposeFile.texts(
                schema.at("/properties/" + role + "/properties/settings/propertyNames/enum")))
        .containsExactlyInAnyOrderElementsOf(known.stringPropertyNames());
  }

  @Test
  void addsAnnotationsAndSetsTheServiceType() {
    Chart chart =
        Chart.with(
            "podAnnotations.team=shop",
            "podAnnotations.prometheus\\.io/scrape=never",
            "aggregator.service.type=LoadBalancer",
            "aggregator.service.annotations.pool=internal");

    assertThat(chart.pods())
        .extracting(pod -> pod.at("/metadata/annotations"))
        .hasSize(ROLES.size())
        .allSatisfy(annotations -> {
          assertThat(annotations.path("team").asText()).isEqualTo("shop");
          assertThat(annotations.path("prometheus.io/scrape").asText()).isEqualTo("never");
          assertThat(annotations.path("prometheus.io/port").isTextual()).isTrue();
        });
    JsonNode service = chart.object("Service", "aggregator");
    assertThat(service.at("/spec/type").asText()).isEqualTo("LoadBalancer");
    assertThat(service.at("/metadata/annotations/pool").asText()).isEqualTo("internal");
  }

  @Test
  void passesSettingsAsEnvironmentVariables() {
    JsonNode set =
        Chart.with("shard.settings.cluster\\.ranges=256", "shard.settings.shard\\.zone=")
            .object("StatefulSet", "shard");

    assertThat(Chart.container(set, 1, "10.0.0.1").environment())
        .containsEntry("TALLY_CLUSTER_RANGES", "256")
        .containsEntry("TALLY_SHARD_ZONE", "")
        .containsEntry("TALLY_SHARD_ID", "shard-1");
  }

  /** A setting derived from the shard count would restart every shard when one is added. */
  @Test
  void addingAShardKeepsThePodTemplate() {
    JsonNode three = Chart.with().object("StatefulSet", "shard");
    JsonNode four = Chart.with("shard.replicas=4").object("StatefulSet", "shard");

    assertThat(four.at("/spec/replicas").intValue()).isEqualTo(4);
    assertThat(four.at("/spec/template")).isEqualTo(three.at("/spec/template"));
  }

  /** The grace period covers the drain timeout plus the time to shut down. */
  @Test
  void readinessAloneSpacesTheRestartsOfBookies() {
    JsonNode probe = Chart.with().object("StatefulSet", "bookie").findPath("readinessProbe");
    assertThat((probe.path("successThreshold").asInt() - 1) * probe.path("periodSeconds").asInt())
        .isEqualTo(30);
  }

  @Test
  void shardGracePeriodCoversTheDrainTimeout() {
    JsonNode set = Chart.with("shard.drainSeconds=600").object("StatefulSet", "shard");

    assertThat(set.at("/spec/template/spec/terminationGracePeriodSeconds").intValue())
        .isEqualTo(620);
    assertThat(Chart.container(set, 1, "10.0.0.1").environment())
        .containsEntry("TALLY_SHUTDOWN_DRAIN_TIMEOUT", "600s");
  }

  /** A pod that uses TLS cannot talk to one that does not. */
  @ParameterizedTest
  @CsvSource({
    "security.enabled=true, 16, shop-security",
    "security.existingSecret=ours, 12, ours",
    "security.enabled=false, 12, "
  })
  void allPodsHaveTheSecretOrNone(String value, int objects, @Nullable String secret) {
    Chart chart = Chart.with(value);

    assertThat(chart.objects()).hasSize(objects);
    for (String role : ROLES) {
      JsonNode set = chart.object(role.equals("aggregator") ? "Deployment" : "StatefulSet", role);
      Container container = Chart.container(set, 1, "10.0.0.1");
      assertThat(List.copyOf(container.mounts().values()))
          .isEqualTo(secret == null ? List.of() : List.of(secret));
      assertThat(container.environment().containsKey("TALLY_TLS_CERT")).isEqualTo(secret != null);
    }
  }

  @Test
  void podsRunWithMinimalPrivileges() {
    for (JsonNode pod : Chart.with().pods()) {
      assertThat(pod.at("/spec/securityContext/runAsNonRoot").asBoolean()).isTrue();
      assertThat(pod.at("/spec/automountServiceAccountToken").asBoolean(true)).isFalse();
      assertThat(pod.at("/spec/enableServiceLinks").asBoolean(true)).isFalse();
      JsonNode securityContext = pod.at("/spec/containers/0/securityContext");
      assertThat(securityContext.path("readOnlyRootFilesystem").asBoolean()).isTrue();
      assertThat(securityContext.path("allowPrivilegeEscalation").asBoolean(true)).isFalse();
      assertThat(ComposeFile.texts(securityContext.at("/capabilities/drop")))
          .containsExactly("ALL");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "verify.deadlineSeconds=1, 10001",
    "userId=1000680000, 1000680000",
    "userId=platform, "
  })
  void allPodsHaveTheUserIdOrNone(String value, @Nullable String id) {
    Chart chart = Chart.with(value, "verify.schedule=@weekly");

    for (String field : List.of("runAsUser", "runAsGroup", "fsGroup")) {
      assertThat(chart.objects().stream().flatMap(each -> each.findValuesAsText(field).stream()))
          .isEqualTo(id == null ? List.of() : Collections.nCopies(ROLES.size() + 2, id));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "shard.replicas=3, 4352Mi",
    "shard.settings.history\\.cache-bytes=268435456, 512Mi",
    "shard.resources.requests.ephemeral-storage=1Gi, 1Gi",
    "shard.resources.limits.ephemeral-storage=1Gi, ''"
  })
  void aShardRequestsDiskForItsCache(String value, String request) {
    JsonNode requests = Chart.with(value).object("StatefulSet", "shard").findPath("requests");

    assertThat(requests.path("ephemeral-storage").asText()).isEqualTo(request);
    assertThat(requests.path("memory").asText()).isEqualTo("2Gi");
  }

  @Test
  void podsMountOnlyTheFilesThatTheirSettingsName() {
    Chart chart =
        Chart.with("aggregator.settings.auth\\.jwks=file:/etc/tallyring/security/jwks.json");

    assertThat(chart.secretFiles("zookeeper"))
        .containsOnlyKeys("ca.pem", "server.pem", "server.key");
    assertThat(chart.secretFiles("bookie")).containsOnlyKeys("ca.pem", "server.pem", "server.key");
    assertThat(chart.secretFiles("shard"))
        .containsOnlyKeys("ca.pem", "server.pem", "server.key", "callers", "zookeeper.login");
    assertThat(chart.secretFiles("aggregator"))
        .containsOnlyKeys(
            "ca.pem", "server.pem", "server.key", "callers", "read.token", "jwks.json");
  }

  @Test
  void certificatesComeFromTheSecretOfCertManager() {
    Chart chart = Chart.with("security.tlsSecret=issued");

    for (String role : ROLES) {
      assertThat(chart.secretFiles(role))
          .containsEntry("server.pem", "issued/tls.crt")
          .containsEntry("server.key", "issued/tls.key")
          .containsEntry("ca.pem", "issued/ca.crt");
    }
    assertThat(chart.secretFiles("shard")).containsEntry("callers", "shop-security/callers");
  }

  /** Kubernetes rejects a change to a Job's pod, and helm template always has revision 1. */
  @Test
  void theJobIsRenamedWhenItsPodChanges() {
    JsonNode name = Chart.with().job().at("/metadata/name");

    assertThat(Chart.with("image.tag=next").job().at("/metadata/name")).isNotEqualTo(name);
    assertThat(Chart.with("shard.replicas=4").job().at("/metadata/name")).isEqualTo(name);
  }

  @Test
  void anAggregatorServesUntilItsServiceHasDroppedIt() {
    JsonNode pod = Chart.with().object("Deployment", "aggregator").at("/spec/template/spec");

    assertThat(ComposeFile.texts(pod.at("/containers/0/lifecycle/preStop/exec/command")))
        .containsExactly("sleep", "10");
    assertThat(pod.path("terminationGracePeriodSeconds").intValue()).isEqualTo(45);
  }

  /** Port names, labels and roles are repeated in several objects and must match. */
  @Test
  void objectsOfARoleShareLabelsAndPorts() {
    Chart chart = Chart.with();
    for (String role : ROLES) {
      JsonNode set = chart.object(role.equals("aggregator") ? "Deployment" : "StatefulSet", role);
      JsonNode labels = set.at("/spec/template/metadata/labels");
      assertThat(labels.path("app.kubernetes.io/component").asText()).isEqualTo(role);
      assertThat(set.at("/spec/selector/matchLabels")).isEqualTo(labels);
      assertThat(chart.object("Service", role).at("/spec/selector")).isEqualTo(labels);
      assertThat(chart.object("PodDisruptionBudget", role).at("/spec/selector/matchLabels"))
          .isEqualTo(labels);

      JsonNode container = set.at("/spec/template/spec/containers/0");
      List<String> ports = texts(container.path("ports"), "name");
      assertThat(texts(chart.object("Service", role).at("/spec/ports"), "targetPort"))
          .isEqualTo(ports);
      assertThat(texts(container.path("ports"), "containerPort"))
          .contains(container.at("/livenessProbe/httpGet/port").asText());
    }
  }

  private static List<String> texts(JsonNode list, String field) {
    return new ArrayList<>(
        StreamSupport.stream(list.spliterator(), false)
            .map(each -> each.path(field).asText())
            .toList());
  }

  @Test
  void schedulesBackupsAndVerifications() throws Exception {
    Chart chart =
        Chart.with(
            "backup.schedule=@daily",
            "backup.to=s3://backups/shop",
            "backup.credentialsSecret=s3",
            "verify.schedule=@weekly");
    String container = "/spec/jobTemplate/spec/template/spec/containers/0";

    JsonNode backup = chart.object("CronJob", "backup");
    JsonNode verify = chart.object("CronJob", "verify");

    assertThat(KubernetesModel.read(backup).getKind())
        .isEqualTo(KubernetesModel.read(verify).getKind());
    assertThat(String.join(" ", ComposeFile.texts(backup.at(container + "/args"))))
        .isEqualTo(
            "backup --server=shop-aggregator:7070 --ca=/etc/tallyring/security/ca.pem"
                + " --token-file=/etc/tallyring/security/admin.token --to=s3://backups/shop --keep=14");
    assertThat(backup.at("/spec/jobTemplate/spec/activeDeadlineSeconds").asInt()).isEqualTo(72_000);
    assertThat(backup.at(container + "/envFrom/0/secretRef/name").asText()).isEqualTo("s3");
    assertThat(ComposeFile.texts(verify.at(container + "/args"))).hasSize(4).startsWith("verify");
    assertThatThrownBy(() -> Chart.with("backup.schedule=@daily"))
        .hasMessageContaining("needs backup.to");
  }
}
