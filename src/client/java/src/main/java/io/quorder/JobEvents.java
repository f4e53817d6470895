package io.quorder;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** The events that the worker of a queue sends, and their actor. Each may be null. */
record JobEvents(String done, String failed, String heartbeat, Object actor) {
  static JobEvents of(WorkOptions options) {
    return new JobEvents(
        options.done, options.failed, options.heartbeat, options.params().get("actor"));
  }

  /**
   * Throws BadRequestException if no version of the machine has one of the events.
   *
   * @param read makes a call
   */
  void check(String machine, Function<Command, Fields> read) {
    Fields latest = read.apply(new Command("machine.get").with("machine", machine));
    Map<String, String> missing = new HashMap<>();
    missing.put("done", done);
    missing.put("failed", failed);
    missing.put("heartbeat", heartbeat);
    missing.values().removeIf(event -> event == null || latest.strings("events").contains(event));
    for (long version : missing.isEmpty() ? List.<Long>of() : versionsOf(machine, read)) {
      Fields older =
          read.apply(new Command("machine.get").with("machine", machine).with("version", version));
      missing.values().removeAll(older.strings("events"));
      if (missing.isEmpty()) {
        return;
      }
    }
    for (String option : List.of("done", "failed", "heartbeat")) {
      if (missing.containsKey(option)) {
        String message = "Invalid `%s`: the machine `%s` has no event `%s`.";
        throw Fault.badRequest(option, message.formatted(option, machine, missing.get(option)))
            .toException();
      }
    }
  }

  private static List<Long> versionsOf(String machine, Function<Command, Fields> read) {
    return read.apply(new Command("machine.list")).objects("machines", Function.identity()).stream()
        .filter(one -> machine.equals(one.string("machine")))
        .flatMap(one -> one.objects("versions", entry -> entry.integer("version")).stream())
        .toList();
  }
}
