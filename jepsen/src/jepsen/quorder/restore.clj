(ns jepsen.quorder.restore
  "The whole cluster is restored from backups several times, while clients write orders and consumers read
  the feed. models/restore.clj describes the guarantees.

  Clients repeat some writes, with the same request id, during the test, and all writes at the end. Each restore
  begins a new epoch of the feed. A consumer sends the epoch together with its position. If that epoch has ended,
  the consumer starts from the beginning of the feed."
  (:require [jepsen [client :as client]
                    [generator :as gen]]
            [jepsen.quorder [judged :as judged]
                            [log :as log]
                            [rpc :as rpc]]
            [jepsen.quorder.models [log :as logs]
                                   [restore :as model]])
  (:import (clojure.lang ExceptionInfo)))

(defn- id [k] (str "restore-" k))

;; The client -------------------------------------------------------------------------------------

(defn- write! [nodes padding {:keys [order note]} for-ms]
  (logs/effect (rpc/insist! nodes "order.transition"
                            {:id (id order), :event "add", :request_id note
                             :attributes {:note note, :padding padding}}
                            for-ms)))

(defn- watch!
  "Returns the next events of the feed, or the new epoch as :lost if the position is not valid any more."
  [node {:keys [epoch from]}]
  (try
    (let [{:keys [events next_seq epoch]} (rpc/ask! node "feed.read" {:from_seq from, :epoch epoch
                                                                      :wait_ms 500, :limit 100})]
      {:epoch epoch, :next next_seq, :events (mapv log/brief events)})
    (catch ExceptionInfo e
      (if (= :position_lost (:code (ex-data e)))
        {:lost (:epoch (ex-data e))}
        (throw e)))))

;; `positions` maps a thread to its next position; `written` lists all writes so far.
(defrecord Client [nodes orders positions written]
  client/Client
  (open!     [this test host] (assoc this :nodes (rpc/nodes test host)))
  (setup!    [_ _] (rpc/create-orders! nodes "jepsen" (map id (range orders))))
  (invoke!   [_ test {:keys [f value process] :as op}]
    (when (= :write f)
      (swap! written conj value))
    (rpc/complete op (if (= :write f) :write :read)
      (assoc op :type :ok
             :value (case f
                      :write (assoc value :got (write! nodes (rpc/padding test) value 3000))
                      :log   (log/read! (rand-nth nodes))
                      :watch (let [thread   (mod process (:concurrency test))
                                   position (get @positions thread {:from 1})
                                   got      (watch! (rand-nth nodes) position)]
                               (swap! positions assoc thread
                                      (if (:lost got)
                                        {:from 1}
                                        {:epoch (:epoch got), :from (:next got)}))
                               (assoc position :got got))))))
  (teardown! [_ _])
  (close!    [_ _] (run! rpc/close! nodes)))

;; The workload -----------------------------------------------------------------------------------

(defn- operation [written n orders]
  (condp > (rand)
    0.4                      {:f :watch}
    (if (seq written) 0.5 0) {:f :write, :value (rand-nth written)}
    {:f :write, :value {:order (rand-int orders), :note (str "n" n)}}))

(defn workload [{:keys [orders]}]
  (let [written (atom [])
        counter (atom 0)]
    {:faults          #{:restore}
     :client          (->Client nil orders (atom {}) written)
     :generator       (fn [] (operation @written (swap! counter inc) orders))
     :final-generator (gen/phases
                        (delay (for [value (distinct @written)] {:f :write, :value value}))
                        (gen/each-thread (repeat 3 {:f :watch}))
                        log/last-read)
     :checker         (judged/by-all {:restore (judged/by model/judge)})}))
