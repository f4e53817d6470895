(ns jepsen.quorder.models.log
  "Checks the log, which here means all events of the cluster in the order of their seqs, and compares it with the
  answers to writes. Each write has a unique :note, which identifies its event.")

(defn of
  "Returns the whole log that was read after all faults, as a map with :epoch and :events. Returns nil if no such
  read succeeded."
  [history]
  (some #(when (= [:ok :log] [(:type %) (:f %)]) (:value %)) history))

(defn- gaps
  "Returns adjacent events in the log whose seqs are not consecutive."
  [log]
  (for [[a b] (partition 2 1 (cons {:seq 0} log))
        :when (not= (:seq b) (inc (:seq a)))]
    {:fault :gap-or-repeat, :at [a b]}))

(defn- broken-chains
  "Returns adjacent events of an order where the second does not continue from the version and state of the first."
  [log]
  (for [events (vals (group-by :id log))
        [a b]  (partition 2 1 events)
        :when  (not (and (= (:version b) (inc (:version a))) (= (:from b) (:to a))))]
    {:fault :broken-chain, :at [a b]}))

(defn faults
  "Returns the inconsistencies within a log."
  [log]
  (concat (gaps log) (broken-chains log)))

(defn effect
  "Returns the fields that an event and its receipt share."
  [x]
  (select-keys x [:seq :id :version :to]))

(defn wrong-writes
  "Returns acknowledged writes whose events differ from the answer, failed writes that have events, and
  writes with an unknown outcome that have several events."
  [history log]
  (let [events (group-by :note log)]
    (for [{:keys [type f value]} history
          :when (#{:write :mark} f)
          :let  [found (map effect (events (:note value)))]
          :when (case type
                  :ok   (not= (if (:refused (:got value)) [] [(:got value)]) found)
                  :fail (seq found)
                  :info (next found)
                  false)]
      {:fault :write-and-log-differ, :type type, :write value, :events found})))

(defn completions
  "Returns the completed operations, each with the history index of its invocation as :call."
  [history]
  (:done (reduce (fn [sum {:keys [type process index] :as op}]
                   (if (= :invoke type)
                     (assoc-in sum [:calls process] index)
                     (update sum :done conj (assoc op :call (get-in sum [:calls process])))))
                 {:calls {}, :done []}
                 history)))

(defn moments
  "Returns the range of seqs at which an operation may have been linearized. That point is after all writes that
  completed before the operation was invoked, and before all writes that were invoked after it completed."
  [writes {:keys [call index]} last-seq]
  (let [seqs (fn [when?] (keep #(when (when? %) (:seq (:got (:value %)))) writes))]
    [(reduce max 0 (seqs #(< (:index %) call)))
     (reduce min last-seq (map dec (seqs #(< index (:call %)))))]))
