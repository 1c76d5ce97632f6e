package org.tallyring.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.function.ThrowingConsumer;

/** Simulates the death of a process just before or after one call to a store. Thread-safe. */
public final class CrashPoint {

  /** An error, so that the code under test does not handle it as a failed call. */
  private static final class Crash extends Error {
    private static final long serialVersionUID = 1L;
  }

  private int remaining;
  private String reached = "";

  private CrashPoint(int number) {
    remaining = number;
  }

  /** Runs a scenario once for each of its crash points, and then once without a crash. */
  public static void forEach(ThrowingConsumer<CrashPoint> scenario) {
    for (int number = 0; ; number++) {
      CrashPoint point = new CrashPoint(number);
      try {
        scenario.accept(point);
      } catch (Throwable failure) {
        throw new AssertionError("crash point " + number + " " + point.reached, failure);
      }
      if (point.reached.isEmpty()) {
        assertThat(number).as("crash points").isPositive();
        return;
      }
    }
  }

  /** Wraps a store. Only {@code close} works after the crash, as a dead process loses its locks. */
  public <T> T wrap(Class<T> type, T store) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> {
              try {
                if (method.getName().equals("close")) {
                  return method.invoke(store, arguments);
                }
                pass("before " + method.getName());
                Object result = method.invoke(store, arguments);
                pass("after " + method.getName());
                return result;
              } catch (InvocationTargetException e) {
                throw e.getTargetException();
              }
            }));
  }

  /** Runs a process until it ends or crashes. */
  public void run(Executable process) throws Throwable {
    try {
      process.execute();
    } catch (Crash expected) {
      // The scenario continues with what the store has.
    }
  }

  private synchronized void pass(String point) {
    if (remaining-- == 0) {
      reached = point;
    }
    if (remaining < 0) {
      throw new Crash();
    }
  }
}
