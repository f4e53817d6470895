(ns jepsen.quorder.models.search
  "Checks that lists and counts of orders are complete and correct.

  The log, the list of all events, shows the state and the tag of each order after each event. Each answer has the
  seq of the last event that it reflects. That event must not be older than any write that was acknowledged before
  the request."
  (:require [clojure.set :as set]
            [jepsen.quorder.models.log :as log]))

(def states ["A" "B" "C"])
(def tags ["red" "green" "blue" "white"])

(defn- after
  "Returns the orders after an event, as a map from ids to their :to and :tag."
  [orders {:keys [id] :as event}]
  (update orders id merge (select-keys event [:to :tag])))

(defn- matching
  "Returns the orders that a request selects."
  [{:keys [tag states]} orders]
  (for [[id order] orders
        :when (and (or (nil? tag) (= tag (:tag order)))
                   (or (nil? states) (some #{(:to order)} states)))]
    id))

(defn- right-list?
  "Returns whether a paged list is correct. It must have every order that matched during the whole time between
  reading the first and the last page. Each page may have only orders that matched when the page was read."
  [history {:keys [got] :as value}]
  (let [at     (fn [seq] (set (matching value (history seq))))
        listed (set (mapcat :ids got))
        always (reduce set/intersection (map at (range (:seq (first got)) (inc (:seq (peek got))))))]
    (and (every? (fn [{:keys [seq ids]}]
                   (and (or (empty? ids) (apply distinct? ids))
                        (set/subset? (set ids) (at seq))))
                 got)
         (or (not-every? :complete got) (set/subset? always listed)))))

(defn- right-count? [history {:keys [got] :as value}]
  (let [orders  (history (:seq got))
        numbers (frequencies (map (comp :to orders) (matching value orders)))]
    (or (not (:complete got))
        (and (= numbers (:states got))
             (= (reduce + (vals numbers)) (:total got))))))

(defn- with-least-seq
  "Returns the successful operations. Adds :least to each: the seq of the newest write that was acknowledged before
  the operation began, which its answer must include."
  [history]
  (first
    (reduce (fn [[done calls newest] {:keys [type f process value] :as op}]
              (case type
                :invoke [done (assoc calls process newest) newest]
                :ok     [(conj done (assoc op :least (calls process)))
                         calls
                         (if (= :write f) (max newest (:seq (:got value))) newest)]
                [done calls newest]))
            [[] {} 0]
            history)))

(defn- fault
  "Returns what is wrong with an answer, or nil."
  [history {:keys [f least value]}]
  (let [{:keys [got]} value
        pages         (if (= :list f) got [got])
        seqs          (map :seq pages)]
    (cond
      (not (apply <= least seqs))           :old
      (<= (count history) (apply max seqs)) :not-in-the-log
      (= :list f)                           (when-not (right-list? history value) :wrong-list)
      :else                                 (when-not (right-count? history value) :wrong-count))))

(defn judge [history]
  (let [log    (:events (log/of history))
        orders (vec (reductions after {} log))
        reads  (filter (comp #{:list :count} :f) (with-least-seq history))
        wrong  (when log
                 (concat (log/faults log)
                         (log/wrong-writes history log)
                         (for [read reads
                               :let  [fault (fault orders read)]
                               :when fault]
                           {:fault fault, :f (:f read), :value (:value read)})))]
    {:valid?      (cond (seq wrong) false, (and log (seq reads)) true, :else :unknown)
     :events      (count log)
     :reads       (frequencies (map :f reads))
     :wrong-count (count wrong)
     :wrong       (take 5 wrong)}))
