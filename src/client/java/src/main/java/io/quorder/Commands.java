package io.quorder;

import java.util.List;
import java.util.Map;

/** The commands that the blocking and the asynchronous client share. */
final class Commands {
  private Commands() {}

  static Command create(
      String id, String machine, Map<String, ?> attributes, WriteOptions options) {
    return options
        .command("order.create")
        .with("id", id)
        .with("machine", machine)
        .withAttributes(attributes);
  }

  static Command send(String id, String event, Map<String, ?> attributes, WriteOptions options) {
    return options
        .command("order.transition")
        .with("id", id)
        .with("event", event)
        .withAttributes(attributes);
  }

  static Command amend(String id, String reason, AmendOptions options) {
    return options.command("order.amend").with("id", id).with("reason", reason);
  }

  static Command previewAmend(String id, String reason, AmendOptions options) {
    return options
        .command("order.amend")
        .with("id", id)
        .with("reason", reason)
        .with("request_id", null)
        .with("dry_run", true);
  }

  static Command batch(List<Operation> operations, BatchOptions options) {
    return options
        .command("order.batch")
        .with("atomic", options.params().getOrDefault("atomic", false))
        .with("operations", Operation.paramsOf(operations));
  }

  static Command take(String machine, String state, String event, TakeOptions options) {
    return options
        .command("order.take")
        .with("machine", machine)
        .with("state", state)
        .with("event", event);
  }

  static Command get(String id, ReadOptions options) {
    return options.command("order.get").with("id", id);
  }

  static Command count(String machine, CountOptions options) {
    return options.command("order.count").with("machine", machine);
  }

  static Command putResource(String kind, String name, long capacity, ResourceOptions options) {
    return options
        .command("resource.put")
        .with("kind", kind)
        .with("name", name)
        .with("capacity", capacity);
  }

  static Command putMachine(String source) {
    return new Command("machine.put").with("source", source);
  }

  static Command putMachine(String source, List<String> accept) {
    return putMachine(source).with("accept", accept);
  }

  static Command call(String method, Map<String, ?> params, CallOptions options) {
    Command command = options.command(method).to(options.node());
    params.forEach(command::with);
    return command;
  }
}
