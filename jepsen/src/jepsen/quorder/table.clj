(ns jepsen.quorder.table
  "Prints a Markdown table of the results that earlier test runs have stored."
  (:require [clojure.edn :as edn]
            [clojure.java.io :as io]
            [clojure.string :as str]
            [jepsen.checker :as checker]))

(defn run-of
  "Returns a checker that adds the options of the run to its results."
  [{:keys [workload nemesis grace time-limit]}]
  (reify checker/Checker
    (check [_ _ _ _]
      {:valid? true, :workload workload, :nemesis nemesis, :grace grace, :seconds time-limit})))

(defn- results [directory]
  (edn/read-string {:default (fn [_ value] value)} (slurp (io/file directory "results.edn"))))

(defn- condition
  "Returns the verdict, the faults and the duration of a run. Runs that have these in common share a row."
  [{:keys [valid? run]}]
  (let [faults (disj (set (:nemesis run)) :restore)] ; The workload `restore` always adds this fault.
    [(case valid? true "valid", false "invalid", "unknown")
     (str (if (seq faults) (str/join ", " (sort (map name faults))) "none")
          (when (pos? (:grace run)) "; with a grace"))
     (:seconds run)]))

(defn- describe
  "Returns the sums of the counted faults, for example `2 kills, 1,068 packets dropped`."
  [runs]
  (str/join ", " (for [[fault n] (sort (apply merge-with + (map #(dissoc (:faults %) :valid? :missed) runs)))
                       :when (pos? n)]
                   (format "%,d %s" n (cond-> (str/replace (name fault) "-" " ")
                                        (= 1 n) (str/replace #"s$" ""))))))

(defn- row [[verdict faults seconds] runs]
  (let [several? (next runs)]
    [(if several? (str (count runs) " workloads") (name (:workload (:run (first runs)))))
     faults
     (format "%,d" (reduce + (map (comp :count :stats) runs)))
     (describe runs)
     verdict
     (if several? (str (count runs) " × " seconds) seconds)]))

(defn print-rows [directories]
  (let [runs (map results directories)
        rows (group-by condition runs)]
    (doseq [cells (concat [["workload" "nemesis" "operations" "faults" "verdict" "seconds"]
                           (repeat 6 "---")]
                          (for [shared (distinct (map condition runs))]
                            (row shared (rows shared))))]
      (println (str "| " (str/join " | " cells) " |")))))
