package org.tallyring.cli.option;

import java.util.concurrent.Callable;
import java.util.function.Function;
import org.tallyring.cli.output.Console;
import org.tallyring.console.connection.ServerConnection;
import org.tallyring.console.failure.ExitCode;
import org.tallyring.proto.v1.AdminServiceGrpc.AdminServiceBlockingStub;
import picocli.CommandLine.Mixin;

/** A command that calls the admin service and prints the response. */
public abstract class AdminCommand implements Callable<Integer> {

  public final Console console;

  @Mixin public ServerOption server = new ServerOption();

  public AdminCommand(Console console) {
    this.console = console;
  }

  /** Runs the command and prints its result. */
  public abstract void run();

  @Override
  public final Integer call() {
    run();
    return ExitCode.DONE;
  }

  /** Makes one admin call on a new connection. */
  public final <T> T callAdmin(Function<AdminServiceBlockingStub, T> rpc) {
    try (ServerConnection connection = server.connection()) {
      return connection.admin(rpc);
    }
  }

  public final void printDeleted(String name) {
    console.out().println("deleted " + name);
    console.out().flush();
  }
}
