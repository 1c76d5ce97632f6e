package org.tallyring.cli.option;

import java.util.Iterator;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.connection.ServerConnection;
import org.tallyring.proto.v1.AdminServiceGrpc.AdminServiceBlockingStub;
import org.tallyring.proto.v1.RecordTaskSuccessRequest;
import org.tallyring.proto.v1.Task;
import picocli.CommandLine.Mixin;

/** A command that calls the admin service and prints the response. */
public abstract class AdminCommand extends ConsoleCommand {

  @Mixin public ServerOption server = new ServerOption();

  private @Nullable ServerConnection connection;

  @Override
  public final Integer call() {
    try {
      return super.call();
    } finally {
      if (connection != null) {
        connection.close();
        connection = null;
      }
    }
  }

  /** The connection that the calls of this command share. It is closed when the command ends. */
  public final ServerConnection connection() {
    if (connection == null) {
      connection = server.connection();
    }
    return connection;
  }

  /** Makes one admin call. */
  public final <T> T callAdmin(Function<AdminServiceBlockingStub, T> rpc) {
    return connection().admin(rpc);
  }

  /** Consumes a stream of the admin service. See {@link ServerConnection#follow}. */
  protected final <T> void follow(
      Function<AdminServiceBlockingStub, Iterator<T>> rpc, Consumer<T> consumer) {
    connection()
        .follow(
            () -> rpc.apply(connection().adminStub()),
            consumer,
            failure -> console.note(failure.getMessage() + "; reconnecting"));
  }

  /**
   * Reports a successful backup or verification to the cluster, which exports its age as a metric.
   * A failure is only noted, because the task itself has succeeded.
   */
  protected final void recordSuccess(Task task) {
    try {
      callAdmin(stub ->
          stub.recordTaskSuccess(RecordTaskSuccessRequest.newBuilder().setTask(task).build()));
    } catch (ConnectorException e) {
      console.note("cannot record the success for monitoring: " + e.getMessage());
    }
  }

  public final void printDeleted(String name) {
    console.println("deleted " + name);
  }
}
