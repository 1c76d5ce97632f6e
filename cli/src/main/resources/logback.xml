<?xml version="1.0" encoding="UTF-8"?>
<!--
  Logs go to stderr, so that standard output has only results. ZooKeeper, BookKeeper and the other
  libraries log every connection and ledger at INFO, so they are limited to WARN, and a few further.
  tally.log.level is INFO for servers and WARN for client commands.
  TALLY_JAVA_OPTS=-Dtally.log.engines=INFO enables the libraries' logs.
-->
<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>

  <conversionRule conversionWord="reason" class="org.tallyring.cli.logging.ReasonConverter"/>
  <conversionRule conversionWord="trace" class="org.tallyring.cli.logging.TraceConverter"/>

  <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <filter class="org.tallyring.cli.logging.KnownNoise"/>
    <filter class="org.tallyring.cli.logging.Repeats"/>
    <encoder>
      <charset>UTF-8</charset>
      <!-- BookKeeper says what happened in the message, and to which ledger and why in pairs beside it. -->
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSS'Z',UTC} %-5level %logger{0}: %replace(%msg %kvp){'\s+$',''}%reason%n%trace</pattern>
    </encoder>
  </appender>

  <logger name="org.apache.zookeeper" level="${tally.log.engines:-WARN}"/>
  <logger name="org.apache.curator" level="${tally.log.engines:-WARN}"/>
  <logger name="org.apache.bookkeeper" level="${tally.log.engines:-WARN}"/>
  <logger name="io.vertx" level="${tally.log.engines:-WARN}"/>
  <logger name="io.netty" level="${tally.log.engines:-WARN}"/>
  <logger name="io.grpc" level="${tally.log.engines:-WARN}"/>
  <logger name="nl.basjes.parse" level="${tally.log.engines:-WARN}"/>

  <!-- WARN "maxCnxns is not configured": there is nothing to do about it. -->
  <logger name="org.apache.zookeeper.server.ServerCnxnFactory" level="ERROR"/>
  <!-- WARN "Failed to initialize DNS Resolver", for each client: placement by rack is not used. -->
  <logger name="org.apache.bookkeeper.client.RackawareEnsemblePlacementPolicyImpl" level="ERROR"/>
  <logger name="org.apache.bookkeeper.client.RackawareEnsemblePlacementPolicy" level="ERROR"/>
  <!-- WARN "mainWorkerPool did not shutdown cleanly", at each close. -->
  <logger name="org.apache.bookkeeper.client.BookKeeper" level="ERROR"/>
  <!-- WARN and ERROR, with traces, about each entry when a ledger is fenced: that is how a range
       moves, and the journal says it in one line of its own. -->
  <logger name="org.apache.bookkeeper.client.PendingAddOp" level="OFF"/>
  <logger name="org.apache.bookkeeper.client.LedgerHandle" level="OFF"/>
  <logger name="org.apache.bookkeeper.proto.WriteEntryProcessorV3" level="OFF"/>
  <logger name="org.apache.bookkeeper.proto.ReadEntryProcessorV3" level="WARN"/>

  <root level="${tally.log.level:-INFO}">
    <appender-ref ref="STDERR"/>
  </root>
</configuration>
