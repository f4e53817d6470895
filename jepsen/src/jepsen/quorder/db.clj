(ns jepsen.quorder.db
  "Creates, starts, kills and pauses a node of Quorder, fills its disk and sets its clock. Processes are killed by
  pid, never by name.

  With the fault lost-writes, a killed node loses its unsynced writes, as in a power cut. A preloaded library from
  ../tests/support simulates this. Before the kill, the library holds back the writes to the Raft log for a moment.
  So if a node acknowledges a write before it has synced it, this write is certain to be lost. Another preloaded
  library sets wrong clocks."
  (:require [clojure.java.io :as io]
            [clojure.string :as str]
            [jepsen [control :as c]
                    [db :as db]
                    [util :as util]]
            [jepsen.control.util :as cu]
            [jepsen.os.debian :as debian]
            [jepsen.quorder [local :as local]
                            [rpc :as rpc]]
            [jepsen.quorder.models [clocks :as clocks]
                                   [node-log :as node-log]])
  (:import (clojure.lang ExceptionInfo)))

(def packages
  "Packages for a node that is reached by SSH: the libraries of quorderd, and tools for faults."
  [:libraft2 :libaio1 :libuv1 :librocksdb7.8 :libisal2 :libssl3 :libxxhash0 :libyaml-0-2 :iptables])

(def machines ["jepsen" "jepsen-account" "jepsen-bank" "jepsen-queue" "jepsen-search" "jepsen-seats" "jepsen-timer"])

(defn- directory [node] (str "/var/tmp/quorder-jepsen/" node))
(defn- binary    [node] (str (directory node) "/quorderd"))
(defn- data      [node] (str (directory node) "/data"))
(defn- log       [node] (str (directory node) "/node.log"))
(defn- pidfile   [node] (str (directory node) "/pid"))
(defn- runner    [node] (str (directory node) "/run-node"))
(defn- runner-pidfile [node] (str (directory node) "/run-node.pid"))

;; `damager` is the path of the script `damage`. The directory `copy` has older versions of the node's files, from
;; which the script takes old blocks to simulate a lost write.
(defn- damager   [node] (str (directory node) "/damage"))
(defn- copy      [node] (str (directory node) "/copy"))
(defn- library   [node name] (str (directory node) "/" name ".so"))
(defn- filler    [node] (str (data node) "/filler"))
(defn- held      [node] (str (data node) ".held"))
(defn- clock     [node] (str (directory node) "/clock"))

(defn address [node] (str node ":" rpc/port))

(defn- first-member
  "Returns the arguments of `quorderd init` and `quorderd restore`: the id of this node, and all members."
  [nodes node]
  [:--data (data node) :--cluster "jepsen" :--id (inc (.indexOf ^java.util.List nodes node))
   (map-indexed (fn [i member] [:--member (str (inc i) "=" (address member))]) nodes)])

(defn- signal!
  "Sends a signal to the process whose id is in this file. Returns false if the process is not running."
  [pidfile signal]
  (c/su
    (= "sent" (c/exec :bash :-c (str "kill -" signal " $(cat " pidfile ") 2>/dev/null"
                                     " && echo sent || echo absent")))))

(defn- await-end!
  "Waits until the wrapper script run-node has exited, which it does after the node. Until then the node cannot be
  started again."
  [node]
  (while (signal! (runner-pidfile node) 0)
    (Thread/sleep 20)))

