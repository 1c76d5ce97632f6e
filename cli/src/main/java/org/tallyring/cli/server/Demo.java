package org.tallyring.cli.server;

import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.query.ResultPrinter;
import org.tallyring.client.TallyringClient;
import org.tallyring.console.connection.HostPort;
import org.tallyring.console.connection.Login;
import org.tallyring.console.connection.ServerConnection;
import org.tallyring.console.connection.Timeouts;
import org.tallyring.console.failure.CliException;
import org.tallyring.proto.v1.CreateMetricRequest;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryServiceGrpc;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.standalone.demo.ShopTraffic;

/** A shop's traffic into a cluster, and its top 10 of the hour on the screen. */
final class Demo implements AutoCloseable {

  private static final String NAMESPACE = "default";
  private static final String SHOWN_METRIC = "clicks";
  private static final int SHOWN = 10;

  private final Console console;
  private final ServerConnection connection;
  private final TallyringClient client;
  private final ShopTraffic traffic;
  private final ResultPrinter printer;
  private final ScheduledExecutorService screen =
      Executors.newSingleThreadScheduledExecutor(task -> new Thread(task, "demo-screen"));

  private Demo(Console console, ServerConnection connection, TallyringClient client) {
    this.console = console;
    this.connection = connection;
    this.client = client;
    this.traffic = ShopTraffic.start(client);
    this.printer = new ResultPrinter(console);
  }

  /** Makes the metrics, opens the shop and shows its ranking until closed. */
  static Demo start(Console console, String server, Login login) {
    ServerConnection connection =
        ServerConnection.to(HostPort.parse("server", server), Timeouts.DEFAULT, login);
    for (String metric : ShopTraffic.METRICS) {
      connection.admin(
          stub ->
              stub.createMetric(
                  CreateMetricRequest.newBuilder()
                      .setNamespace(NAMESPACE)
                      .setMetric(MetricDefinition.newBuilder().setName(metric))
                      .build()));
    }
    TallyringClient client =
        login.applyTo(TallyringClient.builder()).servers(server).namespace(NAMESPACE).build();
    Demo demo = new Demo(console, connection, client);
    demo.screen.scheduleAtFixedRate(demo::draw, 1, 1, TimeUnit.SECONDS);
    return demo;
  }

  private void draw() {
    QueryRequest request =
        QueryRequest.newBuilder()
            .setRankKeys(true)
            .setNamespace(NAMESPACE)
            .setMetric(SHOWN_METRIC)
            .setWindow(WindowSelector.newBuilder().setWindow(Window.WINDOW_HOUR).setCurrent(true))
            .setK(SHOWN)
            .build();
    try {
      printer.redraw(
          request,
          connection.call(
              QueryServiceGrpc.newBlockingStub(connection.channel()), stub -> stub.query(request)));
      console
          .out()
          .println(
              "a shop of "
                  + traffic.products()
                  + " products, "
                  + client.totals().applied()
                  + " increments so far; Ctrl-C ends it");
      console.out().flush();
    } catch (CliException e) {
      console.note(String.valueOf(e.getMessage()));
    }
  }

  @Override
  public void close() {
    screen.shutdownNow();
    traffic.close();
    client.close();
    connection.close();
  }
}
