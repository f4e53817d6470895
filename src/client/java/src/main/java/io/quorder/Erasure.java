package io.quorder;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The result of erasing personal data.
 *
 * @param forgotten the number of ended orders, whose data is now erased
 * @param waiting the number of live orders, which are forgotten when they have ended
 * @param erased the attributes of which a value was erased
 * @param personal the attributes that the machine marks as personal
 * @param waitingOrders the live orders, each with "id" and "state"
 * @param selected in a dry run of forgetMatching: the orders, each with "id" and "attributes"
 * @param spellings in a dry run: the choices if the real call needs {@link ForgetOptions#spellings}
 */
public record Erasure(
    long forgotten,
    long waiting,
    List<String> erased,
    List<String> personal,
    List<Map<String, Object>> waitingOrders,
    List<Map<String, Object>> selected,
    List<String> spellings) {
  /** Creates a result without the lists of a dry run. */
  public Erasure(
      long forgotten,
      long waiting,
      List<String> erased,
      List<String> personal,
      List<Map<String, Object>> waitingOrders) {
    this(forgotten, waiting, erased, personal, waitingOrders, List.of(), List.of());
  }

  static Erasure of(Fields from) {
    return new Erasure(
        from.integer("forgotten"),
        from.integer("waiting"),
        from.strings("erased"),
        from.strings("personal"),
        from.maps("waiting_orders"),
        from.maps("selected"),
        from.strings("spellings"));
  }

  Erasure plus(Erasure page) {
    return new Erasure(
        forgotten + page.forgotten,
        waiting + page.waiting,
        Stream.concat(erased.stream(), page.erased.stream()).distinct().sorted().toList(),
        personal,
        Stream.concat(waitingOrders.stream(), page.waitingOrders.stream()).toList(),
        Stream.concat(selected.stream(), page.selected.stream()).toList(),
        Stream.concat(spellings.stream(), page.spellings.stream()).distinct().sorted().toList());
  }
}
