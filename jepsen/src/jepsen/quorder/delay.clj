(ns jepsen.quorder.delay
  "Delays the packets of nodes with netem. For nodes on the local host, it uses the script `local-delay` instead,
  because not every kernel has netem."
  (:require [clojure.java.shell :refer [sh]]
            [jepsen [control :as c]
                    [util :as util]]
            [jepsen.quorder [local :as local]
                            [rpc :as rpc]])
  (:import (clojure.lang ExceptionInfo)))

(def least-ms "An answer slower than this proves that the delay was in effect." 40)

(defn- set-netem!
  "Sets a netem qdisc with this delay on the interface that has the node's address. If `ms` is 0, removes it."
  [node ms]
  (let [interface (c/exec :bash :-c (str "ip -brief address | grep -F '" node "/' | cut -d ' ' -f 1"))]
    (if (zero? ms)
      (c/exec :bash :-c (str "tc qdisc delete dev " interface " root 2>/dev/null || true"))
      (c/exec :tc :qdisc :replace :dev interface :root :netem :delay (str ms "ms") (str (quot ms 2) "ms")))))

(defn- answers-after-ms
  "Returns how long the node takes to answer on an open connection. Nil if another fault keeps it from
  answering."
  [host]
  (let [node    (rpc/node host)
        measure #(do (rpc/connection! node)
                     (let [start (System/nanoTime)]
                       (rpc/ask! node "ping" {})
                       (quot (- (System/nanoTime) start) 1000000)))]
    (try
      (util/await-fn measure {:retry-interval 100, :log-interval 60000, :timeout 5000})
      (catch ExceptionInfo _ nil)
      (finally (rpc/close! node)))))

(defn delay-packets!
  "Delays each packet of a node by at least `ms`. 0 ends the delay."
  [ms _ node]
  (if local/directory
    (let [{:keys [exit err]} (sh "./local-delay" node (str ms))]
      (when-not (zero? exit)
        (throw (ex-info err {:node node}))))
    (c/su (set-netem! node ms)))
  {:answers-after-ms (answers-after-ms node)})
