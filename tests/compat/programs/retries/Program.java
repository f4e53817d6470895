import io.quorder.QuorderClient;
import io.quorder.WriteOptions;
import io.quorder.testing.TestNode;
import java.time.Duration;
import java.util.Map;
import machines.KitLoanMachine;

/** Does what program.py does. */
public final class Program {
  private static KitLoanMachine.GiveResult handle(KitLoanMachine.TypedJob job) throws Exception {
    if (job.attempt() == 1) {
      throw new Exception("torn");
    }
    job.send(new KitLoanMachine.RenewResult());
    return new KitLoanMachine.GiveResult().total(((KitLoanMachine.Lent) job.order()).total().get() + job.attempt());
  }

  public static void main(String[] args) {
    try (TestNode node = TestNode.start(args);
        QuorderClient q = QuorderClient.builder().endpoints(node.address()).build()) {
      q.create("l-1", "kit.loan", Map.of("total", 950), new WriteOptions().machineVersion(2));
      KitLoanMachine.workThenGive(q, KitLoanMachine.State.KEPT, "lend", Program::handle,
          options -> options.failed("hold").retry(Duration.ofMillis(1)).idleTimeout(Duration.ZERO).waitForRetries(true));
      var found = (KitLoanMachine.Home) KitLoanMachine.getOrder(q, "l-1");
      System.out.println(found.raw().version() == 6 && found.total().get() == 952 ? "1 checks, 0 faults" : found);
    }
  }
}
