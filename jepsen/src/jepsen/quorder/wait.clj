(ns jepsen.quorder.wait
  "Waits for the conditions that the final reads need. Each wait has a limit, after which the run continues, so that
  the checkers report the missing reads or the unfinished orders."
  (:require [jepsen.generator :as gen]
            [jepsen.nemesis :as n]
            [jepsen.quorder.rpc :as rpc]
            [jepsen.util :as util])
  (:import (clojure.lang ExceptionInfo)))

(def settle-seconds "Twice the default timeout grace, which delays all timeouts after an outage." 60)

(defrecord UntilSettled [operations]
  gen/Generator
  (op [_ test context]
    (when-let [[op remaining] (gen/op operations test context)]
      [op (UntilSettled. remaining)]))
  (update [_ test context {:keys [type f value] :as event}]
    (UntilSettled. (when-not (= [:ok :pending 0] [type f value])
                     (gen/update operations test context event)))))

(defn until-settled
  "Returns a generator that repeats the operation :pending until the client returns 0. Before each attempt, it emits
  the operations that `(work)` returns."
  ([] (until-settled (constantly nil)))
  ([work]
   (->> (fn [] [(work) {:f :pending}])
        (gen/delay 0.05)
        ->UntilSettled
        (gen/on-threads #{0})
        (gen/time-limit settle-seconds))))

(defn- await-read! [seconds host]
  (let [node (rpc/node host)]
    (try
      (rpc/insist! [node] "order.get_many" {:ids ["none"]} (* 1000 seconds))
      :recovered
      (catch ExceptionInfo e (:code (ex-data e)))
      (finally (rpc/close! node)))))

(defn nemesis
  "Handles :await-recovery, which waits until each node has served a linearizable read."
  [{:keys [nodes recovery]}]
  (reify
    n/Reflection
    (fs [_] #{:await-recovery})
    n/Nemesis
    (setup! [this _] this)
    (invoke! [_ _ op]
      (assoc op :value (zipmap nodes (util/real-pmap (partial await-read! recovery) nodes))))
    (teardown! [_ _])))
