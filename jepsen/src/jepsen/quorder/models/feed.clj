(ns jepsen.quorder.models.feed
  "Checks that each watcher receives every event once and in order.

  A watcher is a thread that reads the feed. The events that the first watcher receives are the reference, called
  the whole log. The events of the other watchers, and the answers to writes, must agree with it. The mark is the
  last write of a test, and all watchers continue until they have received it."
  (:require [jepsen.quorder.models.log :as log]))

(def watchers "Number of threads that watch: two on each of three nodes." 6)
(def filtering "Watchers from this index on use a filter." 4)

(defn select
  "Returns the filter of a watcher."
  [thread]
  (if (<= filtering thread) {:states ["B"]} {}))

(defn- differences
  "Returns the watchers whose events up to the mark differ from the whole log."
  [logs whole mark]
  (for [[thread log] logs
        :let  [{:keys [states]} (select thread)
               wanted?          #(or (nil? states) (= states [(:to %)]))
               upto             (partial take-while #(<= (:seq %) mark))
               pairs            (map vector
                                     (concat (upto log) (repeat nil))
                                     (concat (upto (filter wanted? whole)) [nil]))]
        :when (not-every? (partial apply =) pairs)]
    {:fault :watchers-differ, :thread thread, :at (first (remove (partial apply =) pairs))}))

(defn judge [history]
  (let [done    (filter #(= :ok (:type %)) history)
        watches (filter #(= :watch (:f %)) done)
        logs    (-> (group-by (comp :thread :value) (filter (comp #{:watch :catch-up} :f) done))
                    (update-vals (partial mapcat (comp :events :value))))
        whole   (logs 0)
        mark    (some #(when (= :mark (:f %)) (:seq (:got (:value %)))) done)
        wrong   (concat (log/faults whole)
                        (when mark (differences logs whole mark))
                        (log/wrong-writes history whole))]
    {:valid?      (cond (seq wrong)                                                   false
                        (and mark (= watchers (count logs)) (<= mark (count whole))) true
                        :else                                                         :unknown)
     :mark        mark
     :events      (into (sorted-map) (update-vals logs count))
     :watches     (count watches)
     :broken-off  (count (filter (comp :error :value) watches))
     :wrong-count (count wrong)
     :wrong       (take 5 wrong)}))
