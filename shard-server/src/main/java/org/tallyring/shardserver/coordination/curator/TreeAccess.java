package org.tallyring.shardserver.coordination.curator;

import java.nio.charset.StandardCharsets;
import java.security.NoSuchAlgorithmException;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.curator.framework.AuthInfo;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.api.ACLProvider;
import org.apache.curator.framework.api.CuratorEvent;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooDefs.Perms;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;
import org.apache.zookeeper.server.auth.DigestAuthenticationProvider;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.shardserver.coordination.ClusterView;

/**
 * Manages the ACLs of a cluster's nodes. They stay open until all live shards authenticate to
 * ZooKeeper with the same credentials, and are then restricted to those credentials. Authentication
 * can therefore be enabled with a rolling restart. BookKeeper's nodes are in another tree and stay
 * open.
 */
final class TreeAccess implements ACLProvider {

  private static final Logger log = LoggerFactory.getLogger(TreeAccess.class);

  private static final String SCHEME = "digest";

  private final @Nullable String login;
  private final List<ACL> restrictedAcl;
  private final int loginFingerprint;

  private volatile boolean restricted;

  /** Whether nodes that were created with the open ACL may remain. */
  private volatile boolean mayHaveOpenNodes = true;

  /**
   * Creates the ACL provider of a process.
   *
   * @param login its credentials, {@code name:password}; null to connect anonymously
   */
  TreeAccess(@Nullable String login) {
    this.login = login;
    if (login == null) {
      restrictedAcl = Ids.OPEN_ACL_UNSAFE;
      loginFingerprint = 0;
      return;
    }
    try {
      String digest = DigestAuthenticationProvider.generateDigest(login);
      // Not List.of, which throws when ZooKeeper calls contains(null).
      restrictedAcl = Collections.singletonList(new ACL(Perms.ALL, new Id(SCHEME, digest)));
      // Only 16 bits: the fingerprint is public while the nodes are open, and must not reveal the
      // password.
      loginFingerprint = Math.max(1, digest.hashCode() & 0xffff);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this JVM does not support SHA-1", e);
    }
  }

  /** The credentials to present on every connection; empty if anonymous. */
  List<AuthInfo> logins() {
    return login == null
        ? List.of()
        : List.of(new AuthInfo(SCHEME, login.getBytes(StandardCharsets.UTF_8)));
  }

  /**
   * Adds the login fingerprint, which shows other shards whether this one has the same credentials.
   */
  Member withLoginFingerprint(Member member) {
    return member.toBuilder().setCoordinationLogin(loginFingerprint).build();
  }

  @Override
  public List<ACL> getDefaultAcl() {
    return restricted ? restrictedAcl : Ids.OPEN_ACL_UNSAFE;
  }

  @Override
  public List<ACL> getAclForPath(String path) {
    return getDefaultAcl();
  }

  /**
   * Restricts the tree once all members have the same credentials. Every shard does so, because
   * each may have created nodes that the others have not seen.
   *
   * @param root the root of the tree
   */
  void follow(ClusterView view, CuratorFramework client, String root) {
    if (login == null || !mayHaveOpenNodes || view.registered().isEmpty()) {
      return;
    }
    if (!restricted
        && !view.registered().values().stream()
            .allMatch(member -> member.getCoordinationLogin() == loginFingerprint)) {
      return;
    }
    if (!restricted) {
      log.info(
          "All shards authenticate to ZooKeeper; the ACL of {} now denies other clients", root);
    }
    restricted = true;
    mayHaveOpenNodes = false;
    restrict(client, new ConcurrentLinkedQueue<>(List.of(root)));
  }

  /** Visits one node at a time, so that the session's other requests do not wait for all. */
  private void restrict(CuratorFramework client, Queue<String> unvisited) {
    String path = unvisited.poll();
    if (path == null) {
      return;
    }
    try {
      client
          .getACL()
          .inBackground((_, event) -> {
            if (succeeded(event) && !restrictedAcl.equals(event.getACLList())) {
              client
                  .setACL()
                  .withACL(restrictedAcl)
                  .inBackground((same, set) -> succeeded(set))
                  .forPath(path);
            }
          })
          .forPath(path);
      client
          .getChildren()
          .inBackground((_, event) -> {
            if (succeeded(event)) {
              event.getChildren().forEach(child -> unvisited.add(path + "/" + child));
            }
            restrict(client, unvisited);
          })
          .forPath(path);
    } catch (Exception e) {
      mayHaveOpenNodes = true;
      log.info("Cannot restrict the ACL of {} yet: {}", path, e.toString());
    }
  }

  /** A failure is retried with the next view, unless the node was deleted after it was listed. */
  private boolean succeeded(CuratorEvent event) {
    if (event.getResultCode() == Code.OK.intValue()) {
      return true;
    }
    if (event.getResultCode() != Code.NONODE.intValue()) {
      mayHaveOpenNodes = true;
      log.info(
          "Cannot restrict the ACL of {} yet: {}",
          event.getPath(),
          Code.get(event.getResultCode()));
    }
    return false;
  }
}
