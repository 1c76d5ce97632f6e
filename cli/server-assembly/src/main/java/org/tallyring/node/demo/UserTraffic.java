package org.tallyring.node.demo;

import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.tallyring.client.Increment;
import org.tallyring.node.demo.Audience.Segment;

/** Generates the visits of signed-in users, keyed by user, for funnels and cohorts. */
final class UserTraffic implements Traffic {

  /** The metrics, in the order of the funnel. */
  static final List<String> STEPS = List.of("visit", "cart", "checkout", "purchase");

  /** The probability of reaching each step from the one before. */
  private static final double[] STEP_PROBABILITIES = {1, 0.24, 0.5, 0.65};

  private static final int VISITS_PER_DAY = 400;
  private static final int USERS_PER_DAY = 200;
  private static final double RETURNING_SHARE = 0.45;
  private static final int MAX_RETURN_DAYS = 70;

  @Override
  public void generate(Slot slot, Consumer<Increment> sink) {
    SplittableRandom random = slot.random();
    double expected = Audience.activity(slot) * VISITS_PER_DAY * slot.seconds() / Slot.DAY;
    for (long left = Audience.round(expected, random); left > 0; left--) {
      // Log-uniform: returns become rarer with a user's age.
      long age =
          random.nextDouble() < RETURNING_SHARE
              ? (long) StrictMath.pow(MAX_RETURN_DAYS, random.nextDouble())
              : 0;
      long user = (slot.day() - age) * USERS_PER_DAY + random.nextInt(USERS_PER_DAY);
      Segment segment = Audience.draw(new SplittableRandom(user));
      long timeMillis = slot.anyMillis(random);
      for (int step = 0;
          step < STEPS.size() && random.nextDouble() < STEP_PROBABILITIES[step];
          step++) {
        sink.accept(segment.increment(STEPS.get(step), "user-" + user, 1, timeMillis));
      }
    }
  }
}
