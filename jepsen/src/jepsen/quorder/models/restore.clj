(ns jepsen.quorder.models.restore
  "Checks what a restore from a backup guarantees to writers and to consumers of the feed.

  The answer to a write is called its receipt. An acknowledged write is never lost and keeps its receipt, unless the
  cluster was restored from a backup that is older than the write. A restore begins a new epoch of the feed, and no
  consumer can continue at a position from an earlier epoch."
  (:require [jepsen.quorder.models.log :as log]))

(defn- acknowledge [{:keys [receipts restoring] :as sum} {:keys [note got] :as write}]
  (let [earlier (receipts note)]
    (cond
      (and earlier (not= earlier got)) (update sum :wrong conj
                                               {:fault :another-receipt, :write write, :earlier earlier})
      (or earlier restoring)           sum ; During a restore, the old or the new cluster may answer.
      :else                            (assoc-in sum [:receipts note] got))))

(defn- follow
  "Updates the model with one operation of the history. :receipts maps each write that must survive to its receipt.
  A restore resets :receipts to the writes that were acknowledged when the backup began."
  [{:keys [receipts begun backup before] :as sum} {:keys [type f value]}]
  (case [f (:cluster value)]
    [:back-up nil]        (assoc sum :begun receipts)
    [:back-up :backed-up] (assoc sum :backup begun)
    [:restore nil]        (assoc sum :restoring true, :before receipts, :receipts (or backup receipts))
    [:restore :restored]  (assoc sum :restoring false)
    [:restore :no-backup] (assoc sum :restoring false, :receipts before)
    (if (= [:write :ok] [f type])
      (acknowledge sum value)
      sum)))

(defn- broken-promises [receipts log]
  (let [events (group-by :note log)]
    (concat
      (for [[note receipt] receipts
            :let [found (map log/effect (events note))]
            :when (not= [receipt] found)]
        {:fault :promise-broken, :receipt receipt, :events found})
      (for [[note found] events :when (and note (next found))]
        {:fault :done-twice, :events found}))))

(defn- wrong-positions
  "Returns a fault for each consumer that continued at a position from another epoch, lost its position although the
  epoch was unchanged, or missed an event."
  [watches]
  (for [{:keys [epoch from got] :as watch} watches
        :when (if (:lost got)
                (= epoch (:lost got))
                (not (and (or (nil? epoch) (= epoch (:epoch got)))
                          (= (map :seq (:events got)) (range from (:next got))))))]
    {:fault :wrong-position, :watch (update-in watch [:got :events] (partial take 3))}))

(defn- differences
  "Returns positions at which consumers received different events in the same epoch."
  [answers]
  (for [[place events] (->> (for [{:keys [epoch events]} answers, event events]
                              [[epoch (:seq event)] event])
                            (reduce (fn [seen [place event]]
                                      (update seen place (fnil conj #{}) event))
                                    {}))
        :when (next events)]
    {:fault :consumers-differ, :place place, :events events}))

(defn judge [history]
  (let [{log :events :as whole}  (log/of history)
        {:keys [receipts wrong]} (reduce follow {:receipts {}, :wrong []} history)
        watches                  (for [{:keys [type f value]} history :when (= [:ok :watch] [type f])]
                                   value)
        sent-away                (count (filter (comp :lost :got) watches))
        wrong                    (when log
                                   (concat wrong
                                           (log/faults log)
                                           (broken-promises receipts log)
                                           (wrong-positions watches)
                                           (differences (cons whole (map :got watches)))))]
    {:valid?      (cond (seq wrong) false, (and log (pos? sent-away)) true, :else :unknown)
     :promised    (count receipts)
     :sent-away   sent-away
     :wrong-count (count wrong)
     :wrong       (take 5 wrong)}))
