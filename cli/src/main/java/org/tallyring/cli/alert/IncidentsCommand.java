package org.tallyring.cli.alert;

import java.util.Map;
import java.util.stream.Stream;
import org.tallyring.cli.option.NamespaceOption;
import org.tallyring.cli.option.ReportCommand;
import org.tallyring.cli.output.Listing;
import org.tallyring.proto.event.EventText;
import org.tallyring.proto.v1.ListIncidentsRequest;
import org.tallyring.proto.v1.ListIncidentsResponse;
import org.tallyring.proto.v1.OpenIncident;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
    name = "incidents",
    description = {
      "Shows the threshold rules that have fired and not recovered, latest first.",
      "A --limit on keys appears only with --recovery."
    },
    footer = {"", "Examples:", "  tally incidents --namespace shop"})
public final class IncidentsCommand extends ReportCommand {

  @Mixin private NamespaceOption namespace = new NamespaceOption();

  @Override
  public void run() {
    ListIncidentsRequest request =
        ListIncidentsRequest.newBuilder().setNamespace(namespace.name()).build();
    ListIncidentsResponse response = callAdmin(stub -> stub.listIncidents(request));
    String[] columns = {"rule", "metric", "key", "start", "drop", "count", "usual"};
    Listing listing = new Listing("incidents", columns);
    for (OpenIncident incident : response.getIncidentsList()) {
      Map<String, Object> fields = EventText.fields(incident);
      listing.add(
          Stream.of(columns).map(column -> fields.getOrDefault(column, Listing.UNKNOWN)).toArray());
    }
    print(listing);
    if (response.getOmitted() > 0) {
      console.note(response.getOmitted() + " older incidents are omitted");
    }
  }
}
