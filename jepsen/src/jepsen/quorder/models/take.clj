(ns jepsen.quorder.models.take
  "Checks a work queue: no two workers may get the same order, and every order must be finished.

  The log, the list of all events, shows which worker took which order, and the answers to the workers must agree
  with it."
  (:require [jepsen.quorder.models.log :as log]))

(defn- wrong-takes
  "Returns the answers to order.take that differ from the log. A request that got no answer may have taken any
  number of orders up to its limit."
  [history log]
  (let [taken (group-by :note (filter #(= "take" (:event %)) log))]
    (for [{:keys [type f value]} history
          :when (and (= :take f) (not= :invoke type))
          :let  [found (map #(select-keys % [:id :version]) (taken (:note value)))]
          :when (case type
                  :ok   (not= (:got value) found)
                  :fail (seq found)
                  :info (< (:limit value) (count found)))]
      {:fault :take-and-log-differ, :type type, :take value, :events found})))

(defn- lost-ends
  "Returns acknowledged finishes that are not in the log."
  [history log]
  (let [effects (set (map log/effect log))]
    (for [{:keys [type value]} history
          :when   (= :ok type)
          receipt (:finished value)
          :when   (not (effects receipt))]
      {:fault :not-finished, :receipt receipt})))

(defn- left-over [log]
  (for [events (vals (group-by :id log))
        :when  (not= "DONE" (:to (last events)))]
    {:fault :left-over, :at (last events)}))

(defn judge [history]
  (let [log   (:events (log/of history))
        wrong (when log
                (concat (log/faults log)
                        (log/wrong-writes history log)
                        (wrong-takes history log)
                        (lost-ends history log)
                        (left-over log)))
        times (frequencies (map :event log))]
    {:valid?      (cond (seq wrong)                false
                        (pos? (times "finish" 0)) true
                        :else                      :unknown)
     :events      times
     :wrong-count (count wrong)
     :wrong       (take 5 wrong)}))
