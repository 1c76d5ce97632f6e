package org.tallyring.shardserver.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.tallyring.proto.internal.v1.ClusterConfig;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.shardserver.history.StorageFormat;

/** Base class for tests with several processes that share a coordination service. */
public abstract class CoordinationFixture {

  public static final int RANGES = 8;

  private static final AtomicInteger CLUSTERS = new AtomicInteger();

  /** Each test gets its own cluster. */
  public final String cluster = "cluster-" + CLUSTERS.incrementAndGet();

  private final List<Coordination> opened = new CopyOnWriteArrayList<>();

  /** Connects a process to the named cluster, creating the cluster if necessary. */
  public abstract Coordination connectTo(String clusterName, int rangeCount);

  /** Creates a cluster with a custom configuration. */
  public abstract void create(String clusterName, ClusterConfig config) throws Exception;

  /** Forcibly expires a process's session; the process reconnects automatically with a new one. */
  public abstract void endSession(Coordination coordination) throws Exception;

  public final Coordination connect() {
    return connect(RANGES);
  }

  final Coordination connect(int rangeCount) {
    Coordination coordination = connectTo(cluster, rangeCount);
    opened.add(coordination);
    return coordination;
  }

  @AfterEach
  final void closeAll() {
    opened.forEach(Coordination::close);
  }

  public static Member member(String id, long incarnation) {
    return Member.newBuilder()
        .setStorageFormat(StorageFormat.OLDEST_WRITTEN)
        .setId(id)
        .setAddress(id + ":" + incarnation)
        .setWeight(1)
        .setIncarnation(incarnation)
        .build();
  }

  public static void until(Callable<Boolean> condition) {
    Awaitility.await().pollInterval(Duration.ofMillis(5)).until(condition);
  }

  public static <T> T get(CompletableFuture<T> future) {
    try {
      return future.get(30, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RuntimeException cause) {
        throw cause;
      }
      throw new AssertionError(e);
    } catch (InterruptedException | TimeoutException e) {
      throw new AssertionError(e);
    }
  }

  public static Set<String> members(Coordination coordination) {
    return coordination.watch().view().members().keySet();
  }

  public static List<ClusterView> viewsOf(Coordination coordination) {
    List<ClusterView> views = new CopyOnWriteArrayList<>();
    coordination.watch().listen(views::add);
    until(() -> !views.isEmpty());
    return views;
  }

  public static List<SessionState> statesOf(Coordination coordination) {
    List<SessionState> states = new CopyOnWriteArrayList<>();
    coordination.listenToSession(states::add);
    return states;
  }

  /** An election candidate that records its leadership notifications. */
  public static final class Candidate {
    final String id;
    public final Coordination coordination;
    public final List<Boolean> notifications = new CopyOnWriteArrayList<>();

    public Candidate(String id, Coordination coordination) {
      this.id = id;
      this.coordination = coordination;
      coordination.election().campaign(id, notifications::add);
    }

    public boolean leads() {
      return !notifications.isEmpty() && notifications.get(notifications.size() - 1);
    }
  }

  public final Candidate candidate(String id) {
    return new Candidate(id, connect());
  }

  static Candidate awaitLeader(List<Candidate> candidates) {
    until(() -> candidates.stream().anyMatch(Candidate::leads));
    List<Candidate> leaders = candidates.stream().filter(Candidate::leads).toList();
    assertThat(leaders).hasSize(1);
    return leaders.get(0);
  }
}
