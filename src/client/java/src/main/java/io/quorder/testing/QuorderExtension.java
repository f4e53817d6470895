package io.quorder.testing;

import io.quorder.QuorderClient;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * An extension for JUnit 5 and 6 that runs a {@link TestNode}.
 *
 * <pre>
 * &#64;RegisterExtension final QuorderExtension node = new QuorderExtension("machines/order.yaml");
 * </pre>
 *
 * <p>In an instance field, it starts a node for each test. In a static field, the tests of the
 * class share one. Test methods may also declare a parameter of the type {@link QuorderClient} or
 * {@link TestNode}.
 */
public final class QuorderExtension
    implements BeforeAllCallback,
        BeforeEachCallback,
        AfterEachCallback,
        AfterAllCallback,
        ParameterResolver {
  private final Instant start;
  private final String[] files;
  private volatile TestNode node;

  /** The class or test that has started the node, and stops it. */
  private String owner;

  /** Stores the definitions in these files in each new node. */
  public QuorderExtension(String... files) {
    this(TestNode.DEFAULT_START, files);
  }

  /** Also sets the time at which the clock starts. */
  public QuorderExtension(Instant start, String... files) {
    this.start = start;
    this.files = files.clone();
  }

  /** Returns the running node. */
  public TestNode node() {
    TestNode running = node;
    if (running == null) {
      throw new IllegalStateException(
          "no node is running; annotate the field with @RegisterExtension, and use it in a test or in @BeforeEach");
    }
    return running;
  }

  /** See {@link TestNode#client}. */
  public QuorderClient client() {
    return node().client();
  }

  /** See {@link TestNode#address}. */
  public String address() {
    return node().address();
  }

  /** See {@link TestNode#advance}. */
  public TestNode.Advance advance(Duration time) {
    return node().advance(time);
  }

  /** See {@link TestNode#advanceTo}. */
  public TestNode.Advance advanceTo(Instant time) {
    return node().advanceTo(time);
  }

  /** See {@link TestNode#now}. */
  public Instant now() {
    return node().now();
  }

  /** See {@link TestNode#fault}. */
  public void fault(String next) {
    node().fault(next);
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    acquire(context);
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    acquire(context);
  }

  @Override
  public void afterEach(ExtensionContext context) {
    release(context);
  }

  @Override
  public void afterAll(ExtensionContext context) {
    release(context);
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    Class<?> type = parameter.getParameter().getType();
    return type == QuorderClient.class || type == TestNode.class;
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == TestNode.class ? node() : client();
  }

  private synchronized void acquire(ExtensionContext context) {
    if (node == null) {
      node = TestNode.start(start, files);
      owner = context.getUniqueId();
    }
  }

  private synchronized void release(ExtensionContext context) {
    if (node != null && context.getUniqueId().equals(owner)) {
      node.close();
      node = null;
    }
  }
}
