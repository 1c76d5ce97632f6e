package org.tallyring.cli.option;

import java.util.concurrent.Callable;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.output.Console;
import org.tallyring.connection.ServerConnection;
import org.tallyring.console.failure.ExitCode;
import org.tallyring.proto.v1.AdminServiceGrpc.AdminServiceBlockingStub;
import picocli.CommandLine.Mixin;

/** A command that calls the admin service and prints the response. */
public abstract class AdminCommand implements Callable<Integer> {

  public final Console console;

  @Mixin public ServerOption server = new ServerOption();

  private @Nullable ServerConnection connection;

  public AdminCommand(Console console) {
    this.console = console;
  }

  /** Runs the command and prints its result. */
  public abstract void run();

  @Override
  public final Integer call() {
    try {
      run();
      return ExitCode.DONE;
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

  public final void printDeleted(String name) {
    console.println("deleted " + name);
  }
}
