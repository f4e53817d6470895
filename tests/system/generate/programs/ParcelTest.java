import io.quorder.BatchOptions;
import io.quorder.QuorderClient;
import io.quorder.VersionConflictException;
import io.quorder.WriteOptions;
import io.quorder.testing.TestNode;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedQueue;
import machines.EnumsMachine;
import machines.ParcelMachine;
import machines.TillMachine;

public final class ParcelTest {
  private static final long LARGE = (1L << 53) + 1;

  public static void main(String[] arguments) {
    try (TestNode node = TestNode.start("parcel.yaml", "parcel@2.yaml", "enums.yaml",
        "till.yaml", "till@2.yaml", "till@3.yaml")) {
      thisVersion(node, node.client());
      laterVersion(node.client());
      renames(node.client());
      batchesAndEnums(node.client());
    }
  }

  private static void thisVersion(TestNode node, QuorderClient client) {
    Instant due = Instant.parse("2027-01-15T08:00:00.000001Z");
    var optional = new ParcelMachine.CreateOptional()
        .size(ParcelMachine.Size.X_LARGE).due(due).weight(2).fragile(false).goods(Map.of("mug", 2L))
        .prices(Map.of("mug", 0L)).labels(List.of("a")).address(Map.of("zip", 1)).reason("gift");
    ParcelMachine.create(client, "p-1", LARGE, "Ida", optional, new WriteOptions().machineVersion(1));
    var note = new ParcelMachine.NoteOptional().removeReason();
    ParcelMachine.note(client, "p-1", note, new WriteOptions().requestId("r-1"));
    var repeat = ParcelMachine.note(client, "p-1", note, new WriteOptions().requestId("r-1"));
    assert repeat.replayed();
    try {
      ParcelMachine.ship(client, "p-1", "t-1", new WriteOptions().expectVersion(1));
      assert false : "no conflict";
    } catch (VersionConflictException expected) {
      node.advance(Duration.ofMinutes(30));
    }
    var order = (ParcelMachine.Expired) ParcelMachine.getOrder(client, "p-1");
    assert order.cents() == LARGE && order.due().get().equals(due) && order.reason().isEmpty() : order;
    assert order.weight().get() == 2 && !order.fragile().get() && order.reminders().get() == 1 : order;
    assert order.size().get() == ParcelMachine.Size.X_LARGE && order.labels().get().contains("a") : order;
    assert order.prices().get().equals(Map.of("mug", 0L)) && order.address().get().size() == 1 : order;
    client.forget("p-1", "asked");
    assert ((ParcelMachine.Expired) ParcelMachine.getOrder(client, "p-1")).recipient().isEmpty();

    ParcelMachine.create(client, "p-2", 1, "Ida", new WriteOptions().machineVersion(1));
    ParcelMachine.ship(client, "p-2", "t-2");
    assert ParcelMachine.getOrder(client, "p-2") instanceof ParcelMachine.Sent sent
        && sent.tracking().equals("t-2");
  }

  private static void batchesAndEnums(QuorderClient client) {
    var first = new WriteOptions().machineVersion(1);
    var optional = new ParcelMachine.CreateOptional().size(ParcelMachine.Size.X_LARGE);
    var results = client.batch(List.of(ParcelMachine.Operations.create("b-1", 1, "Ida", optional, first),
        ParcelMachine.Operations.ship("b-1", "t-1"), EnumsMachine.Operations.create("b-2")),
        new BatchOptions().atomic());
    assert results.get(2).receipt().machine().equals("enums") : results;
    var sent = (ParcelMachine.Sent) ParcelMachine.getOrder(client, "b-1");
    assert sent.tracking().equals("t-1") && sent.size().get() == ParcelMachine.Size.X_LARGE : sent;

    client.create("b-3", "parcel", Map.of("recipient", "Ida", "cents", 1, "size", ParcelMachine.Size.X_LARGE), first);
    assert client.get("b-3").attributes().get("size").equals("x-large");
  }

  private static void renames(QuorderClient client) {
    Map<String, Object> stored = Map.of("cents", 7L, "kg", 2L, "size", "S");
    client.create("t-1", "till", stored, new WriteOptions().machineVersion(1));
    client.send("t-1", "end");
    var order = (TillMachine.Closed) TillMachine.getOrder(client, "t-1");
    assert order.total() == 7 && order.grams().isEmpty() && order.size().get() == TillMachine.Size.SMALL : order;
    assert order.raw().state().equals("DONE") && order.raw().attributes().equals(stored) : order;
  }

  private static void laterVersion(QuorderClient client) {
    var fits = later(client, "fits", "colour", "red", null);
    assert fits instanceof ParcelMachine.New && fits.raw().attributes().get("colour").equals("red") : fits;
    for (var order : List.of(later(client, "state", "colour", "red", "lose"),
        later(client, "has", "colour", "red", "ship"), later(client, "enum", "size", "HUGE", null),
        later(client, "type", "weight", "2 kg", null))) {
      assert order instanceof ParcelMachine.Unknown && order.raw().attributes().size() == 3 : order;
    }
    var handled = new ConcurrentLinkedQueue<ParcelMachine.Order>();
    ParcelMachine.workThenNote(client, ParcelMachine.State.NEW, "ship", job -> {
      handled.add(job.order());
      return null;
    }, options -> options.failed("lose").concurrency(3).idleTimeout(Duration.ZERO));
    assert handled.isEmpty() && client.get("fits").state().equals("LOST") : handled;
  }

  private static ParcelMachine.Order later(
      QuorderClient client, String id, String name, String value, String event) {
    client.create(id, "parcel", Map.of("recipient", "Ida", "cents", 1, name, value));
    if (event != null) {
      client.send(id, event);
    }
    return ParcelMachine.getOrder(client, id);
  }
}
