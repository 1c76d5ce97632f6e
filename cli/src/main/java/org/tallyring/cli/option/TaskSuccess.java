package org.tallyring.cli.option;

import org.tallyring.cli.output.Console;
import org.tallyring.connection.ConnectorException;
import org.tallyring.connection.ServerConnection;
import org.tallyring.proto.v1.RecordTaskSuccessRequest;
import org.tallyring.proto.v1.Task;

/**
 * Reports a successful backup or verification to the cluster, which exports its age as a metric.
 */
public final class TaskSuccess {

  private TaskSuccess() {}

  /** A failure is only noted, because the task itself has succeeded. */
  public static void record(Task task, ServerOption server, Console console) {
    try (ServerConnection connection = server.connection()) {
      connection.admin(
          stub ->
              stub.recordTaskSuccess(RecordTaskSuccessRequest.newBuilder().setTask(task).build()));
    } catch (ConnectorException e) {
      console.note("cannot record the success for monitoring: " + e.getMessage());
    }
  }
}
