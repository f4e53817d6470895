(ns jepsen.quorder.nemesis
  "Injects the faults, and checks that they really happened. Uses only some of Jepsen's nemesis packages, because
  the others change the clock that all local nodes share, need netem, or download programs."
  (:require [clojure.java.io :as io]
            [clojure.string :as str]
            [jepsen [checker :as checker]
                    [control :as c]
                    [generator :as gen]
                    [history :as h]
                    [nemesis :as n]
                    [store :as store]]
            [jepsen.nemesis.combined :as nc]
            [jepsen.quorder [backups :as backups]
                            [damage :as damage]
                            [delay :as delay]
                            [db :as db]
                            [jumps :as jumps]
                            [members :as members]
                            [update :as update]
                            [wait :as wait]]
            [jepsen.quorder.models [final :as final]
                                   [node-log :as node-log]]))

(def faults
  "The values of --nemesis. The workload `restore` adds :restore."
  #{:kill :pause :partition :one-way :ring :delay :lost-writes :half-segments :damage :clock :jump :right-jump
    :disk-full :members :update})

;; Cuts in the network ----------------------------------------------------------------------------

(defn- one-way
  "Returns two one-way partitions (cuts) for each node. In the first, the node receives nothing from the others. In
  the second, the others receive nothing from it."
  [nodes]
  (mapcat (fn [node]
            (let [others (remove #{node} nodes)]
              [{node (set others)}
               (zipmap others (repeat #{node}))]))
          nodes))

(defn- dropped
  "Returns how many packets the current cuts have dropped, on all nodes."
  [test]
  (->> (c/with-test-nodes test
         (c/su (c/exec :iptables :-L :INPUT :-v :-x :-n :-w)))
       vals
       (mapcat str/split-lines)
       (keep #(second (re-find #"^\s*(\d+)\s+\d+\s+DROP" %)))
       (map parse-long)
       (reduce +)))

(defn- counting
  "Wraps a partitioner. Each operation that ends a cut then reports how many packets the cut has dropped."
  [partitioner]
  (reify n/Nemesis
    (setup! [_ test] (counting (n/setup! partitioner test)))
    (invoke! [_ test op]
      (let [packets (when (= :stop (:f op)) (dropped test))
            op'     (n/invoke! partitioner test op)]
        (cond-> op' packets (assoc :value {:packets-dropped packets}))))
    (teardown! [_ test] (n/teardown! partitioner test))))

(defn- cut-package [{:keys [db nemesis nodes] :as opts}]
  (let [targets (concat (when (:partition nemesis) [:one :majority :primaries])
                        (when (:ring nemesis) [:majorities-ring])
                        (when (:one-way nemesis) (one-way nodes)))]
    (assoc (nc/partition-package (assoc opts :faults #{:partition}, :partition {:targets targets}))
           :nemesis (nc/partition-nemesis db (counting (n/partitioner))))))

;; Processes, disks and clocks --------------------------------------------------------------------

(defn- process-package [{:keys [nemesis] :as opts}]
  (nc/db-package
    (assoc opts
           :faults (cond-> nemesis (some nemesis [:lost-writes :half-segments :update]) (conj :kill))
           :kill   {:targets (if (:lost-writes nemesis) ; Usually all: a surviving node would keep the writes.
                               [:one :all :all :all]
                               [:one :one :primaries :primaries :majority :all])}
           :pause  {:targets [:one :primaries :primaries :majority]})))

(defn- node-package
  "Returns a nemesis package for a fault that starts on some nodes with `(hurt test node)` and ends on all with
  `(heal test node)`."
  [{:keys [db interval]} [start stop] targets hurt heal]
  (let [stop-all {:type :info, :f stop, :value :all}]
    {:nemesis         (reify
                        n/Reflection
                        (fs [_] #{start stop})
                        n/Nemesis
                        (setup! [this _] this)
                        (invoke! [_ test {:keys [f value] :as op}]
                          (assoc op :value (c/on-nodes test (nc/db-nodes test db value)
                                                       (if (= start f) hurt heal))))
                        (teardown! [_ _]))
     :generator       (->> (gen/flip-flop (fn [_ _] {:type :info, :f start, :value (rand-nth targets)})
                                          (gen/repeat stop-all))
                           (gen/stagger interval))
     :final-generator stop-all
     :perf            #{{:name (name start), :start #{start}, :stop #{stop}, :color "#C0C0E0"}}}))

(defn- disk-package [{:keys [db] :as opts}]
  (node-package opts [:fill-disk :free-disk] [:one :primaries :primaries :majority]
                db/fill-disk! (partial db/free-disk! db)))

(defn- delay-package [opts]
  (node-package opts [:delay :no-delay] [:one :primaries :majority :all]
                (partial delay/delay-packets! 50) (partial delay/delay-packets! 0)))

(defn- clock-package [{:keys [db] :as opts}]
  (node-package opts [:wrong-clock :right-clock] [:one]
                #(db/set-clock! db (rand-nth [-4 -2 2 4]) %1 %2) (partial db/set-clock! db 0)))

(defn- damage-package [{:keys [interval] :as opts}]
  {:nemesis         (damage/nemesis opts)
   :generator       (->> (gen/flip-flop (gen/repeat {:type :info, :f :damage})
                                        (gen/repeat {:type :info, :f :repair}))
                         (gen/stagger interval))
   :final-generator {:type :info, :f :repair, :value :final}
   :perf            #{{:name "damage", :fs #{:damage :repair}, :color "#E0C0A0"}}})

;; The cluster itself -----------------------------------------------------------------------------

(defn- members-package [{:keys [interval] :as opts}]
  {:nemesis         (members/nemesis opts)
   :generator       (->> (fn [] {:type :info, :f (rand-nth [:leave :join :replace])})
                         (gen/stagger interval))
   :final-generator (repeat 3 {:type :info, :f :join, :value :all}) ; Adds all nodes again.
   :perf            #{{:name "members", :fs #{:leave :join :replace}, :color "#A0E0A0"}}})

(defn- restore-package [{:keys [interval] :as opts}]
  {:nemesis   (backups/nemesis opts)
   :generator (->> (gen/flip-flop (gen/repeat {:type :info, :f :back-up})
                                  (gen/repeat {:type :info, :f :restore}))
                   (gen/stagger interval))
   :perf      #{{:name "restore", :fs #{:back-up :restore}, :color "#E0A0E0"}}})

(defn- update-package [{:keys [nodes time-limit] :as opts}]
  {:nemesis         (update/nemesis opts)
   :generator       (->> (repeat (count nodes) {:type :info, :f :update}) ; The other nodes, then the level.
                         (gen/delay (/ time-limit (+ 2 (count nodes)))))
   :final-generator {:type :info, :f :update, :value :all}
   :perf            #{{:name "update", :fs #{:update}, :color "#A0D0E0"}}})

(def ^:private first-update
  "Updates one node, lets clients write, and kills a node. Random faults begin afterwards, because they could keep
  old and new nodes from ever running together."
  [{:type :info, :f :update}
   (gen/sleep 4)
   {:type :info, :f :kill, :value :one}
   {:type :info, :f :start, :value :all}
   (gen/sleep 4)])

(defn- random-faults [{:keys [nemesis] :as opts}]
  (nc/compose-packages
    (cond-> [{:nemesis (wait/nemesis opts)}]
      (some nemesis [:kill :pause :lost-writes :half-segments :update]) (conj (process-package opts))
      (some nemesis [:partition :one-way :ring])       (conj (cut-package opts))
      (:disk-full nemesis)                       (conj (disk-package opts))
      (:delay nemesis)                           (conj (delay-package opts))
      (:clock nemesis)                           (conj (clock-package opts))
      (:jump nemesis)                            (conj (jumps/wrong-package opts))
      (:right-jump nemesis)                      (conj (jumps/right-package opts))
      (:damage nemesis)                          (conj (damage-package opts))
      (:restore nemesis)                         (conj (restore-package opts))
      (:members nemesis)                         (conj (members-package opts))
      (:update nemesis)                          (conj (update-package opts)))))

(defn package [{:keys [nemesis] :as opts}]
  (cond-> (random-faults opts)
    (:update nemesis) (update :generator (partial conj first-update))))

;; What happened ----------------------------------------------------------------------------------

(defn- logs
  "Returns the contents of the nodes' logs."
  [test]
  (->> (:nodes test)
       (map #(io/file (store/path test % "node.log")))
       (filter #(.exists ^java.io.File %))
       (map slurp)))

(defn- logged
  "Returns the matches of the pattern's first group in the nodes' logs."
  [test pattern]
  (map second (mapcat #(re-seq pattern %) (logs test))))

(defn- happened [test history]
  (let [results (->> history ; The results of the operations on nodes: [node result].
                     (h/filter #(and (= :nemesis (:process %)) (map? (:value %))))
                     (mapcat (comp seq :value)))
        times   (fn [result] (count (filter #(= result (val %)) results)))
        dropped (->> results (filter #(= :packets-dropped (key %))) (map val) (filter pos?))]
    {:kills           (+ (times :killed) (times :killed-with-half-segment))
     :half-segments   (times :killed-with-half-segment)
     :store-restarts  (reduce + (map node-log/restarts-from-store (logs test)))
     :pauses          (times :paused)
     :cuts            (count dropped)
     :packets-dropped (reduce + dropped)
     :joins           (times :joined)
     :leaves          (times :left)
     :replaced        (times :replaced)
     :restores        (times :restored)
     :updates         (times :updated)
     :upgrades        (times :upgraded)
     :wrong-clocks    (count (filter #(< 1000 (abs %)) (keep (comp :clock-ahead-ms val) results)))
     :delays          (count (filter #(< delay/least-ms %) (keep (comp :answers-after-ms val) results)))
     :damages         (count (keep (comp :damaged val) results))
     :disks-low       (count (logged test #"( disk_low )"))
     :ends-by-disk    (count (logged test (re-pattern (str "(" node-log/ended-by-disk ")"))))
     :log-bytes-lost  (reduce + (map parse-long (logged test node-log/lost-log-bytes)))
     :doubts          (count (logged test #"( time_doubted )"))
     :accepted-times  (times :accepted)
     :graces          (count (logged test #"( timeouts_delayed )"))
     :leaders         (count (logged test #"( leading )"))}))

(def evidence
  "Maps each fault to the counters of `happened` that prove that the fault took effect."
  {:kill [:kills :store-restarts], :pause [:pauses], :partition [:cuts], :one-way [:cuts], :ring [:cuts]
   :delay [:delays], :lost-writes [:log-bytes-lost :store-restarts], :damage [:damages]
   :clock [:wrong-clocks], :jump [:wrong-clocks :doubts], :right-jump [:doubts :accepted-times]
   :disk-full [:disks-low], :members [:joins]
   :restore [:restores], :update [:upgrades], :half-segments [:half-segments], :grace [:graces]})

(defn checker
  "Counts the faults that really happened. The result is unknown if a requested fault did not happen or if
  the logs of the nodes are missing, because such a run proves nothing. An update without mixed versions is invalid."
  [nemesis]
  (reify checker/Checker
    (check [_ test history _]
      (let [counts (happened test history)
            missed (filter #(some (comp zero? counts) (evidence %))
                           (cond-> nemesis (pos? (:grace test)) (conj :grace)))
            mixed  (when (:update nemesis) (final/judge-update (:nodes test) history))]
        (assoc (merge counts mixed)
               :missed (vec missed)
               :valid? (and (:valid? mixed true)
                            (if (and (empty? missed) (pos? (:leaders counts))) true :unknown)))))))

(defn log-checker
  "Checks that no node reports an error or is terminated by a signal, unless a fault explains it."
  [nemesis]
  (checker/log-file-pattern (node-log/fault-pattern nemesis) "node.log"))