(defn self
  "Returns the node's own entry in the member list of cluster.status: :id, :role, :state and so on. Returns nil if
  the node does not answer."
  [host]
  (let [node (rpc/node host)]
    (try
      (let [{:keys [node_id members]} (rpc/ask! node "cluster.status" {} 500)]
        (some #(when (= node_id (:id %)) %) members))
      (catch ExceptionInfo _ nil)
      (finally (rpc/close! node)))))

(defn- leader? [host]
  (= "leader" (:state (self host))))

(defn- put-machines!
  "Defines the machines as soon as the cluster has a leader."
  [host]
  (let [node (rpc/node host)]
    (doseq [machine machines]
      (util/await-fn #(rpc/ask! node "machine.put"
                                {:source (slurp (io/resource (str "machines/" machine ".yaml")))})
                     {:retry-interval 200, :log-interval 10000, :timeout 60000}))
    (rpc/close! node)))

;; With the fault disk-full, each node has a separate disk of this size, which is small enough to be filled.
(def disk "160m")
(def disk-flags [:--cache-bytes 16777216])

(defn- size-flags
  "Selects the smallest logs and memtables, so that nodes truncate their logs and write SST files during a run. The
  fault half-segments needs a large log, because a small one recycles its segments instead of creating new ones."
  [faults]
  [:--log-bytes (if (:half-segments faults) 268435456 1048576) :--memtable-bytes 1048576])

(defn- move-to-small-disk! [node]
  (let [made (str (directory node) "/made")]
    (c/exec :mv (data node) made)
    (c/exec :mkdir (data node))
    (c/exec :mount :-t :tmpfs :-o (str "size=" disk) :tmpfs (data node))
    (c/exec :cp :-a (str made "/.") (data node))
    (c/exec :rm :-r made)))

(defn- preloaded
  "Returns the names of the libraries that these faults need."
  [faults]
  (cond-> []
    (:lost-writes faults)                    (conj "lost_writes")
    (some faults [:clock :jump :right-jump]) (conj "wrong_clock")))

(defn- environment
  "Returns the environment of the node's process, as arguments for env(1)."
  [node faults]
  [(str "LD_PRELOAD=" (str/join ":" (map (partial library node) (preloaded faults))))
   (str "QO_CLOCK_FILE=" (clock node))])

(defn- write-clock!
  "Sets the node's clock `ahead-s` seconds ahead, while it runs. The file keeps its size, because the node has
  memory-mapped it."
  [node ahead-s]
  (c/exec :bash :-c (format "echo -n %s | dd of=%s conv=notrunc status=none" (clocks/text ahead-s) (clock node))))

(def held-ms
  "How long the writes to the Raft log are held back before a kill. Nodes that are killed together do not end
  at exactly the same time, so the delay is much longer than the time between their kills."
  1000)

(defn- hold-writes!
  "Holds back the writes to the Raft log, so that the following kill loses them."
  [node]
  (when (signal! (pidfile node) 0)
    (c/su (c/exec :touch (held node)))
    (Thread/sleep (long held-ms))))

(defn- half-segment?
  "Returns whether the node's Raft log has a half-prepared segment, which is shorter than the others."
  [node]
  (let [sizes (c/su (c/exec :bash :-c (str "stat -c %s " (data node) "/log/segment-* 2>/dev/null || true")))]
    (< 1 (count (set (str/split-lines sizes))))))

(def half-segment-wait-ms
  "The longest time that a kill waits for a new segment. Without a majority, the log does not grow."
  10000)

(defn- await-half-segment! [node]
  (let [deadline (+ (System/currentTimeMillis) half-segment-wait-ms)]
    (while (and (< (System/currentTimeMillis) deadline) (signal! (pidfile node) 0) (not (half-segment? node)))
      (Thread/sleep 20))))

;; `faults` is the value of --nemesis. `clocks` maps a node to the seconds that its clock is ahead. `joins` maps
;; each node that was wiped by `join!` to the nodes that it contacts in order to join the cluster again.
(defrecord Quorder [program old libraries flags faults clocks joins]
  db/DB
  (setup! [this {:keys [nodes]} node]
    (when-not local/directory
      (debian/install packages))
    (c/su
      (c/exec :mkdir :-p (directory node))
      (c/upload (if (:update faults) old program) (binary node))
      (c/upload "run-node" (runner node))
      (c/upload "damage" (damager node))
      (c/exec :chmod :+x (binary node) (runner node) (damager node))
      (doseq [name (preloaded faults)]
        (c/upload (str libraries "/" name ".so") (library node name)))
      (write-clock! node (clocks/initial-s faults))
      ; The clients have no tokens. The earlier release does not know --insecure, and does not need it.
      (apply c/exec (binary node) :init (first-member nodes node) (when-not (:update faults) [:--insecure]))
      (when (:disk-full faults)
        (move-to-small-disk! node)))
    (db/start! this nil node))

  (teardown! [this _ node]
    (db/kill! this nil node)
    (c/su
      (when (:disk-full faults)
        (c/exec :bash :-c (str "umount " (data node) " 2>/dev/null || true")))
      (c/exec :rm :-rf (directory node))))

  db/Primary
  (setup-primary! [_ _ node] (put-machines! node))
  (primaries [_ {:keys [nodes]}] ; Waits a moment, because there is no leader directly after a fault.
    (loop [tries 10]
      (let [leaders (vec (filter leader? nodes))]
        (if (and (empty? leaders) (pos? tries))
          (do (Thread/sleep 200)
              (recur (dec tries)))
          leaders))))

  db/Kill
  (start! [_ _ node]
    (c/su
      (c/exec :rm :-f (held node))
      (cu/start-daemon! {:logfile (log node), :pidfile (runner-pidfile node), :chdir (directory node)}
                        "/bin/bash" (runner node) (pidfile node)
                        "/usr/bin/env" (environment node faults)
                        (binary node)
                        (when-let [others (get @joins node)] ; Ignored if the node is a member already.
                          [:join :--listen (address node) :--from (str/join "," (map address others))])
                        :--data (data node) (size-flags faults)
                        (when (:disk-full faults) disk-flags) flags)))
  (kill! [_ test node]
    (when (and test (:half-segments faults)) ; Only the nemesis passes a test.
      (await-half-segment! node))
    (when (:lost-writes faults)
      (hold-writes! node))
    (if (signal! (pidfile node) "KILL")
      (do (await-end! node)
          (if (half-segment? node) :killed-with-half-segment :killed))
      :not-running))

  db/Pause
  (pause!  [_ _ node] (if (signal! (pidfile node) "STOP") :paused :not-running))
  (resume! [_ _ node] (if (signal! (pidfile node) "CONT") :resumed :not-running))

  db/LogFiles
  (log-files [_ _ node] {(log node) "node.log"}))

;; Functions for the nemesis ----------------------------------------------------------------------

(defn update!
  "Updates the node from the earlier release to the one under test. Stops it with SIGTERM, as systemd would."
  [{:keys [program] :as db} _ node]
  (when (signal! (pidfile node) "TERM")
    (signal! (pidfile node) "CONT") ; A paused node would never end.
    (await-end! node))
  (c/su
    (c/upload program (binary node))
    (c/exec :chmod :+x (binary node)))
  (db/start! db nil node))

(defn fill-disk!
  "Fills the node's disk. In half of the calls, leaves 4 MiB free, which is little enough that the node stops
  accepting writes."
  [_ node]
  (c/su
    (c/exec :bash :-c (str "cat /dev/zero >" (filler node) " 2>/dev/null || true"))
    (when (< (rand) 0.5)
      (c/exec :truncate :-s "-4M" (filler node))))
  :filled)

(defn free-disk!
  "Frees the disk, and starts the node if it has ended, as systemd would."
  [db _ node]
  (c/su (c/exec :rm :-f (filler node)))
  (db/start! db nil node))

(defn running?
  "Checks the wrapper script, because the node's own pid is written only a moment after its start."
  [node]
  (signal! (runner-pidfile node) 0))

(defn complete?
  "Returns whether the node is running and counts towards a majority. A member that has lost its log does not count:
  it abstains from voting until it has received all entries that it may have acknowledged. The file `silent` exists
  during that time."
  [node]
  (let [{:keys [state]} (self node)]
    (and state
         (not= "needs_rebuild" state)
         (= "complete" (c/su (c/exec :bash :-c (str "[ -e " (data node) "/silent ] || echo complete")))))))

(defn has-log?
  "Returns whether the node has a Raft log. A new member has none while it fetches its first state."
  [node]
  (= "yes" (c/su (c/exec :bash :-c (str "[ ! -e " (data node) "/log/vote ] || echo yes")))))

(defn ended-by-damage?
  "Returns whether the node ended because its data is damaged."
  [node]
  (str/includes? (c/su (c/exec :tail :-n 3 (log node))) node-log/ended-by-damage))

(defn rebuild!
  "Makes the node fetch the state of another one at its next start."
  [node]
  (c/su (c/exec (binary node) :rebuild :--data (data node))))

(defn copy-files!
  "Saves a copy of the node's files, so that `damage-file!` can later roll a block back to its old content."
  [node]
  (c/su (c/exec (damager node) :--copy (data node) (copy node))))

(defn damage-file!
  "Damages a file of the node, which must be stopped. Flips a bit or, if `rolls-back?`, reverts a block to its content
  at `copy-files!`. Returns the file and the position of the damage, or an empty string if no file is suitable."
  [node rolls-back?]
  (c/su (c/exec (damager node) (data node) (when rolls-back? (copy node)))))

(defn paused? [node]
  (= "T" (c/su (c/exec :bash :-c (str "cut -d ' ' -f 3 /proc/$(cat " (pidfile node) ")/stat || true")))))

(defn- clock-ahead-ms
  "Returns how far the node's clock is ahead, according to the node. Returns 0 if another fault keeps the node from
  answering. Never waits for that fault to end, because only the calling thread, the nemesis, can end it."
  [host]
  (let [node (rpc/node host)]
    (try
      (if (paused? host)
        0
        (- (quot (:clock (rpc/ask! node "ping" {} 500)) 1000) (System/currentTimeMillis)))
      (catch ExceptionInfo _ 0)
      (finally (rpc/close! node)))))

(defn set-clock!
  "Makes the clock of the running node jump, so that it is `ahead-s` seconds ahead."
  [{:keys [clocks faults]} ahead-s _ node]
  (if (= ahead-s (get @clocks node (clocks/initial-s faults)))
    :unchanged
    (do (swap! clocks assoc node ahead-s)
        (c/su (write-clock! node ahead-s))
        {:clock-ahead-ms (clock-ahead-ms node)})))

(defn- wipe!
  "Kills the node and deletes its data."
  [db node]
  (db/kill! db nil node)
  (c/su
    (c/exec :rm :-rf (str (data node) ".unsynced")) ; The journal of lost_writes.so.
    (c/exec :find (data node) :-mindepth 1 :-delete)))

(defn join!
  "Starts the node as a new member."
  [{:keys [joins] :as db} {:keys [nodes]} node]
  (wipe! db node)
  (swap! joins assoc node (remove #{node} nodes))
  (db/start! db nil node))

(defn restore!
  "Restores the node from `backup`, the path of a file on Jepsen's control node. Does not start the node."
  [db backup {:keys [nodes]} node]
  (let [copy (str (directory node) "/backup.tar")]
    (wipe! db node)
    (c/su
      (c/upload backup copy)
      ; Releases up to 0.9.0 start open, and do not know the option.
      (c/exec (binary node) :restore (re-find #"--open" (c/exec (binary node) :--help))
              :--from copy (first-member nodes node)))))

(defn db
  "Returns the Jepsen database. `program` is the path of quorderd on the control node, and `old` is the path of an
  earlier release, for the fault `update`. `libraries` is the directory of the preloaded libraries. `flags` has more
  arguments for quorderd, and `nemesis` has the requested faults."
  [{:keys [program old libraries flags grace nemesis]}]
  (map->Quorder {:program program, :old old, :libraries libraries, :faults nemesis
                 :clocks  (atom {}), :joins (atom {})
                 :flags   (into [:--timeout-grace-ms grace] (re-seq #"\S+" flags))}))
