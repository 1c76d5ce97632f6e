package org.tallyring.shardserver.engine.counts;

import java.util.Arrays;
import java.util.function.Consumer;
import org.tallyring.proto.internal.v1.ValueRule;
import org.tallyring.proto.namespace.Values;
import org.tallyring.shardserver.engine.key.FreezableTree;

/**
 * The values of one bucket by slot, each with its event time and order.
 *
 * <p>A page covers 64 slots and stores only the present ones, so a quiet bucket stays small and a
 * full one takes 25 bytes per value.
 */
public final class ValueCells implements ExactCounts {

  private static final int PAGE_BITS = 6;
  private static final int FIELDS = 3;
  private static final int PAGE_BYTES = 40;

  private static final class Page {
    /** One bit per slot. Shifts use only the low six bits of a slot. */
    long present;

    /** The value, time and order of each present slot. */
    long[] fields = {};

    boolean has(int slot) {
      return (present >>> slot & 1) != 0;
    }

    int offset(int slot) {
      return FIELDS * Long.bitCount(present & ((1L << slot) - 1));
    }

    Page copy() {
      Page copy = new Page();
      copy.present = present;
      copy.fields = fields.clone();
      return copy;
    }
  }

  /** Receives the value of a slot. */
  public interface Visitor {
    void accept(int slot, long value, long timeMillis, long order);
  }

  private final ValueRule rule;
  private final FreezableTree<Page> pages;
  private int size;

  ValueCells(ValueRule rule) {
    this(rule, new FreezableTree<>(Page::copy), 0);
  }

  private ValueCells(ValueRule rule, FreezableTree<Page> pages, int size) {
    this.rule = rule;
    this.pages = pages;
    this.size = size;
  }

  ValueRule rule() {
    return rule;
  }

  /** Stores a value unless the rule prefers the slot's present one. */
  public void offer(int slot, long value, long timeMillis, long order) {
    Page page = pages.get(slot >>> PAGE_BITS);
    int at = page == null ? 0 : page.offset(slot);
    if (page != null
        && page.has(slot)
        && !Values.replaces(
            rule,
            value,
            timeMillis,
            order,
            page.fields[at],
            page.fields[at + 1],
            page.fields[at + 2])) {
      return;
    }
    page = pages.forWriting(slot >>> PAGE_BITS, Page::new);
    if (!page.has(slot)) {
      long[] longer = Arrays.copyOf(page.fields, page.fields.length + FIELDS);
      System.arraycopy(page.fields, at, longer, at + FIELDS, page.fields.length - at);
      page.fields = longer;
      page.present |= 1L << slot;
      size++;
    }
    page.fields[at] = value;
    page.fields[at + 1] = timeMillis;
    page.fields[at + 2] = order;
  }

  void remove(int slot) {
    Page page = pages.get(slot >>> PAGE_BITS);
    if (page != null && page.has(slot)) {
      page = pages.forWriting(slot >>> PAGE_BITS, Page::new);
      int at = page.offset(slot);
      long[] shorter = Arrays.copyOf(page.fields, page.fields.length - FIELDS);
      System.arraycopy(page.fields, at + FIELDS, shorter, at, shorter.length - at);
      page.fields = shorter;
      page.present &= ~(1L << slot);
      size--;
    }
  }

  /** Visits the value of a slot, if it has one. */
  void visit(int slot, Visitor visitor) {
    Page page = pages.get(slot >>> PAGE_BITS);
    if (page != null && page.has(slot)) {
      int at = page.offset(slot);
      visitor.accept(slot, page.fields[at], page.fields[at + 1], page.fields[at + 2]);
    }
  }

  /** Visits all values by ascending slot. */
  void visitAll(Visitor visitor) {
    pages.forEach((number, page) -> {
      int at = 0;
      for (long left = page.present; left != 0; left &= left - 1, at += FIELDS) {
        visitor.accept(
            number << PAGE_BITS | Long.numberOfTrailingZeros(left),
            page.fields[at],
            page.fields[at + 1],
            page.fields[at + 2]);
      }
    });
  }

  @Override
  public ValueCells frozen() {
    return new ValueCells(rule, pages.frozen(), size);
  }

  @Override
  public int size() {
    return size;
  }

  @Override
  public long bytes() {
    return pages.bytes() + (long) pages.size() * PAGE_BYTES + (long) size * FIELDS * Long.BYTES;
  }

  @Override
  public int add(int[] slots, long[] deltas, int from, int to) {
    throw notCounts();
  }

  @Override
  public long get(int slot) {
    throw notCounts();
  }

  @Override
  public int forEach(long lowest, Consumer consumer) {
    throw notCounts();
  }

  /** Failing is better than a result that adds values up, or takes an absent one for 0. */
  private static IllegalStateException notCounts() {
    return new IllegalStateException("a bucket of values was used as counts");
  }
}
