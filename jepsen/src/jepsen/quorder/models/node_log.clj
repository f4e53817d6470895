(ns jepsen.quorder.models.node-log
  "Patterns for the logs of nodes. They must be valid in both Java and Perl syntax, because Jepsen searches log
  files with Perl regular expressions."
  (:require [clojure.string :as str]))

(def ended-by-disk
  "Matches the last line of a node that exits because its disk is full. Debian's RocksDB is built with assertions,
  one of which may fail before the node reports the full disk."
  " status=12 |AssertFalseAndGetStatusForPrevError")

(def ended-by-damage
  "Matches the last line of a node that exits because its data is damaged."
  " status=13 ")

(defn- allowed
  "Returns patterns for the alarming log lines that are expected if the test injects `faults`."
  [faults]
  (cond-> []
    ;; log_no_room: the Raft log waits for disk space. A failed assertion of RocksDB ends the node with SIGABRT, 6.
    (:disk-full faults) (conj ended-by-disk " log_no_room " "ended by signal 6$"
                              " rebuild_failed .*No space left on device")
    (:members faults)   (conj " status=19 ")  ; The node was removed.
    (:damage faults)    (conj " log_damaged " ended-by-damage)
    (:update faults)    (conj "ended by signal 15$"))) ; SIGTERM, if the node has only just started.

(defn fault-pattern
  "Returns a pattern for the log lines that fail a test: errors, failed assertions, and every signal except
  SIGKILL (9), with which the nemesis ends nodes. Lines that the injected `faults` explain do not match."
  [faults]
  (let [allowed (allowed faults)]
    (str (when (seq allowed)
           (str "^(?!.*(" (str/join "|" allowed) ")).*"))
         "( error |Assertion |ended by signal (?!9$))")))

(def lost-log-bytes
  "The preloaded library lost_writes.so simulates a power failure: a killed node loses its unsynced writes. At the
  next start, the library reports how many bytes the node was about to write to its Raft log. This pattern matches
  that number, which proves that the fault took effect. Lost bytes of other files prove nothing: RocksDB never syncs
  its info log, so any kill can lose some."
  #"lost_writes: (\d+) bytes were about to be written to the log")

(defn restarts-from-store
  "Returns how often a killed node has started again with events in its store. Other starts execute the whole log
  again, so they do not show whether the node reads its store correctly."
  [log]
  (->> (re-seq #"(ended by signal 9)\b| store_opened .* seq=(\d+)" log)
       (partition 2 1)
       (filter (fn [[[_ killed] [_ _ seq]]] (and killed seq (pos? (parse-long seq)))))
       count))
