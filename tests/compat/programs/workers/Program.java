import io.quorder.Job;
import io.quorder.QuorderClient;
import io.quorder.WorkOptions;
import io.quorder.WriteOptions;
import io.quorder.testing.TestNode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import machines.KitLoanMachine;

/** Does what program.py does. */
public final class Program {
  private static Map<String, ?> handle(Job job) throws Exception {
    if (job.order().id().equals("l-1")) {
      job.send("give", Map.of("cents", 1));
    } else if (job.order().version() == 2 || job.isLost()) {
      throw new Exception("torn");
    }
    return Map.of("cents", 2);
  }

  public static void main(String[] args) {
    String found = "";
    try (TestNode node = TestNode.start(args);
        QuorderClient q = QuorderClient.builder().endpoints(node.address()).build()) {
      for (String id : List.of("l-1", "l-2")) {
        q.create(id, "kit.loan", Map.of("reader", "eva", "size", "S"), new WriteOptions().machineVersion(1));
      }
      q.work("kit.loan", "HELD", "lend", Program::handle,
          new WorkOptions().done("give").failed("hold").heartbeat("renew").concurrency(2).actor("ann")
              .match(Map.of("reader", "eva")).attributes(Map.of("place", "top")).idleTimeout(Duration.ZERO));
      for (String id : List.of("l-1", "l-2")) {
        var one = (KitLoanMachine.Home) KitLoanMachine.getOrder(q, id);
        found += List.of(one.raw().version(), one.total().get(), one.size().get(), one.shelf().get());
      }
    }
    System.out.println(found.equals("[3, 1, SMALL, top][5, 2, SMALL, top]") ? "1 checks, 0 faults" : found);
  }
}
