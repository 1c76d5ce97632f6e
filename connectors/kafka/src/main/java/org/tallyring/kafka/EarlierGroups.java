package org.tallyring.kafka;

import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Finds the commits that a group inherits. A group that is named after its cluster changes with an
 * upgrade or a restore into another cluster, but only the earlier group knows where counting began.
 *
 * @param former see {@link ReaderOptions#formerGroup}
 */
record EarlierGroups(TopicAdmin admin, TopicSource source, @Nullable String former) {

  /** Queries the commits at which a new group starts. */
  Map<TopicPartition, OffsetAndMetadata> inherited() {
    if (former == null) {
      return Map.of();
    }
    Map<TopicPartition, OffsetAndMetadata> commits = new HashMap<>(admin.commits(former));
    if (!source.hasCounted()) {
      // The commits of other counts may be those of another cluster that shared the group.
      commits.values().removeIf(commit -> countsIdOf(commit) != Checkpoint.UNKNOWN);
    }
    commits.putAll(ofLineage());
    return Map.copyOf(commits);
  }

  /** Queries each partition's commit for the current counts, or else for their nearest ancestor. */
  Map<TopicPartition, OffsetAndMetadata> ofLineage() {
    if (former == null || !source.tryOpen()) {
      return Map.of();
    }
    List<Map<TopicPartition, OffsetAndMetadata>> groups =
        admin.groups(Pattern.compile(Pattern.quote(former) + "(\\.[0-9a-f]{16})?")).stream()
            .map(admin::commits)
            .toList();
    Map<TopicPartition, OffsetAndMetadata> commits = new HashMap<>();
    for (long countsId : Lists.reverse(source.recorder().lineage())) {
      for (Map<TopicPartition, OffsetAndMetadata> group : groups) {
        var counted = Maps.filterValues(group, commit -> countsIdOf(commit) == countsId);
        if (!counted.isEmpty()) {
          // A member that has counted nothing yet has committed only its start.
          Maps.filterValues(group, commit -> countsIdOf(commit) == Checkpoint.UNKNOWN)
              .forEach(commits::putIfAbsent);
          commits.putAll(counted);
        }
      }
    }
    return Map.copyOf(commits);
  }

  private static long countsIdOf(OffsetAndMetadata commit) {
    return Checkpoint.of(commit, true).countsId();
  }
}
