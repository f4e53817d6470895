package io.quorder;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The definition of a consumer. Omitted settings get their defaults. */
public final class ConsumerConfig extends Options<ConsumerConfig> {

  // generated: setters (tools/generator/update)

  /** Only events of these machines. */
  public ConsumerConfig machines(String... machines) {
    return param("machines", List.of(machines));
  }

  /** Only events that lead to these states. */
  public ConsumerConfig states(String... states) {
    return param("states", List.of(states));
  }

  /** Only events with these names. */
  public ConsumerConfig events(String... events) {
    return param("events", List.of(events));
  }

  /**
   * The first event; 0 and 1: the oldest; default: the next. An existing consumer keeps its
   * position.
   */
  public ConsumerConfig fromSeq(long fromSeq) {
    return param("from_seq", fromSeq);
  }

  /** The lease duration; default: 30,000. From 1,000 to 3,600,000 ms. */
  public ConsumerConfig lease(Duration lease) {
    return param("lease_ms", lease.toMillis());
  }

  /** The backoff before each retry; default: 1 s, 10 s, 1 min, 10 min, 1 h. */
  public ConsumerConfig retries(Duration... retries) {
    return param("retry_ms", Stream.of(retries).map(Duration::toMillis).toList());
  }

  /** The maximum number of concurrent leases; default: the number of shards. From 1 to 256. */
  public ConsumerConfig maxLeases(int maxLeases) {
    return param("max_leases", maxLeases);
  }

  /** Consecutive failures after which the consumer is blocked; default: 100. From 1 to 10,000. */
  public ConsumerConfig maxFailures(int maxFailures) {
    return param("max_failures", maxFailures);
  }

  /** Whether orders continue after dead letters; default: false. */
  public ConsumerConfig skipDead(boolean skipDead) {
    return param("skip_dead", skipDead);
  }

  /** The webhook URL that receives the events. Gateways deliver them as webhooks. */
  public ConsumerConfig url(String url) {
    return param("url", url);
  }

  /** The version of the secret for {@code url}; default: no change. */
  public ConsumerConfig secretVersion(long secretVersion) {
    return param("secret_version", secretVersion);
  }

  /** Only events by which an order enters one of these states. */
  public ConsumerConfig enters(String... enters) {
    return param("enters", List.of(enters));
  }

  /** Omit "@import" events. */
  public ConsumerConfig skipImported() {
    return param("skip_imported", true);
  }

  /** Only events of orders with all these attributes. */
  public ConsumerConfig match(Map<String, ?> match) {
    return param("match", match);
  }

  /** Add the {@code order} with these attributes to each event; {@code *}: all. */
  public ConsumerConfig include(String... include) {
    return param("include", List.of(include));
  }

  /** Events of a lease that a worker handles concurrently; default: 1. From 1 to 256. */
  public ConsumerConfig concurrency(int concurrency) {
    return param("concurrency", concurrency);
  }

  /** Headers of the requests to {@code url}; default: no change. */
  public ConsumerConfig headers(Map<String, String> headers) {
    return param("headers", headers);
  }

  /**
   * The only principals that may act as workers without the {@code operate} permission; default: no
   * change.
   */
  public ConsumerConfig workers(String... workers) {
    return param("workers", List.of(workers));
  }

  /**
   * Only events with {@code levels} of these kinds or resources, such as {@code stock} or {@code
   * stock/mug}.
   */
  public ConsumerConfig resources(String... resources) {
    return param("resources", List.of(resources));
  }

  /** The hazards that do not prevent the change. */
  public ConsumerConfig accept(String... accept) {
    return param("accept", List.of(accept));
  }

  // end
}
