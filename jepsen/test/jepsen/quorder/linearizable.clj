(ns jepsen.quorder.linearizable
  "Checks histories of the workload order-cas for linearizability, without Jepsen's checker Knossos.

  Each operation takes effect at one moment between its call and its return. The check tracks all states that are
  still possible. A state is a pair: the value of the order, and the set of pending operations that have already
  taken effect on it."
  (:require [jepsen.quorder.models.order :as order]))

(defn- steps
  "Returns the steps of a history: `[:call index operation]`, where the operation includes its result, and
  `[:return index]`. Failed operations have no effect and are omitted. Operations with an unknown outcome
  never return."
  [history]
  (let [completions (reduce (fn [sum {:keys [process type] :as op}]
                              (if (= :invoke type)
                                (assoc-in sum [:open process] (:index op))
                                (assoc-in sum [:of (get-in sum [:open process])] op)))
                            {}
                            history)]
    (loop [[{:keys [type process index] :as op} & others] history, open {}, steps []]
      (cond
        (nil? op)        steps
        (= :invoke type) (let [completion (get-in completions [:of index])]
                           (recur others (assoc open process index)
                                  (case (:type completion)
                                    :fail steps
                                    :ok   (conj steps [:call index completion])
                                    (conj steps [:call index op]))))
        (= :ok type)     (recur others open (conj steps [:return (open process)]))
        :else            (recur others open steps)))))

(defn- followers
  "Returns the possible states after one more pending operation has taken effect."
  [under-way [order effective]]
  (for [[id {:keys [f value]}] under-way
        :when (not (effective id))
        :let  [after (order/after order f (second value))]
        :when after]
    [after (conj effective id)]))

(defn- returned
  "Returns the possible states after an operation has returned. The operation must have taken effect by now,
  possibly after other pending operations."
  [possible under-way id]
  (loop [seen possible, new possible, found #{}]
    (let [done?     (fn [[_ effective]] (effective id))
          found     (into found (filter done?) new)
          following (into #{} (comp (remove done?) (mapcat #(followers under-way %)) (remove seen)) new)]
      (if (seq following)
        (recur (into seen following) following found)
        (set (for [[order effective] found] [order (disj effective id)]))))))

(defn- linearizable?
  "Returns whether the operations on one order are linearizable."
  [history]
  (loop [[[kind id op] & others] (steps history), under-way {}, possible #{[:absent #{}]}]
    (cond
      (empty? possible) false
      (nil? kind)       true
      (= :call kind)    (recur others (assoc under-way id op) possible)
      :else             (recur others (dissoc under-way id) (returned possible under-way id)))))

(defn judge [history]
  (let [orders (group-by (comp first :value) (filter (comp #{:create :move :read} :f) history))
        wrong  (for [[order operations] orders :when (not (linearizable? operations))] order)]
    {:valid? (cond (seq wrong) false, (not-any? #(= :ok (:type %)) history) :unknown, :else true)
     :wrong  (sort wrong)}))
