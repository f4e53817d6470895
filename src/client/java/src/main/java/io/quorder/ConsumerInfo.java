package io.quorder;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;

/**
 * The definition and the state of a consumer.
 *
 * @param name its name
 * @param lease the length of a lease
 * @param stopped the reason if it is stopped, or null
 * @param blocked whether it is blocked after too many failures
 * @param lag the number of events that are not done, up to 10,000
 * @param oldestAt the time of the first of these events, or null
 * @param parked the number of orders that wait for a retry
 * @param dead the number of dead letters
 * @param fields all keys of the protocol, such as the filters and "leases"
 */
public record ConsumerInfo(
    String name,
    Duration lease,
    String stopped,
    boolean blocked,
    long lag,
    Instant oldestAt,
    long parked,
    long dead,
    Map<String, Object> fields) {
  static ConsumerInfo of(Fields from) {
    return new ConsumerInfo(
        from.string("name"),
        from.duration("lease_ms"),
        from.string("stopped"),
        from.bool("blocked"),
        from.integer("lag"),
        from.time("oldest_at"),
        from.integer("parked"),
        from.integer("dead"),
        from.values());
  }

  /** Returns how many events of a lease a worker handles at once. */
  public int concurrency() {
    return (int) Math.max(1, new Fields(fields).integer("concurrency"));
  }
}
