import io.quorder.QuorderClient;
import io.quorder.WrongClusterException;
import io.quorder.testing.TestNode;
import java.util.List;
import java.util.Map;
import machines.KitBasketMachine;

/** Uses stock levels, cluster ids and generated operations. */
public final class Program {
  public static void main(String[] args) {
    String found = "";
    try (TestNode node = TestNode.start(args[0]);
        QuorderClient q = QuorderClient.builder().endpoints(node.address()).build();
        QuorderClient other = QuorderClient.builder().endpoints(node.address()).cluster("other").build()) {
      q.putResource("ware", "mug", 9);
      var optional = new KitBasketMachine.CreateOptional().goods(Map.of("mug", 2L)).prices(Map.of("mug", 1L));
      q.batch(List.of(KitBasketMachine.Operations.create("j-1", "c", KitBasketMachine.Shop.NORTH, optional)));
      found += q.resourceHistory("ware", "mug").toList().get(1).capacityChange() + " ";
      found += q.history("j-1").toList().get(0).levels().get("ware").get("mug").heldChange() + " ";
      other.get("j-1");
    } catch (WrongClusterException e) {
      found += e.code();
    }
    System.out.println(found.equals("9 2 wrong_cluster") ? "1 checks, 0 faults" : found);
  }
}
