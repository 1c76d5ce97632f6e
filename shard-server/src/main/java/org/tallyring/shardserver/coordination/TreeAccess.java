package org.tallyring.shardserver.coordination;

import java.nio.charset.StandardCharsets;
import java.security.NoSuchAlgorithmException;
import java.util.Collections;
import java.util.List;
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

/**
 * Who may see and change a cluster's nodes. Everybody, until all live shards log in to ZooKeeper
 * with the same name and password; from then on who does as well. So a login can be given to a
 * running cluster, one shard after the other. BookKeeper's nodes are elsewhere and stay open.
 */
final class TreeAccess implements ACLProvider {

  private static final Logger log = LoggerFactory.getLogger(TreeAccess.class);

  private static final String SCHEME = "digest";

  private final @Nullable String login;
  private final List<ACL> closed;
  private final int mark;

  private volatile boolean isClosed;

  /** Whether nodes may be left that were made before. */
  private volatile boolean isOpenBelow = true;

  /**
   * Access for a process.
   *
   * @param login as whom it comes, {@code name:password}; null for nobody
   */
  TreeAccess(@Nullable String login) {
    this.login = login;
    if (login == null) {
      closed = Ids.OPEN_ACL_UNSAFE;
      mark = 0;
      return;
    }
    try {
      String digest = DigestAuthenticationProvider.generateDigest(login);
      // Not List.of: ZooKeeper asks whether null is in it.
      closed = Collections.singletonList(new ACL(Perms.ALL, new Id(SCHEME, digest)));
      // It is seen by all as long as the nodes are open, and says too little to guess by.
      mark = Math.max(1, digest.hashCode() & 0xffff);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this JVM does not support SHA-1", e);
    }
  }

  /** As whom a client is to log in each time that it connects; none for nobody. */
  List<AuthInfo> logins() {
    return login == null
        ? List.of()
        : List.of(new AuthInfo(SCHEME, login.getBytes(StandardCharsets.UTF_8)));
  }

  /** The registration of this process, from which others know that it logs in as they do. */
  Member marked(Member member) {
    return member.toBuilder().setCoordinationLogin(mark).build();
  }

  @Override
  public List<ACL> getDefaultAcl() {
    return isClosed ? closed : Ids.OPEN_ACL_UNSAFE;
  }

  @Override
  public List<ACL> getAclForPath(String path) {
    return getDefaultAcl();
  }

  /**
   * Closes the nodes when the time has come. All shards do, since each may have made some in the
   * meantime that the others did not see.
   *
   * @param root the topmost of them
   */
  void follow(ClusterView view, CuratorFramework client, String root) {
    if (login == null || !isOpenBelow || view.members().isEmpty()) {
      return;
    }
    if (!isClosed
        && !view.members().values().stream()
            .allMatch(member -> member.getCoordinationLogin() == mark)) {
      return;
    }
    if (!isClosed) {
      log.info(
          "All shards authenticate to ZooKeeper; the ACL of {} now denies other clients", root);
    }
    isClosed = true;
    isOpenBelow = false;
    close(client, root);
  }

  private void close(CuratorFramework client, String path) {
    try {
      client
          .getACL()
          .inBackground(
              (unused, event) -> {
                if (succeeded(event) && !closed.equals(event.getACLList())) {
                  client
                      .setACL()
                      .withACL(closed)
                      .inBackground((same, set) -> succeeded(set))
                      .forPath(path);
                }
              })
          .forPath(path);
      client
          .getChildren()
          .inBackground(
              (unused, event) -> {
                if (succeeded(event)) {
                  event.getChildren().forEach(child -> close(client, path + "/" + child));
                }
              })
          .forPath(path);
    } catch (Exception e) {
      isOpenBelow = true;
      log.info("Cannot restrict the ACL of {} yet: {}", path, e.toString());
    }
  }

  /** What failed is done again with the next view; a node may also be gone since it was listed. */
  private boolean succeeded(CuratorEvent event) {
    if (event.getResultCode() == Code.OK.intValue()) {
      return true;
    }
    if (event.getResultCode() != Code.NONODE.intValue()) {
      isOpenBelow = true;
      log.info(
          "Cannot restrict the ACL of {} yet: {}",
          event.getPath(),
          Code.get(event.getResultCode()));
    }
    return false;
  }
}
