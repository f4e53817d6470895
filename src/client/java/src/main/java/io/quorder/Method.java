package io.quorder;

import java.util.HashMap;
import java.util.Map;

/** The kind of a method of the protocol, and how the cluster recognises its repeat. */
record Method(Kind kind, Repeat repeat) {
  enum Kind {
    LOCAL,
    READ,
    WRITE
  }

  /** src/wire/include/wire/methods.h explains all values except UNKNOWN. */
  enum Repeat {
    NONE,
    ORDER_REQUEST,
    BATCH_REQUEST,
    CONSUMER_REQUEST,
    LEASE,
    IDEMPOTENT,
    /** Only by a request id that the caller gives. */
    UNKNOWN
  }

  private static final Method UNKNOWN = new Method(Kind.WRITE, Repeat.UNKNOWN);
  private static final Map<String, Method> TABLE = new HashMap<>();

  static {
    // generated: methods (tools/generator/update)
    add("hello", Kind.LOCAL, Repeat.NONE);
    add("ping", Kind.LOCAL, Repeat.NONE);
    add("wait.cancel", Kind.LOCAL, Repeat.NONE);
    add("order.create", Kind.WRITE, Repeat.ORDER_REQUEST);
    add("order.transition", Kind.WRITE, Repeat.ORDER_REQUEST);
    add("order.get", Kind.READ, Repeat.NONE);
    add("order.get_many", Kind.READ, Repeat.NONE);
    add("order.history", Kind.READ, Repeat.NONE);
    add("order.list", Kind.READ, Repeat.NONE);
    add("order.count", Kind.READ, Repeat.NONE);
    add("order.take", Kind.WRITE, Repeat.NONE);
    add("order.amend", Kind.WRITE, Repeat.ORDER_REQUEST);
    add("order.migrate", Kind.WRITE, Repeat.IDEMPOTENT);
    add("order.refusals", Kind.READ, Repeat.NONE);
    add("order.forget", Kind.WRITE, Repeat.NONE);
    add("order.forgotten", Kind.READ, Repeat.NONE);
    add("order.batch", Kind.WRITE, Repeat.BATCH_REQUEST);
    add("feed.read", Kind.LOCAL, Repeat.NONE);
    add("feed.subscribe", Kind.LOCAL, Repeat.NONE);
    add("feed.credit", Kind.LOCAL, Repeat.NONE);
    add("feed.unsubscribe", Kind.LOCAL, Repeat.NONE);
    add("machine.put", Kind.WRITE, Repeat.IDEMPOTENT);
    add("machine.plan", Kind.READ, Repeat.NONE);
    add("machine.get", Kind.READ, Repeat.NONE);
    add("machine.list", Kind.READ, Repeat.NONE);
    add("resource.put", Kind.WRITE, Repeat.NONE);
    add("resource.get", Kind.READ, Repeat.NONE);
    add("resource.list", Kind.READ, Repeat.NONE);
    add("resource.history", Kind.READ, Repeat.NONE);
    add("keep.status", Kind.READ, Repeat.NONE);
    add("keep.hold", Kind.WRITE, Repeat.NONE);
    add("keep.release", Kind.WRITE, Repeat.NONE);
    add("keep.clean", Kind.LOCAL, Repeat.NONE);
    add("consumer.put", Kind.WRITE, Repeat.NONE);
    add("consumer.list", Kind.READ, Repeat.NONE);
    add("consumer.take", Kind.WRITE, Repeat.CONSUMER_REQUEST);
    add("consumer.renew", Kind.WRITE, Repeat.IDEMPOTENT);
    add("consumer.done", Kind.WRITE, Repeat.LEASE);
    add("consumer.parked", Kind.READ, Repeat.NONE);
    add("consumer.retry", Kind.WRITE, Repeat.NONE);
    add("consumer.skip", Kind.WRITE, Repeat.NONE);
    add("consumer.reset", Kind.WRITE, Repeat.NONE);
    add("consumer.stop", Kind.WRITE, Repeat.NONE);
    add("consumer.start", Kind.WRITE, Repeat.NONE);
    add("consumer.remove", Kind.WRITE, Repeat.NONE);
    add("cluster.status", Kind.LOCAL, Repeat.NONE);
    add("cluster.connections", Kind.LOCAL, Repeat.NONE);
    add("cluster.upgrade", Kind.WRITE, Repeat.NONE);
    add("cluster.open", Kind.WRITE, Repeat.IDEMPOTENT);
    add("timeouts.pause", Kind.WRITE, Repeat.NONE);
    add("timeouts.resume", Kind.WRITE, Repeat.NONE);
    add("clock.accept", Kind.WRITE, Repeat.IDEMPOTENT);
    add("member.change", Kind.WRITE, Repeat.NONE);
    add("member.join", Kind.WRITE, Repeat.NONE);
    add("leader.transfer", Kind.WRITE, Repeat.NONE);
    add("access.put", Kind.WRITE, Repeat.NONE);
    add("access.remove", Kind.WRITE, Repeat.NONE);
    add("access.list", Kind.READ, Repeat.NONE);
    add("access.set", Kind.WRITE, Repeat.NONE);
    add("audit.read", Kind.READ, Repeat.NONE);
    add("backup.point", Kind.READ, Repeat.NONE);
    add("backup.begin", Kind.LOCAL, Repeat.NONE);
    add("backup.read", Kind.LOCAL, Repeat.NONE);
    add("backup.end", Kind.LOCAL, Repeat.NONE);
    add("backup.log", Kind.LOCAL, Repeat.NONE);
    add("clock.advance", Kind.WRITE, Repeat.NONE);
    add("test.fault", Kind.LOCAL, Repeat.NONE);
    // end
  }

  private static void add(String name, Kind kind, Repeat repeat) {
    TABLE.put(name, new Method(kind, repeat));
  }

  /** An unknown method counts as a write, so its outcome is never misjudged. */
  static Method named(String name) {
    return TABLE.getOrDefault(name, UNKNOWN);
  }
}
