package io.quorder.testing;

import io.quorder.QuorderClient;
import io.quorder.RefusedException;
import io.quorder.Times;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/**
 * A real node for tests, with a clock that only {@link #advance} moves. It keeps no files, and ends
 * with this JVM at the latest. The program is found in the variable QUORDERD, or as quorderd on the
 * PATH.
 *
 * <p>This class works with any test framework. For JUnit, see {@link QuorderExtension}.
 */
public final class TestNode implements AutoCloseable {
  /** The time of the clock of a new node, unless the test chooses another. */
  public static final Instant DEFAULT_START = Instant.parse("2026-01-01T00:00:00Z");

  private static final String READY = "listening ";
  private static final long PATIENCE_SECONDS = 60;

  private final Process process;
  private final String address;
  private final QuorderClient client;

  /** A fault closes the connection of {@link #client}, and the code under test may close it. */
  private final QuorderClient control;

  private TestNode(Process process, String address) {
    this.process = process;
    this.address = address;
    // The environment may have the token and the certificates of another cluster.
    QuorderClient.Builder plain = QuorderClient.builder().environment(Map.of()).endpoints(address);
    client = plain.build();
    // An advance must fit into one attempt, because a repeat would move the time too far.
    Duration patience = Duration.ofSeconds(PATIENCE_SECONDS);
    control = plain.timeout(patience).copyTimeout(patience).build();
  }

  /** Starts a node at {@link #DEFAULT_START}, and stores the definitions in these files. */
  public static TestNode start(String... files) {
    return start(DEFAULT_START, files);
  }

  /** Starts a node whose clock shows a time, and stores the definitions in these files. */
  public static TestNode start(Instant time, String... files) {
    TestNode node = launch(time);
    try {
      for (String file : files) {
        node.store(file);
      }
      return node;
    } catch (RuntimeException e) {
      node.close();
      throw e;
    }
  }

  private static TestNode launch(Instant time) {
    String program = System.getenv().getOrDefault("QUORDERD", "");
    ProcessBuilder builder =
        new ProcessBuilder(
            program.isEmpty() ? "quorderd" : program,
            "--dev",
            "--temporary",
            "--listen",
            "127.0.0.1:0",
            "--clock",
            time.truncatedTo(ChronoUnit.MICROS).toString());
    Process process;
    try {
      process = builder.redirectErrorStream(true).start();
    } catch (IOException e) {
      throw new UncheckedIOException(
          "cannot start quorderd; put it on the PATH, or set QUORDERD to its path", e);
    }
    CompletableFuture<String> address = new CompletableFuture<>();
    Thread reader = new Thread(() -> readOutput(process, address), "quorder-test-node");
    reader.setDaemon(true);
    reader.start();
    try {
      return new TestNode(process, address.orTimeout(PATIENCE_SECONDS, TimeUnit.SECONDS).join());
    } catch (CompletionException e) {
      process.destroy();
      throw new IllegalStateException("quorderd did not start: " + e.getCause(), e.getCause());
    }
  }

  /**
   * Finds the address in the output, and reads the rest so that the node never blocks on its log.
   */
  private static void readOutput(Process process, CompletableFuture<String> address) {
    StringBuilder log = new StringBuilder();
    try (BufferedReader lines = process.inputReader(StandardCharsets.UTF_8)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        if (line.startsWith(READY)) {
          address.complete(line.substring(READY.length()).strip());
        } else if (!address.isDone()) {
          log.append('\n').append(line);
        }
      }
      address.completeExceptionally(new IOException("it exited with this output:" + log));
    } catch (IOException e) {
      address.completeExceptionally(e);
    }
  }

  private void store(String file) {
    try {
      control.putMachine(Files.readString(Path.of(file)));
    } catch (IOException e) {
      throw new UncheckedIOException(
          "cannot read the definition " + Path.of(file).toAbsolutePath(), e);
    } catch (RefusedException e) {
      throw new IllegalArgumentException(file + ": " + e.getMessage(), e);
    }
  }

  /** Returns a client of the node, which {@link #close} closes. */
  public QuorderClient client() {
    return client;
  }

  /** Returns "host:port", for a service that creates its own client or runs in another process. */
  public String address() {
    return address;
  }

  /**
   * The result of moving the clock.
   *
   * @param at the new time
   * @param fired the number of timeouts that were due
   */
  public record Advance(Instant at, long fired) {}

  /** Moves the clock forward, and returns when everything that was due has happened. */
  public Advance advance(Duration time) {
    return moveClock(Map.of("by_ms", time.toMillis()));
  }

  /** Moves the clock forward to a time, and returns when everything that was due has happened. */
  public Advance advanceTo(Instant time) {
    return moveClock(Map.of("to", time));
  }

  /** Returns the node's time. */
  public Instant now() {
    return Times.toInstant((Long) control.call("ping", Map.of()).get("at"));
  }

  private Advance moveClock(Map<String, ?> params) {
    Map<String, Object> result = control.call("clock.advance", params);
    return new Advance(Times.toInstant((Long) result.get("at")), (Long) result.get("fired"));
  }

  /**
   * Disturbs the next write of any client. "lost_answer" executes it and closes its connection
   * without an answer; "unavailable" rejects it with that error. Clients then repeat the call.
   */
  public void fault(String next) {
    control.call("test.fault", Map.of("next", next));
  }

  /** Closes the client, and waits until the node has ended. */
  @Override
  public void close() {
    client.close();
    control.close();
    try {
      process.getOutputStream().close();
      if (!process.waitFor(PATIENCE_SECONDS, TimeUnit.SECONDS)) {
        process.destroyForcibly();
      }
    } catch (IOException e) {
      process.destroy();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
