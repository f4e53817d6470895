import com.google.gson.Gson;
import io.quorder.QuorderClient;
import io.quorder.ReadOptions;
import io.quorder.WriteOptions;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadLocalRandom;

/** The driver for Java; see programs.py. Each caller is a thread. */
public final class Driver {
  private static final Map<String, String> ADDRESS =
      Map.of("street", "Example Street 12", "city", "Sampletown", "zip", "12345");
  private static final List<String> STATES = List.of("CREATED", "PAID", "SHIPPED", "DELIVERED");
  private static final int READ_ORDERS = 1000;

  private Driver() {}

  private interface Store {
    default void resize(int poolSize) throws SQLException {}

    /** The basket has a customer and three articles. */
    void step(String id, int step, int[] basket) throws Exception;

    /** Returns the customer and the city. */
    List<Object> read(String id, boolean isLocal) throws Exception;
  }

  private record Quorder(QuorderClient client) implements Store {
    @Override
    public void step(String id, int step, int[] basket) {
      var receipt =
          switch (step) {
            case 0 -> client.create(id, "order", attributes(basket));
            case 1 -> client.send(id, "pay", Map.of("payment_id", id), atVersion(step));
            case 2 -> client.send(id, "ship", Map.of("tracking_id", id), atVersion(step));
            default -> client.send(id, "deliver", Map.of(), atVersion(step));
          };
      expect(receipt.to(), STATES.get(step));
    }

    private static WriteOptions atVersion(long version) {
      return new WriteOptions().expectVersion(version);
    }

    private static Map<String, Object> attributes(int[] basket) {
      var customer = "c-" + basket[0];
      var goods = Map.of("a-" + basket[1], 1, "a-" + basket[2], 2, "a-" + basket[3], 3);
      return Map.of(
          "customer_id", customer,
          "total_cents", 1999,
          "currency", "EUR",
          "goods", goods,
          "address", ADDRESS);
    }

    @Override
    public List<Object> read(String id, boolean isLocal) {
      var order = isLocal ? client.get(id, new ReadOptions().local()) : client.get(id);
      var attributes = order.attributes();
      var address = (Map<?, ?>) attributes.get("address");
      return List.of(attributes.get("customer_id"), address.get("city"));
    }
  }

  private static final class Postgres implements Store {
    private record Statements(PreparedStatement step, PreparedStatement read) {}

    private final Gson gson = new Gson();
    private final List<Statements> connections = new ArrayList<>();
    private BlockingQueue<Statements> pool;

    @Override
    public void resize(int poolSize) throws SQLException {
      var url =
          "jdbc:postgresql://127.0.0.1:" + System.getenv("PGPORT") + "/postgres?prepareThreshold=1";
      while (connections.size() < poolSize) {
        var connection =
            DriverManager.getConnection(url, System.getenv("PGUSER"), System.getenv("PGPASSWORD"));
        connections.add(
            new Statements(
                connection.prepareStatement("SELECT step(?, ?, ?, ?, ?, ?)"),
                connection.prepareStatement("SELECT * FROM orders WHERE id = md5(?)::uuid")));
      }
      pool = new LinkedBlockingQueue<>(connections.subList(0, poolSize));
    }

    @Override
    public void step(String id, int step, int[] basket) throws Exception {
      var statements = pool.take();
      try {
        statements.step.setString(1, id);
        statements.step.setInt(2, step);
        for (int i = 0; i < basket.length; i++) {
          statements.step.setInt(3 + i, basket[i]);
        }
        statements.step.execute();
      } finally {
        pool.add(statements);
      }
    }

    @Override
    public List<Object> read(String id, boolean isLocal) throws Exception {
      var statements = pool.take();
      statements.read.setString(1, id);
      try (var row = statements.read.executeQuery()) {
        expect(row.next(), true);
        var values = new Object[12];
        // JDBC decodes a column only on request.
        for (int column = 1; column <= values.length; column++) {
          values[column - 1] =
              switch (column) {
                case 4, 5 -> row.getObject(column, OffsetDateTime.class);
                case 9 -> row.getArray(column).getArray();
                case 10 -> gson.fromJson(row.getString(column), Map.class);
                default -> row.getObject(column);
              };
        }
        return List.of(values[7], ((Map<?, ?>) values[9]).get("city"));
      } finally {
        pool.add(statements);
      }
    }
  }

  private static void expect(Object found, Object expected) {
    if (!expected.equals(found)) {
      throw new IllegalStateException("found " + found + ", expected " + expected);
    }
  }

  /** Reads one order, or plays the life of one. Returns the number of calls. */
  private static int play(Store store, String workload) throws Exception {
    var random = ThreadLocalRandom.current();
    if (!workload.equals("events")) {
      int number = random.nextInt(READ_ORDERS);
      var found = store.read("read-" + number, workload.equals("local-reads"));
      expect(found, List.of("c-" + number, "Sampletown"));
      return 1;
    }
    var id = new UUID(random.nextLong(), random.nextLong()).toString();
    int[] basket = {
      random.nextInt(30000),
      random.nextInt(333),
      random.nextInt(333, 666),
      random.nextInt(666, 1000)
    };
    for (int step = 0; step < STATES.size(); step++) {
      store.step(id, step, basket);
    }
    return STATES.size();
  }

  private static long callUntil(Store store, String workload, long end) throws Exception {
    long calls = 0;
    do {
      calls += play(store, workload);
    } while (System.nanoTime() - end < 0);
    return calls;
  }

  public static void main(String[] args) throws Exception {
    Store store =
        args[0].equals("postgres") ? new Postgres() : new Quorder(QuorderClient.connect());
    var threads = Executors.newCachedThreadPool();
    try (var input = new Scanner(System.in)) {
      while (input.hasNext()) {
        String workload = input.next();
        int callers = input.nextInt();
        store.resize(input.nextInt());
        long end = System.nanoTime() + (long) (Double.parseDouble(input.next()) * 1e9);
        Callable<Long> caller = () -> callUntil(store, workload, end);
        long total = 0;
        for (var count : threads.invokeAll(Collections.nCopies(callers, caller))) {
          total += count.get();
        }
        System.out.println(total);
      }
    } finally {
      threads.shutdown();
    }
  }
}
