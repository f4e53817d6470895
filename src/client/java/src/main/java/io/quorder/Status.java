package io.quorder;

import java.util.List;
import java.util.Map;

/**
 * The cluster as one node sees it.
 *
 * @param clusterId the id of the cluster
 * @param nodeId the node that answered
 * @param leader the address of the leader, or null
 * @param term the term of Raft
 * @param epoch the epoch of the feed
 * @param level the level that the node has executed
 * @param members all members, each with "id", "address", "role", "state" and more
 * @param fields all keys of the protocol
 */
public record Status(
    String clusterId,
    long nodeId,
    String leader,
    long term,
    long epoch,
    long level,
    List<Map<String, Object>> members,
    Map<String, Object> fields) {
  static Status of(Fields from) {
    return new Status(
        from.string("cluster_id"),
        from.integer("node_id"),
        from.string("leader"),
        from.integer("term"),
        from.integer("epoch"),
        from.integer("level"),
        from.maps("members"),
        from.values());
  }
}
