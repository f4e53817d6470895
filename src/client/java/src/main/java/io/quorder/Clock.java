package io.quorder;

import java.util.concurrent.ThreadLocalRandom;

/** The monotonic time of the client, in milliseconds. */
final class Clock {
  static final long NEVER = Long.MAX_VALUE;
  private static final long ORIGIN = System.nanoTime();

  private Clock() {}

  static long now() {
    return (System.nanoTime() - ORIGIN) / 1_000_000;
  }

  /** Returns a pause that doubles with each attempt. Jitter shortens it by up to half. */
  static long backoff(int attempts, long least, long most) {
    long pause = Math.min(most, least << Math.min(attempts, 20));
    return pause - ThreadLocalRandom.current().nextLong(pause / 2 + 1);
  }
}
