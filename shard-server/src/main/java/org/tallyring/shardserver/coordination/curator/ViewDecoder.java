package org.tallyring.shardserver.coordination.curator;

import com.google.common.collect.Interner;
import com.google.common.collect.Interners;
import com.google.protobuf.InvalidProtocolBufferException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.curator.framework.recipes.cache.ChildData;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.AssignmentTarget;
import org.tallyring.proto.internal.v1.ClusterConfig;
import org.tallyring.proto.internal.v1.Maintenance;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.TimeZone;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.NamespaceCatalog;
import org.tallyring.shardserver.coordination.Versioned;

/**
 * Accumulates the changes of nodes, and builds a {@link ClusterView} from them. Unchanged values
 * keep their identity from view to view. Not thread-safe.
 */
final class ViewDecoder {

  private static final Logger log = LoggerFactory.getLogger(ViewDecoder.class);

  /** Separates the random prefix from the sequence number in the name of a candidate's node. */
  private static final String CANDIDATE = "latch-";

  /** The transitions of a time zone take kilobytes, and many namespaces have the same. */
  private static final Interner<TimeZone> ZONES = Interners.newWeakInterner();

  private final Paths paths;
  private final ClusterConfig config;
  private final RangeRecord[] ranges;
  private final SortedMap<String, Member> members = new TreeMap<>();
  private final SortedMap<String, String> candidates = new TreeMap<>();
  private NamespaceCatalog namespaces = NamespaceCatalog.EMPTY;
  private Versioned<AssignmentTarget> assignment =
      new Versioned<>(Versioned.ABSENT, AssignmentTarget.getDefaultInstance());
  private Maintenance maintenance = Maintenance.getDefaultInstance();

  ViewDecoder(Paths paths, ClusterConfig config) {
    this.paths = paths;
    this.config = config;
    ranges = new RangeRecord[config.getRangeCount()];
    Arrays.fill(ranges, RangeRecord.getDefaultInstance());
  }

  /** Applies the new content of a path; null for a deletion. */
  void update(String path, @Nullable ChildData node) {
    String parent = Paths.parent(path);
    String name = Paths.name(path);
    byte[] data = node == null || node.getData() == null ? new byte[0] : node.getData();
    try {
      if (parent.equals(paths.ranges())) {
        int id = rangeId(name, ranges.length);
        if (id >= 0) {
          ranges[id] = RangeRecord.parseFrom(data);
        }
      } else if (parent.equals(paths.members())) {
        Member member = Member.parseFrom(data);
        members.compute(name, (id, before) -> node == null ? null : member);
      } else if (parent.equals(paths.namespaces())) {
        namespaces =
            node == null
                ? namespaces.without(name)
                : namespaces.with(name, definition(data), node.getStat().getCzxid());
      } else if (parent.equals(paths.controller())) {
        // The candidate with the lowest sequence leads; its node holds its id.
        candidates.compute(
            name.substring(name.lastIndexOf(CANDIDATE) + CANDIDATE.length()),
            (sequence, before) -> node == null ? null : new String(data, StandardCharsets.UTF_8));
      } else if (path.equals(paths.maintenance())) {
        maintenance = Maintenance.parseFrom(data);
      } else if (path.equals(paths.assignment())) {
        int version = node == null ? Versioned.ABSENT : node.getStat().getVersion();
        // The controller needs the version of a corrupt assignment to overwrite it.
        assignment = new Versioned<>(version, assignment.value());
        assignment = new Versioned<>(version, AssignmentTarget.parseFrom(data));
      }
    } catch (InvalidProtocolBufferException e) {
      log.error("{} cannot be decoded; using its last valid value.", path, e);
    }
  }

  private static NamespaceDefinition definition(byte[] data) throws InvalidProtocolBufferException {
    NamespaceDefinition parsed = NamespaceDefinition.parseFrom(data);
    return parsed.hasTimeZone()
        ? parsed.toBuilder().setTimeZone(ZONES.intern(parsed.getTimeZone())).build()
        : parsed;
  }

  /**
   * Builds a view of the current nodes.
   *
   * @param addMembers may add registrations that the nodes lack
   */
  ClusterView view(Consumer<SortedMap<String, Member>> addMembers) {
    SortedMap<String, Member> registered = new TreeMap<>(members);
    addMembers.accept(registered);
    return ClusterView.of(
            config,
            registered,
            List.copyOf(candidates.values()),
            assignment,
            List.of(ranges),
            namespaces)
        .withMaintenance(maintenance);
  }

  private static int rangeId(String name, int rangeCount) {
    try {
      int id = Integer.parseInt(name);
      return id >= 0 && id < rangeCount ? id : -1;
    } catch (NumberFormatException e) {
      return -1;
    }
  }
}
