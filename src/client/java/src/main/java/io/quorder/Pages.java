package io.quorder;

import java.lang.System.Logger.Level;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * Items that are requested page by page while the program iterates. The items can be read once, by
 * one thread. If a request fails, the iterator throws its {@link QuorderException}; a further
 * attempt continues at the same item.
 *
 * @param <T> the type of the items
 */
public final class Pages<T> implements Iterable<T> {
  /** Requests one page after the other. */
  interface Source<T> {
    /** Adds the items of the next page. Returns false if it was the last one. */
    boolean next(Pages<T> pages);
  }

  private static final System.Logger LOG = System.getLogger("io.quorder");
  private static final long INDEX_PAUSE_MILLIS = 100;

  private final Source<T> source;
  private final Deque<T> items = new ArrayDeque<>();
  private boolean hasMore = true;
  private boolean complete = true;

  Pages(Source<T> source) {
    this.source = source;
  }

  /** Returns the pages of a method that continues at a cursor. */
  static <T> Pages<T> listing(EventLoop loop, Command command, Function<Fields, List<T>> convert) {
    return new Pages<>(
        pages -> {
          Fields page =
              pages.complete && command.method.equals("order.list")
                  ? awaitIndex(loop, command)
                  : loop.execute(command, Function.identity());
          pages.add(convert.apply(page));
          pages.complete &= !Boolean.FALSE.equals(page.get("complete"));
          command.with("cursor", page.get("cursor"));
          return page.get("cursor") != null;
        });
  }

  /** Requests a page of orders until its index is complete, or the timeout is over. */
  private static Fields awaitIndex(EventLoop loop, Command command) {
    long start = Clock.now();
    while (true) {
      Fields page = loop.execute(command, Function.identity());
      if (!Boolean.FALSE.equals(page.get("complete"))) {
        return page;
      }
      if (Clock.now() - start + INDEX_PAUSE_MILLIS >= loop.timeoutOf(command).toMillis()) {
        LOG.log(
            Level.WARNING,
            "{0}: orders may be missing, because an index is still being built",
            command.params.get("machine"));
        return page;
      }
      try {
        Thread.sleep(INDEX_PAUSE_MILLIS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt(); // The next request reports it.
      }
    }
  }

  static Pages<Event> history(EventLoop loop, Command command) {
    int step = command.params.containsKey("descending") ? -1 : 1;
    Object first = command.params.get("from_version");
    return new Pages<>(
        pages -> {
          Fields page = loop.execute(command, Function.identity());
          List<Event> events = page.objects("events", Event::of);
          boolean more = page.bool("more");
          Number start = (Number) command.params.get("from_version");
          pages.complete &=
              step > 0
                  ? !lacksFirst(events, start, Objects.equals(start, first))
                  : more || !lacksLast(events, start);
          pages.add(events);
          if (!events.isEmpty()) {
            command.with("from_version", events.getLast().version() + step);
          }
          return more;
        });
  }

  /**
   * Reports whether retention, which removes the oldest events first, has cut an ascending page.
   */
  private static boolean lacksFirst(List<Event> events, Number start, boolean isFirstPage) {
    long wanted = start == null ? 1 : Math.max(start.longValue(), 1);
    return events.isEmpty() ? wanted == 1 || !isFirstPage : events.getFirst().version() > wanted;
  }

  /** Reports whether the last descending page ends before the order's first event. */
  private static boolean lacksLast(List<Event> events, Number start) {
    return events.isEmpty()
        ? start == null || start.longValue() > 0
        : events.getLast().version() > 1;
  }

  void add(List<T> page) {
    items.addAll(page);
  }

  /**
   * Returns false if items of the pages so far may be missing, because an index is still being
   * built or a history ends early.
   */
  public boolean isComplete() {
    return complete;
  }

  @Override
  public Iterator<T> iterator() {
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        while (items.isEmpty() && hasMore) {
          hasMore = source.next(Pages.this);
        }
        return !items.isEmpty();
      }

      @Override
      public T next() {
        if (!hasNext()) {
          throw new NoSuchElementException();
        }
        return items.removeFirst();
      }
    };
  }

  /** Returns the remaining items as a lazy, sequential stream. */
  public Stream<T> stream() {
    return StreamSupport.stream(
        Spliterators.spliteratorUnknownSize(iterator(), Spliterator.ORDERED), false);
  }

  /** Reads all remaining items. For a feed, which has no end, this never returns. */
  public List<T> toList() {
    return stream().toList();
  }
}
