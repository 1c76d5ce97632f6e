package org.tallyring.systemtests.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** Copies a namespace from production to staging, with the commands of the guide to backups. */
@Tag(Tier.INTEGRATIONS)
final class StagingRecipeIT {

  private static final String NAMESPACE = " --namespace storefront";

  @RegisterExtension static final Processes processes = new Processes();

  @Test
  void theCopyReplacesTheCountsOfStagingAndHasNoWebhooks() throws IOException {
    Scenes scenes = Scenes.of("guides/backups.md");
    assertThat(scenes.size()).isEqualTo(1);
    try (Standalone production = Standalone.start(processes);
        Standalone staging = Standalone.shared(processes)) {
      for (Standalone cluster : List.of(production, staging)) {
        cluster.tally().succeed("namespace create storefront --metrics clicks");
        cluster.awaitNamespace("storefront");
      }
      production.tally().succeed("record lamp --delta 42" + NAMESPACE);
      production
          .tally()
          .succeed("webhook set pager --url http://" + production.address() + "/pager" + NAMESPACE);
      production.awaitDefinition("storefront", definition -> definition.getWebhooksCount() == 1);
      staging.tally().succeed("record trial" + NAMESPACE);

      String errors =
          scenes.run(
              processes,
              Map.of(
                  "PATH", BuildPaths.root().resolve("deploy/bin") + ":" + System.getenv("PATH"),
                  "PRODUCTION", production.address(),
                  "STAGING", staging.address()));

      await(errors)
          .ignoreExceptions()
          .until(
              () -> staging.api().counts("storefront", "clicks", List.of("lamp", "trial")),
              Map.of("lamp", 42L, "trial", 0L)::equals);
      assertThat(staging.api().get("/v1/namespaces/storefront/webhooks").body().toString())
          .isEqualTo("{\"webhooks\":[]}");
    }
  }
}
