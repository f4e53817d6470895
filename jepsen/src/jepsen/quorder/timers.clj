(ns jepsen.quorder.timers
  "Checks that a timer fires once, never early, and not after its order has changed its state.

  To arm an order is to move it to a state with a timeout of half a second or of three seconds. The clients arm
  orders, arm them again, disarm them, and send them the event `touch`, which must not restart the timeout. They
  often do this just at the deadline, when the timer's event may already be in the Raft log. At the end,
  models/timers.clj checks the histories of the orders."
  (:require [jepsen [client :as client]
                    [generator :as gen]]
            [jepsen.quorder [judged :as judged]
                            [rpc :as rpc]
                            [wait :as wait]]
            [jepsen.quorder.models [final :as final]
                                   [timers :as model]]))

(defn- id [k] (str "timer-" k))

;; The client -------------------------------------------------------------------------------------

(defn- await-deadline!
  "If the order's deadline is soon, waits until some milliseconds after it."
  [node k]
  (when-let [at (:at (:deadline (rpc/ask! node "order.get" {:id (id k), :consistency "local"})))]
    (let [left (- (quot at 1000) (System/currentTimeMillis))]
      (when (< 0 left 600)
        (Thread/sleep (+ left (rand-int 40)))))))

(defrecord Client [nodes orders]
  client/Client
  (open!     [this test host] (assoc this :nodes (rpc/nodes test host)))
  (setup!    [_ _] (rpc/create-orders! nodes "jepsen-timer" (map id (range orders))))
  (invoke!   [_ test {:keys [f value] :as op}]
    (case f
      :pending
      (rpc/complete op :read
        (assoc op :type :ok, :value (rpc/count-deadlines! (rand-nth nodes) (map id (range orders)))))

      :history
      (rpc/complete op :read
        (assoc op :type :ok
               :value (assoc value :events (rpc/history! (first nodes) {:id (id (:order value))})
                                   :read-at (* 1000 (System/currentTimeMillis)))))

      (let [{:keys [order note last-moment]} value
            op                               (assoc op :began-at (* 1000 (System/currentTimeMillis)))]
        (rpc/complete op :write
          (when last-moment
            (await-deadline! (first nodes) order))
          (assoc op :type :ok
                 :value (assoc value :got (rpc/insist! nodes "order.transition"
                                                       {:id (id order), :event (name f), :request_id note
                                                        :attributes {:note note, :padding (rpc/padding test)}}
                                                       3000)))))))
  (teardown! [_ _])
  (close!    [_ _] (run! rpc/close! nodes)))

;; The workload -----------------------------------------------------------------------------------

(defn workload [{:keys [orders]}]
  (let [notes (atom 0)]
    {:client          (->Client nil orders)
     :generator       (fn [] {:f     (rand-nth [:arm_short :arm_short :arm_short :arm_long
                                                :again :again :touch :disarm])
                              :value {:order       (rand-int orders)
                                      :note        (str "n" (swap! notes inc))
                                      :last-moment (< (rand) 0.5)}})
     :final-generator (gen/phases
                        (wait/until-settled)
                        (final/reads (for [k (range orders)]
                                       {:f :history, :value {:order k}, :final k})))
     :checker         (judged/by-all {:timers (judged/by model/judge)})}))
