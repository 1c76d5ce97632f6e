package org.tallyring.testkit;

import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/** Prints the seed of a failed test, and why a test was skipped. JUnit loads it as a service. */
public final class OutcomeNotices implements TestExecutionListener {

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    switch (result.getStatus()) {
      case FAILED ->
          System.err.printf("%s failed with -Dtally.seed=%d%n", test.getDisplayName(), Seed.get());
      case ABORTED ->
          executionSkipped(test, result.getThrowable().map(Throwable::getMessage).orElse(""));
      case SUCCESSFUL -> {}
    }
  }

  @Override
  public void executionSkipped(TestIdentifier test, String reason) {
    System.err.printf("%s was skipped: %s%n", test.getDisplayName(), reason);
  }
}
