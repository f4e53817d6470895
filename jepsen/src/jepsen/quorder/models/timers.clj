(ns jepsen.quorder.models.timers
  "Checks that a timer fires once, never early, and not after its order has changed its state.

  An order is armed while a timer runs for it. The check follows the history of each order: a timer may only
  fire for an armed order, and at the end, when all timers have had time to fire, no order may be armed. No event
  may have a time from the future, because a cluster that has followed a wrong clock fires its timers early. After
  a right jump, no new event may have the old time, because its timer would fire as soon as the jump is accepted.")

(def after-us
  "The timeout of each state, as in resources/machines/jepsen-timer.yaml."
  {"SHORT" 500000, "LONG" 3000000})

(def skew-us
  "How far the cluster's time may differ from the control node's clock."
  60000000)

(def notice-us
  "How long the leader may take to notice a jump. It asks for the members' clocks once a second."
  2000000)

(defn- replay
  "Checks the events of one order. Returns a map: :late lists how many ms after its deadline each timer fired,
  :wrong lists the faults, and :deadline belongs to the timer that is still running, or is nil."
  [events]
  (reduce (fn [{:keys [deadline] :as sum} {:keys [event to at actor] :as fired}]
            (case event
              ("arm_short" "arm_long" "again") (assoc sum :deadline (+ at (after-us to)))
              "disarm"                         (assoc sum :deadline nil)
              "fire" (let [fault (cond (not= "timer" actor) :not-by-timer
                                       (nil? deadline)      :not-armed
                                       (< at deadline)      :early)]
                       (cond-> (assoc sum :deadline nil)
                         fault       (update :wrong conj {:fault fault, :deadline deadline, :event fired})
                         (not fault) (update :late conj (quot (- at deadline) 1000))))
              sum))
          {:deadline nil, :late [], :wrong []}
          events))

(defn- from-the-past
  "Returns a fault for each event that has the old time, although its request began after a majority's clocks were
  corrected. The timers of earlier events fire early by design."
  [history events]
  (when-let [corrected-at (some #(when (:majority? %) (:done-at %)) history)]
    (let [began (into {} (map (juxt (comp :note :value) :began-at)) (filter :began-at history))]
      (for [event events
            :let  [began-at (began (:request_id event))]
            :when (and began-at (< (+ corrected-at notice-us) began-at) (< (+ (:at event) skew-us) began-at))]
        {:fault :from-the-past, :began-at began-at, :event event}))))

(defn judge [history]
  (let [done      (filter #(= :ok (:type %)) history)
        histories (->> done
                       (filter #(= :history (:f %)))
                       (map (comp (juxt :order :events) :value))
                       (into {}))
        replays   (update-vals histories replay)
        effect    (juxt :id :seq :version :event)
        events    (apply concat (vals histories))
        effects   (set (map effect events))
        late      (sort (mapcat :late (vals replays)))
        wrong     (concat (mapcat :wrong (vals replays))
                          (for [[order {:keys [deadline]}] replays :when deadline]
                            {:fault :never-fired, :order order, :deadline deadline})
                          (for [{:keys [events read-at]} (map :value done) :when read-at
                                event events :when (< (+ read-at skew-us) (:at event))]
                            {:fault :from-the-future, :event event})
                          (from-the-past history events)
                          (for [receipt (keep (comp :got :value) done)
                                :when (not (effects (effect receipt)))]
                            {:fault :receipt-is-no-event, :receipt receipt}))]
    {:valid?      (cond (seq wrong) false, (empty? late) :unknown, :else true)
     :fired       (count late)
     :late-ms     (when (seq late)
                    {:median (nth late (quot (count late) 2)), :most (last late)})
     :wrong-count (count wrong)
     :wrong       (take 5 wrong)}))
