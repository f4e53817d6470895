package io.quorder;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The definition of a consumer. Omitted settings get their defaults. */
public final class ConsumerConfig extends Options<ConsumerConfig> {

  /** Selects the events of these machines. */
  public ConsumerConfig machines(String... machines) {
    return param("machines", List.of(machines));
  }

  /** Selects the events that lead to these states. */
  public ConsumerConfig states(String... states) {
    return param("states", List.of(states));
  }

  /** Selects the events by which an order enters one of these states from another. */
  public ConsumerConfig enters(String... states) {
    return param("enters", List.of(states));
  }

  /** Selects the events of orders that have all these attributes. */
  public ConsumerConfig match(Map<String, ?> values) {
    return param("match", values);
  }

  /** Omits the events of imports. */
  public ConsumerConfig skipImported() {
    return param("skip_imported", true);
  }

  /** Selects the events with these names. */
  public ConsumerConfig events(String... events) {
    return param("events", List.of(events));
  }

  /** Starts a new consumer at this event; 1 is the oldest. The default is the next new event. */
  public ConsumerConfig fromSeq(long seq) {
    return param("from_seq", seq);
  }

  /** Adds {@link Event#order} with these attributes to each event; "*" stands for all. */
  public ConsumerConfig include(String... attributes) {
    return param("include", List.of(attributes));
  }

  /**
   * Lets a worker handle up to this many events of a lease at once, from 1 (the default) to 256.
   */
  public ConsumerConfig concurrency(int events) {
    return param("concurrency", events);
  }

  /** Sets the length of a lease. */
  public ConsumerConfig lease(Duration length) {
    return param("lease_ms", length.toMillis());
  }

  /** Sets the delay before each retry of a failed event. */
  public ConsumerConfig retries(Duration... delays) {
    return param("retry_ms", Stream.of(delays).map(Duration::toMillis).toList());
  }

  /** Limits the number of leases at a time. */
  public ConsumerConfig maxLeases(int leases) {
    return param("max_leases", leases);
  }

  /** Blocks the consumer after this many failures in a row. */
  public ConsumerConfig maxFailures(int failures) {
    return param("max_failures", failures);
  }

  /** Sets whether an order continues after a dead letter. */
  public ConsumerConfig skipDead(boolean skip) {
    return param("skip_dead", skip);
  }

  /** Lets gateways deliver the events to this address as webhooks. */
  public ConsumerConfig url(String url) {
    return param("url", url);
  }

  /** Sets the version of the secret that signs webhooks. */
  public ConsumerConfig secretVersion(long version) {
    return param("secret_version", version);
  }

  /** Sets headers for the requests of the webhook. If omitted, a consumer keeps its headers. */
  public ConsumerConfig headers(Map<String, String> headers) {
    return param("headers", headers);
  }

  /** Names the principals that may work for the consumer. If omitted, it keeps its list. */
  public ConsumerConfig workers(String... principals) {
    return param("workers", List.of(principals));
  }
}
