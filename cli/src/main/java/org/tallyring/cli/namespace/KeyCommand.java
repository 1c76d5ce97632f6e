package org.tallyring.cli.namespace;

import com.google.common.collect.ImmutableMap;
import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.option.Confirmation;
import org.tallyring.cli.option.NameArguments;
import org.tallyring.cli.option.NamespaceOption;
import org.tallyring.cli.option.ReportCommand;
import org.tallyring.proto.namespace.KeyDeletions;
import org.tallyring.proto.v1.AttributeUpdate;
import org.tallyring.proto.v1.AttributeValue;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.DeleteKeysRequest;
import org.tallyring.proto.v1.DeleteKeysResponse;
import org.tallyring.proto.v1.SetAttributesRequest;
import org.tallyring.proto.v1.SetAttributesResponse;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "key",
    description = "Sets the attributes of keys, or deletes keys with all their counts.",
    subcommands = {KeyCommand.SetAttributes.class, KeyCommand.Delete.class},
    footer = {
      "",
      "Examples:",
      "  tally key set p1 category=home/kitchen",
      "  tally key delete spam.example"
    })
public final class KeyCommand {
  @Command(
      name = "set",
      description = {
        "Sets attributes of a key. Those not given stay as they are.",
        "The namespace must declare them: tally namespace set NAME --attributes category."
      },
      footer = {
        "",
        "Examples:",
        "  tally key set p1 category=home/kitchen in_stock=true --namespace shop",
        "  tally key set p1 tags=sale tags=new seller= --version 17"
      })
  static final class SetAttributes extends ReportCommand {
    @Mixin private NamespaceOption namespace = new NamespaceOption();

    @Parameters(index = "0", paramLabel = "KEY", description = "The key.")
    private String key = "";

    @Parameters(
        index = "1..*",
        arity = "1..*",
        paramLabel = "NAME=VALUE",
        description = "An attribute. Repeat its name for a list; an empty value removes it.")
    private List<String> assignments = new ArrayList<>();

    @Option(
        names = "--version",
        paramLabel = "N",
        description =
            "Skip the update if the key has had a higher version. Default: always apply it.")
    private long version;

    @Override
    public void run() {
      AttributeUpdate.Builder update =
          AttributeUpdate.newBuilder()
              .setKey(ByteString.copyFrom(NameArguments.key(key)))
              .setVersion(version);
      for (String assignment : assignments) {
        String[] parts = assignment.split("=", 2);
        if (parts.length < 2) {
          throw CliException.usage(
              "attribute", assignment, "NAME=VALUE, such as category=home/kitchen");
        }
        update.putAttributes(
            parts[0],
            update.getAttributesOrDefault(parts[0], AttributeValue.getDefaultInstance()).toBuilder()
                .addValues(parts[1])
                .build());
      }
      SetAttributesRequest request =
          SetAttributesRequest.newBuilder()
              .setNamespace(namespace.name())
              .addUpdates(update)
              .build();
      SetAttributesResponse result =
          connection()
              .call(
                  CounterServiceGrpc.newBlockingStub(connection().channel()),
                  stub -> stub.setAttributes(request));
      console.print(
          output.format(),
          result.getApplied() > 0
              ? "set the attributes of " + key
              : "skipped " + key + ", which has a higher version than " + version,
          List.of(result.getApplied(), result.getStaleRowsCount()),
          ImmutableMap.of("applied", result.getApplied(), "stale", result.getStaleRowsCount()));
    }
  }

  @Command(
      name = "delete",
      description = {
        "Deletes keys from the windows, labels and totals of all metrics, or of one.",
        "If the command is interrupted, run it again."
      },
      footer = {
        "",
        "Examples:",
        "  tally key delete spam.example --namespace shop",
        "  tally key delete --prefix /test/ --dry-run"
      })
  static final class Delete extends ReportCommand {
    @Mixin private NamespaceOption namespace = new NamespaceOption();
    @Mixin private Confirmation confirmation = new Confirmation();

    @Parameters(paramLabel = "KEY", arity = "0..*", description = "The keys, at most 100.")
    private List<String> keys = new ArrayList<>();

    @Option(
        names = "--prefix",
        paramLabel = "PREFIX",
        description = "Delete all keys that start with this.")
    private @Nullable String prefix;

    @Option(
        names = "--metric",
        paramLabel = "NAME",
        description = "Delete the keys from this metric only. Default: all metrics.")
    private @Nullable String metric;

    @Override
    public void run() {
      if (keys.isEmpty() == (prefix == null)) {
        throw CliException.usage("give either keys or --prefix");
      }
      DeleteKeysRequest.Builder request =
          DeleteKeysRequest.newBuilder().setNamespace(namespace.name());
      keys.forEach(key -> request.addKeys(ByteString.copyFrom(NameArguments.key(key))));
      if (prefix != null) {
        request.setPrefix(ByteString.copyFrom(NameArguments.key(prefix)));
      }
      confirmation.require(
          console,
          () -> {
            DeleteKeysResponse found = delete(request, true);
            return found.getKeys() == 0 ? null : "Deleting " + describe(found) + ".";
          });
      print(delete(request, confirmation.isDryRun()));
    }

    private DeleteKeysResponse delete(DeleteKeysRequest.Builder request, boolean dryRun) {
      DeleteKeysRequest named = request.setDryRun(dryRun).build();
      return callAdmin(stub ->
          metric == null
              ? stub.deleteKeys(named)
              : stub.deleteMetricKeys(KeyDeletions.from(metric, named)));
    }

    private void print(DeleteKeysResponse deleted) {
      console.print(
          output.format(),
          (confirmation.isDryRun() ? "would delete " : "deleted ") + describe(deleted),
          List.of(deleted.getKeys()),
          ImmutableMap.of(
              "dry_run",
              confirmation.isDryRun(),
              "keys",
              deleted.getKeys(),
              "examples",
              examples(deleted)));
    }

    private String describe(DeleteKeysResponse deleted) {
      long count = deleted.getKeys();
      return count
          + (count == 1 ? " key" : " keys")
          + " of "
          + namespace.name()
          + (metric == null ? "" : " from the metric " + metric)
          + (count == 0 ? "" : ": " + String.join(", ", examples(deleted)))
          + (count > deleted.getExamplesCount() ? ", …" : "");
    }

    private static List<String> examples(DeleteKeysResponse deleted) {
      return deleted.getExamplesList().stream().map(ByteString::toStringUtf8).toList();
    }
  }
}
