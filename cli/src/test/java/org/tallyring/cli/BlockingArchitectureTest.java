package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaCall;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.tallyring.rpc.call.Blocking;
import org.tallyring.testkit.MainClasses;

/**
 * The one rule for the servers' handlers: hot code never blocks, and cold code chains no futures.
 * {@code DeterminismTest} keeps a shard's core from blocking.
 */
final class BlockingArchitectureTest {

  private static final List<JavaCodeUnit> METHODS =
      new ClassFileImporter()
          .importUrls(MainClasses.in("aggregator", "rpc", "shardserver", "transport")).stream()
              // The stores on BookKeeper and ZooKeeper have threads of their own.
              .filter(type -> !type.getPackageName().matches(".*\\.(journal|curator)\\b.*"))
              // A JWT with an unknown key waits up to 200 ms for the issuer's keys.
              .filter(type -> !type.getSimpleName().equals("IssuerKeys"))
              .flatMap(type -> type.getCodeUnits().stream())
              .toList();

  private static final Pattern HOT =
      Pattern.compile(
          String.join(
              "|",
              "\\.shardserver\\.(write|view|event|ranking)\\.",
              "\\.(CountsReader|SeriesReader|(Counter|Range|Scan|Topology)Endpoint)[.$]",
              "\\.aggregator\\.(cache|merge|web\\.http)\\.",
              "\\.(Collector|ClusterScans|ShardCalls|RecordCalls|InProcessShard|NamespaceCache)[.$]",
              "\\.(Queries|RankRounds|RankLookup|OpenWindowPlan|QueryWatches)[.$]",
              "\\.(ForwardedCounterService|TopKService|QueryResource|EventsResource)[.$]",
              "\\.(GrpcExchange|RestExchange|GrpcCall|Call|Gate)[.$]",
              "\\.tallyring\\.(rpc\\.overload|transport\\.(call|round))\\."));

  private static final Pattern COLD =
      Pattern.compile(
          String.join(
              "|",
              "\\.shardserver\\.(admin|audit|correction|status)\\.",
              "\\.shardserver\\.grpc\\.\\w+Admin[.$]",
              "\\.aggregator\\.web\\.admin\\."));

  private static final Pattern WAITS =
      Pattern.compile(
          "\\.Blocking\\.(await\\w*|isDoneWithin|sleep)\\(|Future\\.(join|get)\\(|Thread\\.sleep\\(");

  /** A method that calls one of these passes its lambdas to another thread. */
  private static final Pattern STARTS_TASK =
      Pattern.compile(
          "\\.(Blocking\\.start|runBlocking|addBlocking|blocking|execute|schedule\\w*|\\w+Async)\\(|Blocking\\.THREADS");

  private static final Pattern CHAINS =
      Pattern.compile(
          "Complet(ableFuture|ionStage)\\.(then|handle|exceptionally|whenComplete|\\w+Timeout|allOf|runAfter)");

  /** The methods that wait, directly or through others. */
  private static final Set<String> BLOCKING = blockingMethods();

  private static Set<String> blockingMethods() {
    Set<String> found = new HashSet<>();
    for (int before = -1; before < found.size(); ) {
      before = found.size();
      METHODS.stream()
          .filter(method -> waitsOf(method, found).findAny().isPresent())
          .forEach(method -> found.add(method.getFullName()));
    }
    return found;
  }

  private static Stream<JavaAccess<?>> waitsOf(JavaCodeUnit method, Set<String> blocking) {
    boolean startsTask = accesses(method, STARTS_TASK).findAny().isPresent();
    return method.getAccessesFromSelf().stream()
        .filter(access ->
            !startsTask || (access instanceof JavaCall<?> && !access.isDeclaredInLambda()))
        .filter(access ->
            matches(WAITS, access) || blocking.contains(access.getTarget().getFullName()));
  }

  private static Stream<JavaAccess<?>> accesses(JavaCodeUnit method, Pattern target) {
    return method.getAccessesFromSelf().stream().filter(access -> matches(target, access));
  }

  private static boolean isIn(Pattern classes, JavaCodeUnit method) {
    return classes.matcher(method.getOwner().getName() + ".").find();
  }

  private static boolean matches(Pattern target, JavaAccess<?> access) {
    return target.matcher(access.getTarget().getFullName()).find();
  }

  @Test
  void hotCodeAndMethodsThatReturnAFutureNeverBlock() {
    assertThat(
            METHODS.stream()
                .filter(method ->
                    isIn(HOT, method)
                        || method.getRawReturnType().isAssignableTo(CompletableFuture.class))
                .filter(method -> !method.getOwner().isEquivalentTo(Blocking.class))
                .flatMap(method -> waitsOf(method, BLOCKING))
                .map(JavaAccess::getDescription))
        .isEmpty();
  }

  @Test
  void coldCodeAndMethodsThatBlockChainNoFutures() {
    assertThat(
            METHODS.stream()
                .filter(method -> isIn(COLD, method) || BLOCKING.contains(method.getFullName()))
                .filter(method -> !method.getOwner().isEquivalentTo(Blocking.class))
                // Those that assemble a server hold both kinds of handler.
                .filter(method -> !method.isConstructor())
                .flatMap(method -> accesses(method, CHAINS))
                .map(JavaAccess::getDescription))
        .isEmpty();
  }

  @Test
  void onlyTheRouterOfAShardUsesLocalOnly() {
    Pattern field = Pattern.compile("[gs]etLocalOnly\\(|\\.LocalOnly\\.");
    assertThat(
            METHODS.stream()
                .filter(method -> method.getFullName().contains(".shardserver."))
                .filter(method -> accesses(method, field).findAny().isPresent())
                .map(method -> method.getOwner().getName().replaceAll(".*\\.|\\$.*", "")))
        .containsOnly("ColdMethods", "LocalOnly", "PeerChannels", "ShardParts");
  }
}
