import first.MealMachine;
import io.quorder.QuorderClient;
import io.quorder.WriteOptions;
import io.quorder.testing.TestNode;
import java.time.Duration;
import java.util.Map;

final class Kitchen {
  static void edit(QuorderClient client, MealMachine.TypedJob job) {
    MealMachine.edit(client, "m-1", new MealMachine.EditOptional().note("hot")); // renamed
    System.out.println(job.order() instanceof MealMachine.Served served ? served.dish() : ""); // renamed
  }

  static MealMachine.ServeResult cook(MealMachine.TypedJob job) {
    String food = ((MealMachine.Cooking) job.order()).dish(); // renamed
    if (job.attempt() == 1 || job.isLost()) {
      throw new IllegalStateException("burnt");
    }
    job.send(new MealMachine.EditResult().note("hot")); // renamed
    var heat = MealMachine.Heat.MILD; // renamed
    return new MealMachine.ServeResult().tray(food).heat(heat).cents(job.attempt()); // renamed
  }

  public static void main(String[] arguments) {
    try (TestNode node = TestNode.start("meal.yaml")) {
      QuorderClient client = node.client();
      client.create("m-1", "meal", Map.of("dish", "soup"), new WriteOptions().machineVersion(1)); // stored
      MealMachine.workThenServe(client, MealMachine.State.PLACED, "cook", Kitchen::cook, // renamed
          options -> options.failed("give_back").retry(Duration.ofMillis(1)).idleTimeout(Duration.ZERO));
      var found = client.get("m-1").attributes();
      assert found.equals(
          Map.of("dish", "soup", "tray", "soup", "note", "hot", "cents", 2L, "heat", "MILD")) : found; // stored
    }
  }
}
