package org.tallyring.benchmarks.rankings;

import static org.tallyring.benchmarks.rankings.Events.CLICKS;

import com.google.common.util.concurrent.AsyncCallable;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.tallyring.benchmarks.process.Endpoint;
import org.tallyring.benchmarks.process.FixedRate;
import org.tallyring.benchmarks.rankings.Callers.Caller;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.loop.NetworkLoop;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryServiceGrpc;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;

/** Loads the history into running servers, and measures the rows there. Not thread-safe. */
final class CostLoads implements AutoCloseable {
  private static final String SHOP = "shop";
  private static final int STUB_CALLERS = 20;
  private static final Duration IDLE_DELAY = Duration.ofSeconds(12);

  /** The servers and the callers are warm once their JIT compilers use less. */
  private static final double WARM_JIT_CORES = 0.06;

  private final Collection<Long> pids;
  private final Events events;
  private final Duration length;
  private final Duration warmUp;
  private final TallyringClient client;
  private final NetworkLoop loop = NetworkLoop.start("stubs");
  private final List<ManagedChannel> channels;

  CostLoads(
      Endpoint server, Collection<Long> pids, Events events, Duration length, Duration warmUp) {
    this.pids = pids;
    this.events = events;
    this.length = length;
    this.warmUp = warmUp;
    client = server.client().namespace(SHOP).build();
    channels =
        Stream.generate(() ->
                NettyChannelBuilder.forTarget(server.address(), server.credentials().forChannel()))
            .map(channel -> loop.connect(channel).directExecutor().build())
            .limit(STUB_CALLERS)
            .toList();
    client.namespaces().create(SHOP, List.of(CLICKS));
    client.namespaces().addLabel(SHOP, CLICKS, Events.COUNTRY);
    events.load(client);
  }

  /** Returns the figure of a row, in the unit of its title. */
  double measure(CostRow row) {
    return switch (row) {
      case COUNT -> ofStubs(row, CounterServiceGrpc.getGetCountsMethod(), this::countRequest);
      case RANK -> ofStubs(row, QueryServiceGrpc.getQueryMethod(), this::rankRequest);
      case RECORD -> ofStubs(row, CounterServiceGrpc.getRecordMethod(), this::recordRequest);
      case WRITES, MANY_WRITES, PACED_COUNTS, PACED_RANKS, PACED_RECORDS, MIXED, MIXED_WRITES ->
          atRates(row, Objects.requireNonNull(row.rates));
      case IDLE -> {
        Uninterruptibles.sleepUninterruptibly(IDLE_DELAY);
        yield sample(row, this::pause).cores();
      }
    };
  }

  private ByteString anyKey() {
    return ByteString.copyFromUtf8(events.anyKey());
  }

  private GetCountsRequest countRequest() {
    return GetCountsRequest.newBuilder()
        .setNamespace(SHOP)
        .setMetric(CLICKS)
        .addKeys(anyKey())
        .setWindow(WindowSelector.newBuilder().setWindow(Window.WINDOW_ALL))
        .build();
  }

  private QueryRequest rankRequest() {
    return QueryRequest.newBuilder()
        .setNamespace(SHOP)
        .setRankOf(anyKey())
        .setRequireComplete(true)
        .build();
  }

  private RecordRequest recordRequest() {
    RecordRequest.Builder request = RecordRequest.newBuilder().setNamespace(SHOP);
    request.addIncrementsBuilder().setMetric(CLICKS).setKey(anyKey()).setDelta(1);
    return request.build();
  }

  private <Q> double ofStubs(CostRow row, MethodDescriptor<Q, ?> method, Supplier<Q> requests) {
    List<Caller> callers =
        channels.stream()
            .map(channel -> new Caller(loop, calling(channel, method, requests)))
            .toList();
    Sample warm =
        whenWarm(
            row,
            () -> {
              Callers run = new Callers(callers, Duration.ZERO, length, 1).await();
              if (!run.errors().isEmpty()) {
                throw new IllegalStateException("calls failed: " + run.errors());
              }
              return run.perSecond();
            });
    return warm.cores() * 1e6 / warm.rate();
  }

