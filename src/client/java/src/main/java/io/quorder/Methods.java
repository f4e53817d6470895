package io.quorder;

import java.util.Set;

/** The kinds of the methods of the protocol. All others are writes. */
final class Methods {
  // generated: methods read (tests/reference/update)
  static final Set<String> READ =
      Set.of(
          "order.get",
          "order.get_many",
          "order.history",
          "order.list",
          "order.count",
          "order.refusals",
          "order.forgotten",
          "machine.get",
          "machine.list",
          "resource.get",
          "resource.list",
          "keep.status",
          "consumer.list",
          "consumer.parked",
          "access.list",
          "audit.read",
          "backup.point");

  // end

  // generated: methods local (tests/reference/update)
  static final Set<String> LOCAL =
      Set.of(
          "hello",
          "ping",
          "feed.read",
          "feed.subscribe",
          "feed.credit",
          "feed.unsubscribe",
          "keep.clean",
          "cluster.status",
          "backup.begin",
          "backup.read",
          "backup.end",
          "backup.log",
          "test.fault");

  // end

  private Methods() {}
}
