(ns jepsen.quorder.models.order
  "A sequential model of one order: the correct answers to a sequence of requests.

  A rejection is an answer too, and must fit the order's state. The operation :move sends an event to the order.
  Each move writes a unique value to the attribute `note`, so a read shows which move was the last one.")

(def moves
  "Maps a state and an event to the next state, as in machines/jepsen.yaml."
  {["A" "go"] "B", ["B" "go"] "C", ["B" "back"] "A", ["C" "back"] "B"})

(defn decide
  "Returns the correct answer to an operation, and the order after it. An order is :absent or a map of
  :state, :version and :note."
  [order f value]
  (let [{:keys [event expect note]} value
        {:keys [state version]}     (when-not (= :absent order) order)
        to                          (moves [state event])]
    (case f
      :read   [order order]
      :create (if (= :absent order)
                [{:to "A", :version 1} {:state "A", :version 1, :note note}]
                [{:refused :already_exists, :state state, :version version} order])
      :move   (cond
                (= :absent order)
                [{:refused :not_found} order]

                (and expect (not= expect version))
                [{:refused :version_conflict, :state state, :version version} order]

                (nil? to)
                [{:refused :invalid_transition, :from state} order]

                :else
                [{:to to, :version (inc version)} {:state to, :version (inc version), :note note}]))))

(defn after
  "Returns the order after an operation, or nil if its answer is wrong. An operation without :got has an
  unknown outcome, and any answer is possible."
  [order f {:keys [got] :as value}]
  (let [[answer after] (decide order f value)]
    (when (or (nil? got) (= got answer))
      after)))
