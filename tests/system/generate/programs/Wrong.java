import io.quorder.QuorderClient;
import machines.ParcelMachine;

final class Wrong {
  static void calls(QuorderClient client, ParcelMachine.New fresh, ParcelMachine.Expired expired) {
    ParcelMachine.expire(client, "p-1");
    ParcelMachine.ship(client, "p-1"); // wrong: a missing attribute
    ParcelMachine.ship(client, "p-1", 7); // wrong: another type
    ParcelMachine.fly(client, "p-1"); // wrong: an unknown event
    ParcelMachine.remind(client, "p-1"); // wrong: only for timeouts
    new ParcelMachine.NoteOptional().tracking("t-1"); // wrong: not accepted
    ParcelMachine.Operations.ship("p-1", "t-1");
    ParcelMachine.Operations.ship("p-1", 7); // wrong: another type in a batch
    ParcelMachine.Operations.create("p-1", 1); // wrong: a missing attribute in a batch
    ParcelMachine.Operations.fly("p-1"); // wrong: an unknown event in a batch
    String recipient = fresh.recipient();
    String tracking = fresh.tracking(); // wrong: may be absent
    String erased = expired.recipient(); // wrong: may be forgotten
  }
}
