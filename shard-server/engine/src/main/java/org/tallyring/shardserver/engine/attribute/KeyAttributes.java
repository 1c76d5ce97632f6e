package org.tallyring.shardserver.engine.attribute;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.IntToLongFunction;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.AttributeUpdate;
import org.tallyring.proto.v1.AttributeValue;
import org.tallyring.query.scan.AttributeColumn;
import org.tallyring.query.scan.RangeAttributes;
import org.tallyring.shardserver.engine.key.KeyStore;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.key.SlotInts;
import org.tallyring.topology.name.LabelRules;

/** The attributes of one namespace's keys in one range, and their versions. Not thread-safe. */
public final class KeyAttributes {
  /** All attributes and versions at one moment. Any thread may read it. */
  public record Frozen(SortedMap<String, FrozenAttribute> byName, IntToLongFunction versions)
      implements RangeAttributes {
    @Override
    public @Nullable AttributeColumn column(String name) {
      return byName.get(name);
    }
  }

  private final KeyTable keys;
  private final SortedMap<String, Attribute> byName = new TreeMap<>();

  // The halves of each slot's version. A page of zeros takes no memory.
  private final SlotInts lowVersions = new SlotInts();
  private final SlotInts highVersions = new SlotInts();

  private @Nullable Frozen frozen;

  public KeyAttributes(KeyTable keys) {
    this.keys = keys;
  }

  /** Applies the updates of one journal entry, and returns the indexes of the stale ones. */
  public List<Integer> apply(List<AttributeUpdate> updates) {
    List<Integer> stale = new ArrayList<>();
    Set<Attribute> changed = Sets.newIdentityHashSet();
    for (int row = 0; row < updates.size(); row++) {
      AttributeUpdate update = updates.get(row);
      byte[] key = update.getKey().toByteArray();
      int slot = needsKey(update) ? keys.slotOfAdded(key, 0, key.length) : keys.slotOf(key);
      if (slot == KeyTable.NO_SLOT) {
        continue;
      }
      if (update.getVersion() != 0 && update.getVersion() < version(slot)) {
        stale.add(row);
        continue;
      }
      if (update.getVersion() != 0) {
        setVersion(slot, update.getVersion());
      }
      update
          .getAttributesMap()
          .forEach((name, value) -> {
            if (set(name, slot, ValueBytes.encode(value))) {
              changed.add(attribute(name));
            }
          });
    }
    changed.forEach(attribute -> attribute.revise(1));
    return stale;
  }

  /** Whether an update leaves something to store, and so adds its key if that is new. */
  public static boolean needsKey(AttributeUpdate update) {
    if (update.getVersion() != 0) {
      return true;
    }
    for (AttributeValue value : update.getAttributesMap().values()) {
      if (!Iterables.all(value.getValuesList(), LabelRules::isNone)) {
        return true;
      }
    }
    return false;
  }

  /** Whether an update has a value that no key has. */
  public boolean addsValue(AttributeUpdate update) {
    return update.getAttributesMap().entrySet().stream()
        .anyMatch(each -> {
          Attribute attribute = byName.get(each.getKey());
          byte[] value = ValueBytes.encode(each.getValue());
          return attribute == null ? value.length > 0 : !attribute.knows(value);
        });
  }

  /** Sets the {@link ValueBytes} of a slot, and returns whether they are new to it. */
  public boolean set(String name, int slot, byte[] value) {
    // A removal must not create an attribute, which would make equal states differ.
    boolean changed =
        (value.length > 0 || byName.containsKey(name)) && attribute(name).set(slot, value);
    if (changed) {
      frozen = null;
    }
    return changed;
  }

  private Attribute attribute(String name) {
    return byName.computeIfAbsent(name, added -> new Attribute());
  }

  /** Adds to the revision of an attribute that is being restored. */
  public void restoreRevision(String name, long revision) {
    attribute(name).revise(revision);
    frozen = null;
  }

  private long version(int slot) {
    return version(lowVersions, highVersions, slot);
  }

  private static long version(SlotInts low, SlotInts high, int slot) {
    return (long) high.get(slot) << Integer.SIZE | Integer.toUnsignedLong(low.get(slot));
  }

  public void setVersion(int slot, long version) {
    long old = version(slot);
    if ((int) old != (int) version) {
      lowVersions.set(slot, (int) version);
    }
    if (old >>> Integer.SIZE != version >>> Integer.SIZE) {
      highVersions.set(slot, (int) (version >>> Integer.SIZE));
    }
    frozen = null;
  }

  /** Whether a key has the value of any attribute. */
  public boolean hasAny(int slot) {
    return byName.values().stream().anyMatch(attribute -> attribute.get(slot).length > 0);
  }

  /** Drops the values and versions of deleted keys. */
  public void remove(BitSet slots) {
    slots.stream()
        .forEach(slot -> {
          byName.values().forEach(attribute -> attribute.set(slot, ValueBytes.NONE));
          setVersion(slot, 0);
        });
    frozen = null;
  }

  /**
   * Returns an action that adds those of some keys again that have attributes, after their
   * deletion.
   */
  public Runnable save(BitSet slots) {
    Frozen saved = frozen();
    KeyStore names = keys.frozenKeys();
    int[] kept = slots.stream().filter(this::hasAny).toArray();
    return () -> {
      for (int old : kept) {
        byte[] key = names.get(old);
        int slot = keys.slotOfAdded(key, 0, key.length);
        saved.byName.forEach((name, column) -> set(name, slot, column.bytes(column.idOf(old))));
        setVersion(slot, saved.versions.applyAsLong(old));
      }
    };
  }

  public Frozen frozen() {
    if (frozen == null) {
      SlotInts low = lowVersions.frozen();
      SlotInts high = highVersions.frozen();
      frozen =
          new Frozen(
              new TreeMap<>(Maps.transformValues(byName, Attribute::frozen)),
              slot -> version(low, high, slot));
    }
    return frozen;
  }

  /** The approximate heap size. */
  public long bytes() {
    return byName.values().stream().mapToLong(Attribute::bytes).sum()
        + lowVersions.bytes()
        + highVersions.bytes();
  }
}