  private double atRates(CostRow row, Rates rates) {
    return whileWriting(
        rates.writes(),
        () -> {
          Sample warm = whenWarm(row, () -> pacedCalls(rates));
          FixedRate.require("calls", warm.rate(), rates.counts() + rates.ranks() + rates.records());
          return warm.cores();
        });
  }

  /** Starts the calls of the stubs on schedule, and returns the rate at which they succeeded. */
  private double pacedCalls(Rates rates) {
    List<AsyncCallable<?>> second = new ArrayList<>();
    addCalls(second, rates.counts(), CounterServiceGrpc.getGetCountsMethod(), this::countRequest);
    addCalls(second, rates.ranks(), QueryServiceGrpc.getQueryMethod(), this::rankRequest);
    addCalls(second, rates.records(), CounterServiceGrpc.getRecordMethod(), this::recordRequest);
    if (second.isEmpty()) {
      return pause();
    }
    Collections.shuffle(second);
    List<ListenableFuture<?>> responses = new ArrayList<>();
    long startedAt = System.nanoTime();
    for (int i = 0; i < second.size() * length.toSeconds(); i++) {
      long due = startedAt + TimeUnit.SECONDS.toNanos(i) / second.size();
      LockSupport.parkNanos(due - System.nanoTime());
      responses.add(Futures.submitAsync(second.get(i % second.size()), Runnable::run));
    }
    responses.forEach(Futures::getUnchecked);
    return responses.size() * 1e9 / (System.nanoTime() - startedAt);
  }

  private <Q> void addCalls(
      List<AsyncCallable<?>> calls,
      int count,
      MethodDescriptor<Q, ?> method,
      Supplier<Q> requests) {
    for (int i = 0; i < count; i++) {
      calls.add(calling(channels.get(i % channels.size()), method, requests));
    }
  }

  private static <Q, R> AsyncCallable<R> calling(
      ManagedChannel channel, MethodDescriptor<Q, R> method, Supplier<Q> requests) {
    return () ->
        ClientCalls.futureUnaryCall(
            channel.newCall(method, CallOptions.DEFAULT.withDeadlineAfter(30, TimeUnit.SECONDS)),
            requests.get());
  }

  private double pause() {
    Uninterruptibles.sleepUninterruptibly(length);
    return 0;
  }

  private double whileWriting(int rate, DoubleSupplier measurement) {
    double[] figure = new double[1];
    SteadyWrites.during(
        count -> events.send(client, count * rate / SteadyWrites.RATE),
        () -> figure[0] = measurement.getAsDouble());
    client.flush();
    if (client.totals().failed() + client.totals().inDoubt() > 0) {
      throw new IllegalStateException("writes failed: " + client.totals());
    }
    return figure[0];
  }

  private record Sample(double rate, double cores, double jitCores) {}

  /** Repeats a load until the servers are warm or the warm-up is over, and then once more. */
  private Sample whenWarm(CostRow row, DoubleSupplier load) {
    long warmAt = System.nanoTime() + warmUp.toNanos();
    boolean warm = false;
    while (!warm && System.nanoTime() - warmAt < 0) {
      warm = sample(row, load).jitCores() < WARM_JIT_CORES;
    }
    return sample(row, load);
  }

  private Sample sample(CostRow row, DoubleSupplier load) {
    List<Long> self = List.of(ProcessHandle.current().pid());
    ServerCpu ownStart = ServerCpu.of(self);
    ServerCpu start = ServerCpu.of(pids);
    double rate = load.getAsDouble();
    ServerCpu end = ServerCpu.of(pids);
    double jit = end.jitCoresSince(start) + ServerCpu.of(self).jitCoresSince(ownStart);
    Sample sample = new Sample(rate, end.coresSince(start), jit);
    System.err.printf(
        Locale.ROOT,
        "%s: %,.0f calls/s, %.3f cores, and %.2f for JIT%n",
        row,
        rate,
        sample.cores(),
        sample.jitCores());
    return sample;
  }

  @Override
  public void close() {
    client.close();
    channels.forEach(ManagedChannel::shutdownNow);
    loop.close();
  }
}
