import io.quorder.Event;
import io.quorder.InvalidTransitionException;
import io.quorder.QuorderClient;
import io.quorder.WriteOptions;
import java.util.Map;

/** Creates an order and pays for it. The request ids make a second run harmless. */
public final class First {
  private First() {}

  public static void main(String[] args) {
    try (QuorderClient q = QuorderClient.connect()) {
      var attributes = Map.of("customer_id", "c-7", "total_cents", 1999, "currency", "EUR");
      q.create("o-7", "order", attributes, new WriteOptions().requestId("checkout"));
      q.send("o-7", "pay", Map.of("payment_id", "p-1"), new WriteOptions().requestId("p-1"));
      try {
        q.send("o-7", "deliver");
      } catch (InvalidTransitionException e) {
        System.out.println("not yet; the order accepts " + e.allowed());
      }
      for (Event event : q.history("o-7")) {
        System.out.println(event.version() + " " + event.event() + " " + event.to());
      }
    }
  }
}
