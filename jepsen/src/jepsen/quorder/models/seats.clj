(ns jepsen.quorder.models.seats
  "Checks that orders never hold more seats than exist, and that they have released all seats at the end.

  Seats are resources. The log, the list of all events, shows which orders hold seats after each event. A lookup
  of the free seats also returns the seq of the last event that it has seen, and must agree with the log at that
  event. If a request for seats is rejected, too few seats must have been free at some time during the request."
  (:require [jepsen.quorder.models.log :as log]))

(defn- after
  "Returns the holders after an event, as a map from orders to seats."
  [holders {:keys [id event seats]}]
  (case event
    "hold"    (assoc holders id seats)
    "release" (dissoc holders id)
    holders))

(defn- left
  "Returns the number of free seats of each kind."
  [capacity holders]
  (apply merge-with - capacity (vals holders)))

(defn- wrong-events
  "Returns events that exceed the capacity, or report a wrong number of freed seats."
  [capacity log states]
  (for [[event [before after]] (map vector log (partition 2 1 (map (partial left capacity) states)))
        :let [freed (into {} (remove (comp zero? val)) (merge-with - after before))]
        :when (or (some neg? (vals after))
                  (not= freed (:seat (:resources event) {})))]
    {:fault :wrong-event, :event event, :left after}))

(defn- right-refusal?
  "Returns whether the order asked for more seats than were available to it: the free seats plus those that it
  already held."
  [capacity {:keys [id seats got]} holders]
  (let [seat      (keyword (subs (:resource got) (count "seat/")))
        available (+ (seat (left capacity holders)) (seat (holders id) 0))]
    (and (= available (:available got))
         (< available (seat seats 0)))))

(defn- wrong-answers [capacity history states]
  (let [done     (filter #(= :ok (:type %)) (log/completions history))
        writes   (filter #(= :write (:f %)) done)
        last-seq (dec (count states))]
    (for [{:keys [f value] :as op} done
          :let  [got         (:got value)
                 refused?    (and (= :write f) (:refused got))
                 [from upto] (when (or refused? (= :look f)) (log/moments writes op last-seq))]
          :when (cond refused?    (not-any? (partial right-refusal? capacity value)
                                            (subvec states from (inc (max from upto))))
                      (= :look f) (not (and (<= from (:seq got) last-seq)
                                            (= (:left got) (left capacity (states (:seq got)))))))]
      {:fault :wrong-answer, :f f, :value value, :from from, :upto upto})))

(defn judge
  "`capacity` maps each kind of seat to its capacity."
  [capacity history]
  (let [log    (:events (log/of history))
        states (vec (reductions after {} log))
        wrong  (when log
                 (or (seq (log/faults log))
                     (concat (log/wrong-writes history log)
                             (wrong-events capacity log states)
                             (wrong-answers capacity history states)
                             (when (seq (peek states))
                               [{:fault :not-given-back, :holders (peek states)}]))))
        full   (count (filter #(:refused (:got (:value %))) history))]
    {:valid?      (cond (seq wrong) false, (and log (pos? full)) true, :else :unknown)
     :events      (frequencies (map :event log))
     :refused     full
     :wrong-count (count wrong)
     :wrong       (take 5 wrong)}))
