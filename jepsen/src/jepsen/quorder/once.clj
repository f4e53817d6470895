(ns jepsen.quorder.once
  "Checks idempotency: all requests with the same request id have one effect, and get the same receipt.

  Each request is sent to several nodes at the same time, and again later, sometimes with other content and
  the same id. At the end all requests are repeated until their outcome is known, and the histories of the
  orders are read. A request changes one order, or two in an atomic batch."
  (:require [jepsen [client :as client]
                    [generator :as gen]]
            [jepsen.quorder [judged :as judged]
                            [rpc :as rpc]]
            [jepsen.quorder.models [final :as final]
                                   [once :as model]])
  (:import (clojure.lang ExceptionInfo)))

(defn- id [k] (str "once-" k))

;; The client -------------------------------------------------------------------------------------

(defn- request
  "Returns the method and the parameters of a request."
  [test {:keys [request orders event note]}]
  (let [move (fn [k] {:id (id k), :event event, :attributes {:note note, :padding (rpc/padding test)}})]
    (if (next orders)
      ["order.batch" {:atomic true, :request_id request
                      :operations (map #(assoc (move %) :op "transition") orders)}]
      ["order.transition" (assoc (move (first orders)) :request_id request)])))

(defn- outcome
  "Calls `answer!`, which sends one copy of a request. Returns a map with :receipts, or after an error with :error and
  :applied. :applied is false if the request certainly had no effect."
  [answer!]
  (try
    (let [answer (answer!)]
      {:receipts (if-let [results (:results answer)] (mapv :receipt results) [answer])})
    (catch ExceptionInfo e
      {:error (:code (ex-data e)), :applied (:applied (ex-data e))})))

(defn- send-copies! [test nodes value]
  (let [[method params] (request test value)
        params          (assoc params :timeout_ms rpc/timeout-ms)]
    (->> (take (:copies value) (shuffle nodes))
         (mapv (fn [node] (future (outcome #(rpc/ask! node method params)))))
         (mapv deref))))

(defn- settle! [test nodes value]
  (let [[method params] (request test value)]
    [(outcome #(rpc/insist! (shuffle nodes) method params 10000))]))

;; `sent` lists all requests so far.
(defrecord Client [nodes orders sent]
  client/Client
  (open!     [this test host] (assoc this :nodes (rpc/nodes test host)))
  (setup!    [_ _] (rpc/create-orders! nodes "jepsen" (map id (range orders))))
  (invoke!   [_ test {:keys [f value] :as op}]
    (when (= :write f)
      (swap! sent conj (dissoc value :copies)))
    (if (= :history f)
      (rpc/complete op :read
        (assoc op :type :ok
               :value (assoc value :events (rpc/history! (rand-nth nodes) {:id (id (:order value))}))))
      (let [got (if (= :settle f) (settle! test nodes value) (send-copies! test nodes value))]
        (assoc op
               :type  (cond (some :receipts got)               :ok
                            (every? (comp false? :applied) got) :fail
                            :else                              :info)
               :value (assoc value :got got)))))
  (teardown! [_ _])
  (close!    [_ _] (run! rpc/close! nodes)))

;; The workload -----------------------------------------------------------------------------------

(defn- operation
  "Returns a new request, or an earlier one, sometimes with other content."
  [sent n orders]
  (let [earlier (when (seq sent) (rand-nth sent))
        value   (condp > (if earlier (rand) 1)
                  0.25 earlier
                  0.30 (assoc earlier :note "other")
                  {:request (str "r" n)
                   :orders  (vec (take (rand-nth [1 1 2]) (shuffle (range orders))))
                   :event   (rand-nth ["add" "add" "go" "back"])
                   :note    (str "n" n)})]
    {:f :write, :value (assoc value :copies (inc (rand-int 3)))}))

(defn workload [{:keys [orders]}]
  (let [sent    (atom [])
        counter (atom 0)]
    {:client          (->Client nil orders sent)
     :generator       (fn [] (operation @sent (swap! counter inc) orders))
     :final-generator (gen/phases
                        (delay (for [value (distinct @sent)] {:f :settle, :value value}))
                        (final/reads (for [k (range orders)]
                                       {:f :history, :value {:order k}, :final k})))
     :checker         (judged/by-all {:once (judged/by model/judge)})}))
