package io.quorder;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Prints commands per second for tests/bench/clients-speed: {@code Pace ENDPOINTS CALLS SECONDS
 * NAME}.
 *
 * <p>It switches CALLS orders between two states, each with one command in flight. The same load
 * runs for 10 s before the measurement, while the JVM compiles the code.
 */
public final class Pace {
  private static final long WARM_UP_NANOS = 10_000_000_000L;

  private final AsyncQuorderClient client;
  private final long until;

  private Pace(AsyncQuorderClient client, long until) {
    this.client = client;
    this.until = until;
  }

  public static void main(String[] args) {
    int calls = Integer.parseInt(args[1]);
    long nanos = (long) (Double.parseDouble(args[2]) * 1e9);
    try (QuorderClient client = QuorderClient.connect(args[0])) {
      measure(client.async(), calls, WARM_UP_NANOS, args[3] + "-warm");
      System.out.println(measure(client.async(), calls, nanos, args[3]));
    }
  }

  private static long measure(AsyncQuorderClient client, int calls, long nanos, String name) {
    long begin = System.nanoTime();
    Pace pace = new Pace(client, begin + nanos);
    List<CompletableFuture<Long>> versions = new ArrayList<>();
    for (int i = 0; i < calls; i++) {
      CompletableFuture<Long> version = new CompletableFuture<>();
      versions.add(version);
      pace.walk(client.create(name + "-" + i, "toggle"), version);
    }
    return Math.round(
        versions.stream().mapToLong(CompletableFuture::join).sum()
            * 1e9
            / (System.nanoTime() - begin));
  }

  private void walk(CompletableFuture<Receipt> call, CompletableFuture<Long> lastVersion) {
    call.whenComplete(
        (receipt, error) -> {
          if (error != null) {
            lastVersion.completeExceptionally(error);
          } else if (System.nanoTime() - until >= 0) {
            lastVersion.complete(receipt.version());
          } else {
            walk(
                client.send(
                    receipt.id(),
                    receipt.version() % 2 == 1 ? "go" : "back",
                    Map.of(),
                    new WriteOptions().expectVersion(receipt.version())),
                lastVersion);
          }
        });
  }
}
