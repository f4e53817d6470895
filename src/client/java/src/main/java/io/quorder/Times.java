package io.quorder;

import java.time.Instant;
import java.time.temporal.ChronoUnit;

/** Converts the times of attributes, which are microseconds since 1970 in UTC. */
public final class Times {
  private Times() {}

  /** Converts the value of an attribute of the type timestamp. */
  public static Instant toInstant(long micros) {
    return Instant.EPOCH.plus(micros, ChronoUnit.MICROS);
  }

  /** Converts a time, and drops its nanoseconds. Calls do this for each Instant in attributes. */
  public static long toMicros(Instant time) {
    return Math.addExact(
        Math.multiplyExact(time.getEpochSecond(), 1_000_000), time.getNano() / 1_000);
  }
}
