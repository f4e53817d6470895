package io.quorder;

import java.util.function.Function;

/**
 * Reads the feed without a gap or a repeat, and outlasts outages. Only a timeout in the options
 * limits the wait for the first page.
 */
final class Feed implements Pages.Source<Event> {
  private static final int PAGE_EVENTS = 1_000;
  private static final int WAIT_MS = 5_000;

  private final EventLoop loop;
  private final Command command;
  private boolean hasBegun;

  Feed(EventLoop loop, FeedOptions options) {
    this.loop = loop;
    command = options.command("feed.read").with("limit", PAGE_EVENTS).to(Cluster.LEADER).exempt();
  }

  @Override
  public boolean next(Pages<Event> pages) {
    Fields page;
    try {
      page = loop.execute(command, Function.identity());
    } catch (FailedException e) {
      if (!e.isOutage(hasBegun) || (!hasBegun && command.timeout != null)) {
        throw e;
      }
      command.to(Cluster.LEADER);
      return true;
    }
    hasBegun = true;
    // A node without new events may lag or be cut off, so the next request goes to the leader.
    boolean advanced = !page.get("next_seq").equals(command.params.get("from_seq"));
    command.to(advanced ? Cluster.ANY : Cluster.LEADER);
    // The first request does not wait, because its answer fixes the position at which the feed
    // starts.
    command
        .with("from_seq", page.get("next_seq"))
        .with("epoch", page.get("epoch"))
        .with("wait_ms", WAIT_MS);
    pages.add(
        page.objects("events", Function.identity()).stream()
            .filter(event -> "order".equals(event.get("kind")))
            .map(Event::of)
            .toList());
    return true;
  }
}
