(ns jepsen.quorder.models.once
  "Checks idempotency: all requests with the same request id have one effect, and get the same receipt.

  The answers to all copies of a request must agree with the events that have its request id. At the end of a run,
  the test reads these events from the histories of the orders.")

(defn- effect
  "Returns the fields that a receipt and its event share."
  [x]
  (select-keys x [:id :seq :version :event :from :to :at]))

(defn- faults-of
  "Returns the anomalies of one request, given the answers to its copies and the events with its id."
  [outcomes events]
  (let [answered (filter :receipts outcomes)
        effects  (distinct (map #(set (map effect (:receipts %))) answered))
        notes    (distinct (map :note answered))
        fault    (fn [name wrong?] (when wrong? name))]
    (remove nil?
            [(fault :receipts-differ (or (next effects) (next notes)))
             (fault :done-twice      (next (remove (comp :replayed first :receipts) answered)))
             (fault :two-events      (not= (count events) (count (distinct (map :id events)))))
             (fault :other-events    (and (seq answered)
                                          (or (not= (first effects) (set (map effect events)))
                                              (not= notes (distinct (map #(:note (:attributes %))
                                                                         events))))))
             (fault :no-effect-but-events (and (seq events) (every? (comp false? :applied) outcomes)))
             (fault :reused-but-no-events (and (empty? events)
                                               (some #(= :request_id_reused (:error %)) outcomes)))])))

(defn judge [history]
  (let [done      (remove #(= :invoke (:type %)) history)
        histories (->> done
                       (filter #(and (= :history (:f %)) (= :ok (:type %))))
                       (map (comp (juxt :order :events) :value))
                       distinct)
        events    (group-by :request_id (mapcat second (into {} histories)))
        outcomes  (for [{:keys [f value index]} done
                        :when (#{:write :settle} f)
                        got (:got value)]
                    (merge got (select-keys value [:request :note]) {:index index}))
        wrong     (for [[request outcomes] (group-by :request outcomes)
                        :let [faults (faults-of outcomes (events request))]
                        :when (seq faults)]
                    {:request request, :faults faults, :events (events request), :outcomes outcomes})
        changing  (for [[order n] (frequencies (map first histories)) :when (< 1 n)] order)]
    {:valid?             (cond (or (seq wrong) (seq changing)) false
                               (empty? outcomes)               :unknown
                               :else                           true)
     :requests           (count (distinct (map :request outcomes)))
     :copies             (count outcomes)
     :replays            (count (filter (comp :replayed first :receipts) outcomes))
     :reused             (count (filter #(= :request_id_reused (:error %)) outcomes))
     :changing-histories changing
     :wrong-count        (count wrong)
     :wrong              (take 5 wrong)}))
