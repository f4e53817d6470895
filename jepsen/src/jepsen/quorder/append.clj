(ns jepsen.quorder.append
  "Runs Elle's list-append test, which checks that transactions are strict serializable.

  Each of Elle's lists is stored in one order. Its elements are the values of the attribute `note` in the
  order's `add` events, oldest first. No single request of Quorder both reads and writes, so a transaction
  has one of these forms:

    [[:r k nil] ...]            One linearizable order.get_many returns the version of each order. The
                                client then reads each history up to that version, which can no longer change.
    [[:append k v] ...]         One atomic order.batch.
    [[:r k nil] [:append k v]]  The client reads as in the first form, then sends one atomic order.batch. The
    (for one or two keys)       batch fails if an order no longer has the version that was read.

  A write is repeated with its request id until its outcome is known."
  (:require [clojure.java.shell :refer [sh]]
            [jepsen.client :as client]
            [jepsen.quorder [judged :as judged]
                            [rpc :as rpc]]
            [jepsen.quorder.models [append :as model]
                                   [final :as final]]
            [jepsen.tests.cycle.append :as append])
  (:import (clojure.lang ExceptionInfo)
           (java.io IOException)))

(defn- id [k] (str "list-" k))

;; The client -------------------------------------------------------------------------------------

(defn- values!
  "Returns the list of an order as of `version`, from a node that has executed the event `applied-seq`."
  [node k version applied-seq]
  (->> (rpc/history! node {:id (id k), :consistency "local", :min_seq applied-seq})
       (take-while #(<= (:version %) version))
       (filter #(= "add" (:event %)))
       (mapv (comp parse-long :note :attributes))))

(defn- read!
  "Returns a map from each key to the :version and :list of its order. All values are from the same point in time."
  [node ks]
  (when (seq ks)
    (let [{:keys [orders applied_seq]} (rpc/ask! node "order.get_many" {:ids (map id ks)})]
      (zipmap ks (for [[k {:keys [version]}] (map vector ks orders)]
                   {:version version, :list (values! node k version applied_seq)})))))

(defn- append!
  "Performs all `appends` atomically. Fails if one of the `lists` that the transaction has read has changed. The
  string `padding` only serves to make the Raft log longer. It is written to a separate order, so that the events of
  the lists, which are read often, stay short."
  [nodes request-id appends lists padding]
  (when (seq appends)
    (rpc/insist! nodes "order.batch"
                 {:atomic     true
                  :request_id request-id
                  :operations (cons {:op "transition", :id (id "padding"), :event "add"
                                     :attributes {:padding padding}}
                                    (for [[_ k v] appends]
                                      {:op "transition", :id (id k), :event "add", :attributes {:note (str v)}
                                       :expect_version (:version (lists k))}))}
                 5000)))

;; The first of `nodes` is the node of this client.
(defrecord Client [nodes orders padding]
  client/Client
  (open!     [this test host] (assoc this :nodes (rpc/nodes test host)))
  (setup!    [_ _] (rpc/create-orders! nodes "jepsen" (map id (cons "padding" (range orders)))))
  (invoke!   [_ _ {:keys [value request-id] :as op}]
    (let [{reads :r, appends :append} (group-by first value)]
      (rpc/complete op (if (seq appends) :write :read)
        (let [lists (try
                      (read! (first nodes) (map second reads))
                      (catch ExceptionInfo e ; Nothing has been written yet.
                        (throw (ex-info (ex-message e) (assoc (ex-data e) :applied false)))))]
          (append! nodes request-id appends (or lists {}) padding)
          (assoc op :type :ok, :value (mapv (fn [[f k _ :as step]]
                                              (if (= :r f) [:r k (:list (lists k))] step))
                                            value))))))
  (teardown! [_ _])
  (close!    [_ _] (run! rpc/close! nodes)))

;; The workload -----------------------------------------------------------------------------------

(defn- transaction [counter orders]
  (let [ks     (take (inc (rand-int 3)) (shuffle (range orders)))
        append (fn [k] [:append k (swap! counter inc)])
        value  (condp > (rand)
                 0.45 (for [k ks] [:r k nil])
                 0.75 (map append ks)
                 (mapcat (fn [k] [[:r k nil] (append k)]) (take 2 ks)))]
    {:f :txn, :value (vec value), :request-id (str "t" (swap! counter inc))}))

(defn- graphviz? []
  (try
    (zero? (:exit (sh "dot" "-V")))
    (catch IOException _ false)))

(defn- checker
  "Elle draws the cycles of an invalid history with Graphviz. If Graphviz is missing, this checker disables the
  plots, because a failed plot makes the verdict unknown."
  []
  (append/checker (cond-> {:consistency-models [:strict-serializable]}
                    (not (graphviz?)) (assoc :max-plot-bytes 0))))

(defn workload [{:keys [orders] :as opts}]
  (let [counter (atom 0)]
    {:client          (->Client nil orders (rpc/padding opts))
     :generator       (fn [] (transaction counter orders))
     :final-generator (final/reads (for [ks (partition-all 4 (range orders))]
                                     {:f :txn, :value (mapv (fn [k] [:r k nil]) ks), :final ks}))
     :checker         (judged/by-all
                        {:elle (checker), :kept (judged/by model/judge)})}))
