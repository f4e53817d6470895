(ns jepsen.quorder.cli
  "Runs one workload with one set of faults. See README.md."
  (:gen-class)
  (:require [clojure.string :as str]
            [clojure.tools.logging :refer [warn]]
            [jepsen [checker :as checker]
                    [cli :as cli]
                    [core :as jepsen]
                    [generator :as gen]
                    [tests :as tests]]
            [jepsen.quorder [append :as append]
                            [bank :as bank]
                            [db :as db]
                            [feed :as feed]
                            [local :as local]
                            [nemesis :as nemesis]
                            [once :as once]
                            [order-cas :as order-cas]
                            [restore :as restore]
                            [search :as search]
                            [seats :as seats]
                            [table :as table]
                            [take :as take]
                            [timers :as timers]]))

;; Mistakes to avoid in a new workload:
;; - Knossos, Jepsen's linearizability checker, accepts a read of nil in any state, as "value unknown". Use a
;;   value such as :absent for missing data.
;; - :fail means "had no effect", and no checker looks at such operations. If the state machine rejects a
;;   request, return :ok with the rejection as its value.
;; - A node flushes its store only after a megabyte of writes. Until then, it restarts with an empty store and
;;   executes the whole log again, which hides mistakes in reading stored data. Add rpc/padding to writes.
;; - No fixed time is enough for timeouts to fire after an outage. Use wait/until-settled.
;; - Writes with an unknown outcome make Knossos's search grow fast: 260 operations on one order, eight of them
;;   unknown, took minutes. Use more --orders, `expect_version`, or repeat writes with their request id until
;;   the outcome is known (rpc/insist!).
;; - If a model has more than 1,024 possible states, Knossos passes it operations that Clojure cannot
;;   destructure. Read their fields with (:value op) instead.
(def workloads
  {:append    append/workload
   :bank      bank/workload
   :feed      feed/workload
   :once      once/workload
   :order-cas order-cas/workload
   :restore   restore/workload
   :search    search/workload
   :seats     seats/workload
   :take      take/workload
   :timers    timers/workload})

(defn quorder-test
  "Returns a test map for the options of the command line."
  [{:keys [workload nemesis rate time-limit] :as opts}]
  (let [work    ((workloads workload) opts)
        nemesis (into nemesis (:faults work)) ; Some workloads add a fault.
        opts    (assoc opts :nemesis nemesis)
        db      (db/db opts)
        package (nemesis/package (assoc opts :db db))]
    (merge tests/noop-test
           opts
           (when local/directory
             {:remote local/remote})
           {:name      (str "quorder-" (name workload) "-"
                            (if (seq nemesis) (str/join "+" (sort (map name nemesis))) "none"))
            :db        db
            :client    (:client work)
            :nemesis   (:nemesis package)
            :generator (gen/phases
                         (->> (:generator work)
                              (gen/stagger (/ rate))
                              (gen/nemesis [(gen/sleep 3) (:generator package)])
                              (gen/time-limit time-limit))
                         (gen/log "Healing")
                         (gen/nemesis (:final-generator package))
                         (gen/nemesis {:type :info, :f :await-recovery})
                         (gen/log "Final reads")
                         (gen/clients (:final-generator work)))
            :checker   (checker/compose
                         {:run        (table/run-of opts)
                          :workload   (:checker work)
                          :faults     (nemesis/checker nemesis)
                          :stats      (checker/stats)
                          :exceptions (checker/unhandled-exceptions)
                          :log        (nemesis/log-checker nemesis)})})))

(defn- one-of [choices]
  [(partial contains? (set choices)) (str "must be one of " (str/join ", " (sort (map name choices))))])

(def build
  "The build directory with the programs to test."
  (or (System/getenv "QUORDER_BUILD") "../build/release"))

(def fault-names (str/join "," (sort (map name nemesis/faults))))

