(ns jepsen.quorder.node-log-test
  "Tests which lines in a node's log make a run invalid. Also checks that `run-node`, the script that starts a
  node, logs the expected line when a signal kills the node."
  (:require [clojure.java.io :as io]
            [clojure.java.shell :refer [sh]]
            [clojure.test :refer [deftest are is]]
            [jepsen.quorder.models.node-log :as node-log]))

(defn- fault? [faults line]
  (boolean (re-find (re-pattern (node-log/fault-pattern faults)) line)))

(deftest lines-of-nodes
  (are [expected faults line] (= expected (fault? faults line))
    true  #{}           "2026-12-01T10:00:00.000000Z error log_damaged text=\"...\""
    false #{}           "2026-12-01T10:00:00.000000Z warn needs_rebuild member=2 last_index=5 first_index=9"
    true  #{:kill}      "quorderd: x.c:1: f: Assertion `x' failed."
    true  #{:kill}      "run-node: ended by signal 11"
    false #{:kill}      "run-node: ended by signal 9"
    true  #{:kill}      "run-node: ended by signal 6"
    false #{:disk-full} "run-node: ended by signal 6"
    true  #{:disk-full} "run-node: ended by signal 11"
    false #{:disk-full} "2026-12-01T10:00:00.000000Z error log_no_room file=3"
    false #{:disk-full} "2026-12-01T10:00:00.000000Z error rebuild_failed error=\"No space left on device\""
    true  #{:disk-full} "2026-12-01T10:00:00.000000Z error rebuild_failed error=\"Input/output error\""
    true  #{:members}   "2026-12-01T10:00:00.000000Z error rebuild_failed error=\"No space left on device\""
    false #{:members}   "2026-12-01T10:00:00.000000Z error exit status=19 text=\"removed\""
    true  #{:kill}      "run-node: ended by signal 15"
    false #{:update}    "run-node: ended by signal 15"
    false #{:damage}    "2026-12-01T10:00:00.000000Z error log_damaged text=\"...\""
    false #{:damage}    "2026-12-01T10:00:00.000000Z error fatal node=3 reason=\"corruption\" status=13 log_index=0"
    true  #{:kill}      "2026-12-01T10:00:00.000000Z error fatal node=3 reason=\"corruption\" status=13 log_index=0"
    true  #{:members}   "2026-12-01T10:00:00.000000Z error exit status=12 text=\"no room\""))

(defn- log-of
  "Runs a shell command with `run-node` in place of a node, and returns the log."
  [command]
  (let [pidfile (java.io.File/createTempFile "node" ".pid")]
    (try
      (:out (sh "./run-node" (str pidfile) "bash" "-c" command))
      (finally (io/delete-file pidfile)))))

(deftest signals-are-logged
  (is (fault? #{:kill} (log-of "kill -SEGV $$")))
  (is (= "run-node: ended by signal 9\n" (log-of "kill -KILL $$")))
  (is (= "" (log-of "exit 12"))))

(deftest only-bytes-of-the-log-count
  (are [expected line] (= expected (second (re-find node-log/lost-log-bytes line)))
    nil    "lost_writes: 4711 bytes of 2 files were not synced and are lost"
    "8192" "lost_writes: 8192 bytes were about to be written to the log"))

(deftest only-saved-stores-after-kills-count
  (let [killed "run-node: ended by signal 9\n"
        opened #(str "2026-12-01T10:00:00.000000Z info store_opened node=1 applied_index=7 seq=" % " definitions=5\n")]
    (are [expected lines] (= expected (node-log/restarts-from-store (apply str lines)))
      0 [(opened 0) killed (opened 0) killed]
      0 [(opened 0) (opened 12)] ; The node flushed its store when it was stopped.
      2 [(opened 0) killed (opened 12) killed killed (opened 30)])))
