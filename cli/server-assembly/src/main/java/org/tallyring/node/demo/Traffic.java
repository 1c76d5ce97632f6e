package org.tallyring.node.demo;

import java.util.function.Consumer;
import org.tallyring.client.Increment;

/** Generates the increments of one namespace. */
interface Traffic {

  /** Emits the increments of a slot: the same ones, in the same order, in every run. */
  void generate(Slot slot, Consumer<Increment> sink);
}
