(ns jepsen.quorder.models.take
  "Checks a work queue: no two workers may get the same order, no take may be empty while an eligible order
  waits, and every eligible order must be finished.

  The log, the list of all events, shows which worker took which order, and the answers to the workers must agree
  with it."
  (:require [clojure.string :as str]
            [jepsen.quorder.models.log :as log]))

(def backlog-prefix "The ids of the orders that no worker wants begin with this." "backlog-")
(def backoff-ms "The delay after each failure, for takes with :backoff." 300)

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

(defn left-over
  "Returns the unfinished orders, except for the backlog and for orders that were never released."
  [log]
  (for [[id events] (group-by :id log)
        :let        [event (peek events)]
        :when       (not (or (= "DONE" (:to event)) (:held event) (str/starts-with? id backlog-prefix)))]
    {:fault :left-over, :at event}))

;; Eligibility ------------------------------------------------------------------------------------

(defn- requests-by-note [history]
  (into {} (for [{:keys [f value]} history, :when (#{:write :take} f)]
             [(:note value) value])))

(defn- waits
  "Returns the periods in which orders have waited: :from one event :until the next, which is nil at the log's end."
  [requests log]
  (for [events       (vals (group-by :id log))
        [from until] (partition-all 2 1 events)
        :when        (= "WAITING" (:to from))]
    {:lane (:lane (requests (:note (first events)))), :from from, :until until}))

(defn- eligible?
  "Returns whether the take may get the waiting order at the cluster time `at`."
  [{:keys [lane backoff]} {:keys [from] :as wait} at]
  (and (= lane (:lane wait))
       (not (:held from))
       (not (and backoff (= "give_back" (:event from)) (< at (+ (:at from) (* 1000 backoff-ms)))))))

(defn- ineligible-takes [requests waits]
  (for [{:keys [until] :as wait} waits
        :when (and (= "take" (:event until)) (not (eligible? (requests (:note until)) wait (:at until))))]
    {:fault :not-eligible, :order wait}))

(defn- floors
  "Maps the note of each request to the highest seq that was acknowledged before the request began."
  [history seqs]
  (first (reduce (fn [[floors floor] {:keys [type], {:keys [note released finished]} :value}]
                   (case type
                     :invoke [(assoc floors note floor) floor]
                     :ok     [floors (reduce max floor (concat (seqs note) (keep :seq (cons released finished))))]
                     [floors floor]))
                 [{} 0]
                 history)))

(defn- ceilings
  "Maps the note of each successful request to the lowest seq of the requests that began after its response."
  [history seqs]
  (first (reduce (fn [[ceilings ceiling] {:keys [type], {:keys [note]} :value}]
                   (case type
                     :invoke [ceilings (reduce min ceiling (seqs note))]
                     :ok     [(assoc ceilings note ceiling) ceiling]
                     [ceilings ceiling]))
                 [{} Long/MAX_VALUE]
                 (reverse history))))

(defn- empty-takes [history]
  (for [{:keys [type f value]} history
        :when (and (= [:ok :take] [type f]) (empty? (:got value)))]
    value))

(defn- wrong-empty-takes
  "Returns the empty takes during which an eligible order waited throughout. The events up to a
  take's floor happened before it, and the events from its ceiling on happened after it."
  [history log waits]
  (let [requests (filter (comp #{:write :take} :f) history)
        seqs     (update-vals (group-by :note log) #(map :seq %))
        floor    (floors requests seqs)
        ceiling  (ceilings requests seqs)
        times    (into {} (map (juxt :seq :at)) log)
        by-lane  (group-by :lane waits)]
    (for [{:keys [note lane] :as request} (empty-takes requests)
          missed (take 1 (filter #(and (<= (:seq (:from %)) (floor note))
                                       (<= (ceiling note) (:seq (:until %) Long/MAX_VALUE))
                                       (eligible? request % (times (floor note) 0)))
                                 (by-lane lane)))]
      {:fault :empty-take, :take request, :order missed})))

(defn judge [history]
  (let [log   (:events (log/of history))
        asked (requests-by-note history)
        waits (waits asked log)
        wrong (when log
                (concat (log/faults log)
                        (log/wrong-writes history log)
                        (wrong-takes history log)
                        (ineligible-takes asked waits)
                        (wrong-empty-takes history log waits)
                        (lost-ends history log)
                        (left-over log)))
        times (frequencies (map :event log))]
    {:valid?      (cond (seq wrong)                false
                        (pos? (times "finish" 0)) true
                        :else                      :unknown)
     :events      times
     :empty-takes (count (empty-takes history))
     :faults      (frequencies (map :fault wrong))
     :wrong-count (count wrong)
     :wrong       (take 5 wrong)}))
