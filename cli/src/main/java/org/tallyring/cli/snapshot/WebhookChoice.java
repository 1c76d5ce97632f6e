package org.tallyring.cli.snapshot;

import java.util.function.Supplier;
import org.tallyring.cli.console.CliException;
import org.tallyring.proto.v1.NamespaceDefinition;
import picocli.CommandLine.Option;

/** The options that decide whether a restore makes the saved webhooks live. */
public final class WebhookChoice {

  @Option(
      names = "--with-webhooks",
      description =
          "Restore the webhooks of another cluster, because this one replaces it. They send alerts at once.")
  private boolean with;

  @Option(
      names = "--without-webhooks",
      description =
          "Omit the webhooks, so that a copy sends no alerts to the original's receivers.")
  private boolean without;

  /** Whether the webhooks are omitted. Fails if both options are given. */
  public boolean omits() {
    if (with && without) {
      throw CliException.usage("--with-webhooks cannot be used with --without-webhooks");
    }
    return without;
  }

  /** The given option, to append to a command line. */
  public String arguments() {
    return with ? " --with-webhooks" : without ? " --without-webhooks" : "";
  }

  /**
   * Fails if the webhooks of another cluster would become live without the operator's choice. A
   * drill and the recovery from a disaster look the same.
   *
   * @param origin the id of the cluster that saved the namespace; empty if unknown
   * @param target supplies the id of the cluster to restore into
   */
  public void require(NamespaceDefinition saved, String origin, Supplier<String> target) {
    if (!with && !without && saved.getWebhooksCount() > 0 && !origin.equals(target.get())) {
      throw CliException.usage(
          "nothing was restored, because namespace %s has webhooks, and is not known to be from this cluster. Add --without-webhooks for a copy or a drill, or --with-webhooks if this cluster replaces the original"
              .formatted(saved.getName()));
    }
  }
}
