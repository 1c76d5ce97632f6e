package org.tallyring.cli.server;

import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.query.ResultPrinter;
import org.tallyring.client.TallyringClient;
import org.tallyring.connection.ConnectorException;
import org.tallyring.connection.HostPort;
import org.tallyring.connection.Login;
import org.tallyring.connection.ServerConnection;
import org.tallyring.connection.Timeouts;
import org.tallyring.node.demo.DemoShop;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryServiceGrpc;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.shardserver.loop.LoggingScheduler;

/** Runs the demo shop in a cluster, and prints the top 10 of the hour every second. */
final class Demo implements AutoCloseable {

  private static final String SHOWN_METRIC = "clicks";
  private static final int SHOWN = 10;

  private final Console console;
  private final ServerConnection connection;
  private final DemoShop shop;
  private final ResultPrinter printer;
  private final ScheduledExecutorService screen = LoggingScheduler.daemon("demo-screen");

  private Demo(Console console, ServerConnection connection, DemoShop shop) {
    this.console = console;
    this.connection = connection;
    this.shop = shop;
    this.printer = new ResultPrinter(console);
  }

  /** Starts the demo in the background. It runs until closed. */
  static Demo start(Console console, String server, Login login) {
    ServerConnection connection =
        ServerConnection.to(HostPort.parse("server", server), Timeouts.DEFAULT, login);
    DemoShop shop =
        DemoShop.start(
            namespace ->
                login
                    .applyTo(TallyringClient.builder())
                    .servers(server)
                    .namespace(namespace)
                    .build(),
            request -> connection.admin(stub -> stub.setThreshold(request)));
    Demo demo = new Demo(console, connection, shop);
    var _ = demo.screen.scheduleAtFixedRate(demo::draw, 1, 1, TimeUnit.SECONDS);
    return demo;
  }

  private void draw() {
    QueryRequest request =
        QueryRequest.newBuilder()
            .setRankKeys(true)
            .setNamespace(DemoShop.NAMESPACE)
            .setMetric(SHOWN_METRIC)
            .setWindow(WindowSelector.newBuilder().setWindow(Window.WINDOW_HOUR).setCurrent(true))
            .setK(SHOWN)
            .build();
    try {
      QueryResponse response =
          connection.call(
              QueryServiceGrpc.newBlockingStub(connection.channel()), stub -> stub.query(request));
      // An empty ranking would come with advice about other windows.
      if (response.getTotal().getRowsCount() > 0) {
        printer.redraw(request, response);
        console.println("generated demo data, " + shop.status() + "; press Ctrl-C to stop");
      }
    } catch (CliException | ConnectorException e) {
      console.note(String.valueOf(e.getMessage()));
    }
  }

  @Override
  public void close() {
    screen.shutdownNow();
    shop.close();
    connection.close();
  }
}