(def options
  [["-w" "--workload NAME" "The workload of the clients"
    :default :order-cas, :parse-fn keyword, :validate (one-of (keys workloads))]
   [nil "--nemesis FAULTS" (str "Faults, comma-separated: none, or some of " fault-names)
    :default  #{}
    :parse-fn #(disj (set (map keyword (str/split % #","))) :none)
    :validate [(partial every? nemesis/faults) (str "must be none, or some of " fault-names)]]
   [nil "--program FILE" "quorderd on this host" :default (str build "/src/server/quorderd")]
   [nil "--old FILE" "quorderd of an earlier release, for update"]
   [nil "--ctl FILE" "quorderctl on this host" :default (str build "/tools/ctl/quorderctl")]
   [nil "--libraries DIRECTORY" "Where lost_writes.so and wrong_clock.so are, for the faults that need them"
    :default (str build "/tests/support")]
   [nil "--flags WORDS" "More arguments for quorderd" :default ""]
   [nil "--concurrency NUMBER" "Number of clients; with an n, for each node"
    :default "4n", :validate [(partial re-find #"^\d+n?$") "must be an integer, optionally followed by n"]]
   [nil "--rate HZ" "Operations per second, of all clients together"
    :default 60, :parse-fn parse-double, :validate [pos? "must be positive"]]
   [nil "--interval SECONDS" "Average time between two faults"
    :default 3, :parse-fn parse-double, :validate [pos? "must be positive"]]
   [nil "--recovery SECONDS" "Maximum wait for the nodes to serve reads after the last fault"
    :default 60, :parse-fn parse-long]
   [nil "--grace MS" "The nodes' timeout_grace_ms. A grace hides most races between timeouts and faults"
    :default 0, :parse-fn parse-long, :validate [#(<= 0 % 30000) "must be 0 to 30000"]]
   [nil "--orders N" "Number of orders" :default 20, :parse-fn parse-long]
   [nil "--padding BYTES" "Additional data in writes, so that nodes flush their stores and truncate their logs"
    :default 4000, :parse-fn parse-long]])

(defn- with-verdict
  "Jepsen's `analyze` prints no verdict and always exits with 0. This wrapper makes it print the verdict and exit
  like `test`."
  [run]
  (fn [parsed]
    (let [{:keys [results]} (jepsen/log-results (run parsed))]
      (System/exit (case (:valid? results) true 0, false 1, 2)))))

(defn- verdict
  "Runs the test once. Returns :broken if there is no verdict, for instance because a node crashed before the
  clients began."
  [options]
  (try
    (case (:valid? (:results (jepsen/run! (quorder-test options))))
      true :valid, false :invalid, :unknown)
    (catch Exception e
      (warn e "The run broke")
      :broken)))

(defn- repeatedly-run
  "Runs the test until there are --test-count verdicts, and prints how often each verdict occurred. Unlike Jepsen's
  `test`, it continues after an invalid run. Gives up after --test-count runs without a verdict."
  [{:keys [options]}]
  (let [wanted   (:test-count options)
        verdicts (loop [counts {}]
                   (if (or (= wanted (:broken counts))
                           (= wanted (reduce + (vals (dissoc counts :broken)))))
                     counts
                     (recur (update counts (verdict options) (fnil inc 0)))))]
    (println (str "verdicts: " (str/join ", " (for [verdict [:valid :invalid :unknown :broken]]
                                                (str (name verdict) " " (verdicts verdict 0))))))))

(defn -main [& args]
  (cli/run! (merge (let [{:strs [test] :as commands} (cli/single-test-cmd {:test-fn  quorder-test
                                                                           :opt-spec options
                                                                           :usage    (cli/test-usage)})]
                     (-> commands
                         (assoc "repeat" (assoc test :run repeatedly-run))
                         (update-in ["analyze" :run] with-verdict)))
                   (cli/serve-cmd)
                   {"table" {:usage "Usage: lein run table DIRECTORY ...: prints a table of these runs"
                             :run   (comp table/print-rows :arguments)}})
            args))
