package org.tallyring.shardserver.engine.key;

import java.util.Arrays;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A copy-on-write radix tree from {@code int} to value, with constant-time frozen views. The first
 * change of a value after a freeze copies that value and its path from the root: a few nodes of
 * {@value #FANOUT} references.
 *
 * <p>Nodes are allocated on demand, so a few entries take little memory however large their
 * numbers.
 *
 * @param <V> the value type; only a value returned by {@link #forWriting} may be mutated
 */
public final class FreezableTree<V> {

  private static final int FANOUT_BITS = 5;
  private static final int FANOUT = 1 << FANOUT_BITS;
  private static final int MASK = FANOUT - 1;

  private static final int NODE_BYTES = 24 + 16 + FANOUT * 4;

  private static final class Node {

    private final @Nullable Object[] children;

    /** One bit per child that no view shares, and that may therefore be mutated. */
    private int owned;

    Node(@Nullable Object[] children) {
      this.children = children;
    }

    void own(int index, @Nullable Object child) {
      children[index] = child;
      owned |= 1 << index;
    }

    boolean owns(int index) {
      return (owned >>> index & 1) != 0;
    }
  }

  /** Never owned, so never mutated. Each flushed bucket of sketches keeps empty trees. */
  private static final Node EMPTY = new Node(new @Nullable Object[FANOUT]);

  private final UnaryOperator<V> copy;
  private Node root = EMPTY;
  private boolean ownsRoot;

  /** The shift that extracts the root's child index from a number; 0 if the root is a leaf. */
  private int rootShift;

  private int size;
  private int nodes = 1;

  /**
   * Creates an empty tree.
   *
   * @param copy copies a value that a view shares, before it is mutated
   */
  public FreezableTree(UnaryOperator<V> copy) {
    this.copy = copy;
  }

  /** The value of a number, which must not be mutated; null if absent. */
  @SuppressWarnings("unchecked")
  public @Nullable V get(int number) {
    if (!isWithin(number)) {
      return null;
    }
    Node node = root;
    for (int shift = rootShift; shift > 0; shift -= FANOUT_BITS) {
      Object child = node.children[number >>> shift & MASK];
      if (child == null) {
        return null;
      }
      node = (Node) child;
    }
    return (V) node.children[number & MASK];
  }

  /** The value of a number, which may be mutated; created if absent. */
  @SuppressWarnings("unchecked")
  public V forWriting(int number, Supplier<V> factory) {
    Node leaf = leafForWriting(number);
    int index = number & MASK;
    V value = (V) leaf.children[index];
    if (value == null) {
      value = factory.get();
      leaf.own(index, value);
      size++;
    } else if (!leaf.owns(index)) {
      value = copy.apply(value);
      leaf.own(index, value);
    }
    return value;
  }

  public void put(int number, V value) {
    Node leaf = leafForWriting(number);
    size += leaf.children[number & MASK] == null ? 1 : 0;
    leaf.own(number & MASK, value);
  }

  public void remove(int number) {
    if (get(number) != null) {
      leafForWriting(number).own(number & MASK, null);
      size--;
    }
  }

  /** Visits all values in ascending order of number. */
  public void forEach(Consumer<? super V> consumer) {
    forEach(root, rootShift, 0, consumer);
  }

  /** Receives a number and its value. */
  @FunctionalInterface
  public interface Consumer<V> {
    void accept(int number, V value);
  }

  @SuppressWarnings("unchecked")
  private void forEach(Node node, int shift, int first, Consumer<? super V> consumer) {
    for (int index = 0; index < FANOUT; index++) {
      Object child = node.children[index];
      int number = first | index << shift;
      if (child != null && shift == 0) {
        consumer.accept(number, (V) child);
      } else if (child != null) {
        forEach((Node) child, shift - FANOUT_BITS, number, consumer);
      }
    }
  }

  /** A read-only view that later changes do not affect. Any thread may read it. */
  public FreezableTree<V> frozen() {
    FreezableTree<V> view = new FreezableTree<>(copy);
    view.root = root;
    view.rootShift = rootShift;
    view.size = size;
    view.nodes = nodes;
    view.ownsRoot = false;
    ownsRoot = false;
    return view;
  }

  public int size() {
    return size;
  }

  /** The approximate heap size of the nodes, excluding the values. */
  public long bytes() {
    return root == EMPTY ? 0 : (long) nodes * NODE_BYTES;
  }

  private boolean isWithin(int number) {
    return rootShift + FANOUT_BITS >= Integer.SIZE || number >>> (rootShift + FANOUT_BITS) == 0;
  }

  private Node leafForWriting(int number) {
    while (!isWithin(number)) {
      Node newRoot = new Node(new @Nullable Object[FANOUT]);
      newRoot.own(0, root);
      newRoot.owned = ownsRoot ? newRoot.owned : 0;
      root = newRoot;
      ownsRoot = true;
      rootShift += FANOUT_BITS;
      nodes++;
    }
    if (!ownsRoot) {
      root = unowned(root);
      ownsRoot = true;
    }
    Node node = root;
    for (int shift = rootShift; shift > 0; shift -= FANOUT_BITS) {
      int index = number >>> shift & MASK;
      Node child = (Node) node.children[index];
      if (child == null) {
        child = new Node(new @Nullable Object[FANOUT]);
        node.own(index, child);
        nodes++;
      } else if (!node.owns(index)) {
        child = unowned(child);
        node.own(index, child);
      }
      node = child;
    }
    return node;
  }

  /** Copies a shared node. The copy owns no children, because the view shares those too. */
  private static Node unowned(Node node) {
    return new Node(Arrays.copyOf(node.children, FANOUT));
  }
}
