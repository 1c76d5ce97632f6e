package org.tallyring.cli.server;

/** A command that runs servers until the process is signalled. */
public abstract class ServerCommand implements Runnable {

  /** Set after parsing, because creating it loads all server classes. */
  @SuppressWarnings("NullAway.Init")
  public Roles roles;
}
