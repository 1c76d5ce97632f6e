package org.tallyring.cli.alert;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.namespace.DefinitionOptions;
import org.tallyring.cli.option.AdminCommand;
import org.tallyring.cli.option.NameArguments;
import org.tallyring.cli.option.NamespaceOption;
import org.tallyring.cli.option.ReportCommand;
import org.tallyring.cli.output.Listing;
import org.tallyring.proto.event.EventText;
import org.tallyring.proto.event.WebhookFields;
import org.tallyring.proto.v1.DeleteWebhookRequest;
import org.tallyring.proto.v1.ListWebhooksRequest;
import org.tallyring.proto.v1.SetWebhookRequest;
import org.tallyring.proto.v1.TestWebhookRequest;
import org.tallyring.proto.v1.TestWebhookResponse;
import org.tallyring.proto.v1.WebhookState;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "webhook",
    description = {
      "Manages webhooks, which send the events of threshold rules to an HTTP endpoint."
    },
    subcommands = {
      WebhookCommand.Put.class,
      WebhookCommand.ListAll.class,
      WebhookCommand.Test.class,
      WebhookCommand.Delete.class
    },
    footer = {
      "",
      "Examples:",
      "  tally webhook set pager --url https://alerts.example/tallyring",
      "  tally webhook test pager",
      "  tally webhook list"
    })
public final class WebhookCommand {

  @Command(
      name = "set",
      description = {
        "Adds a webhook to a namespace, or replaces the one of the same name.",
        "Prints the signing secret. Run the command again to see the secret again."
      },
      footer = {
        "",
        "Examples:",
        "  tally webhook set pager --url https://alerts.example/tallyring --rules busy,sold"
      })
  static final class Put extends ReportCommand {
    @Mixin private NamespaceOption namespace = new NamespaceOption();

    @Parameters(paramLabel = "NAME", description = "The webhook name.")
    private String name = "";

    @Mixin private DefinitionOptions fields = new DefinitionOptions(WebhookFields.ALL);

    @Option(
        names = "--secret-file",
        paramLabel = "FILE",
        description =
            "Sign with the secret in this file: whsec_ and 24 to 64 bytes in base64. Default: the current secret, or a generated one.")
    private @Nullable Path secretFile;

    @Override
    public void run() {
      SetWebhookRequest request =
          WebhookFields.parse(NameArguments.checked("name", name), fields)
              .setNamespace(namespace.name())
              .setSecret(suppliedSecret())
              .build();
      String secret = callAdmin(stub -> stub.setWebhook(request)).getSecret();

      print(
          new Listing("webhooks", "name", "url", "secret")
              .add(name, request.getWebhook().getUrl(), secret));
    }

    private String suppliedSecret() {
      if (secretFile == null) {
        return "";
      }
      try {
        String secret = Files.readString(secretFile).strip();
        if (secret.isEmpty()) {
          throw CliException.usage("--secret-file", secretFile, "a file that is not empty");
        }
        return secret;
      } catch (IOException e) {
        throw CliException.usage("--secret-file", secretFile, "a readable text file");
      }
    }
  }

  @Command(
      name = "list",
      description = "Shows the webhooks of a namespace, with their delivery counts and failures.",
      footer = {"", "Examples:", "  tally webhook list --namespace shop"})
  static final class ListAll extends ReportCommand {
    @Mixin private NamespaceOption namespace = new NamespaceOption();

    @Override
    public void run() {
      ListWebhooksRequest request =
          ListWebhooksRequest.newBuilder().setNamespace(namespace.name()).build();
      Listing listing =
          new Listing(
              "webhooks",
              "name",
              "url",
              "rules",
              "delivered",
              "given_up",
              "failing_since",
              "failure");
      for (WebhookState state : callAdmin(stub -> stub.listWebhooks(request)).getWebhooksList()) {
        listing.add(
            state.getWebhook().getName(),
            state.getWebhook().getUrl(),
            String.join(",", state.getWebhook().getRulesList()),
            state.getDelivered(),
            state.getGivenUp(),
            state.getFailingSinceMillis() == 0 ? "" : EventText.time(state.getFailingSinceMillis()),
            state.getFailure());
      }
      print(listing);
    }
  }

  @Command(
      name = "test",
      description = {
        "Sends a signed test message to a webhook.",
        "Exits with 1 unless the receiver returns a 2xx status within 8 s."
      },
      footer = {"", "Examples:", "  tally webhook test pager"})
  static final class Test extends ReportCommand {
    @Mixin private NamespaceOption namespace = new NamespaceOption();

    @Parameters(paramLabel = "NAME", description = "The webhook name.")
    private String name = "";

    @Override
    public void run() {
      TestWebhookRequest request =
          TestWebhookRequest.newBuilder()
              .setNamespace(namespace.name())
              .setName(NameArguments.checked("name", name))
              .build();
      TestWebhookResponse response = callAdmin(stub -> stub.testWebhook(request));
      print(
          new Listing("webhooks", "name", "delivered", "failure")
              .add(name, response.getDelivered(), response.getFailure()));
      if (!response.getDelivered()) {
        throw CliException.failed(
            "the test message was not delivered. Check the receiver, and its URL in `tally webhook list`");
      }
    }
  }

  @Command(
      name = "delete",
      description = "Deletes a webhook and drops its undelivered messages.",
      footer = {"", "Examples:", "  tally webhook delete pager"})
  static final class Delete extends AdminCommand {
    @Mixin private NamespaceOption namespace = new NamespaceOption();

    @Parameters(paramLabel = "NAME", description = "The webhook name.")
    private String name = "";

    @Override
    public void run() {
      DeleteWebhookRequest request =
          DeleteWebhookRequest.newBuilder()
              .setNamespace(namespace.name())
              .setName(NameArguments.checked("name", name))
              .build();
      callAdmin(stub -> stub.deleteWebhook(request));
      printDeleted(name);
    }
  }
}
