(ns jepsen.quorder.order-cas
  "All clients create, read and move (send events to) the same orders. Each order must be linearizable.

  A missing order has the value :absent, because Knossos accepts a read of nil in any state."
  (:require [jepsen [checker :as checker]
                    [client :as client]
                    [independent :as independent]]
            [jepsen.quorder [judged :as judged]
                            [rpc :as rpc]]
            [jepsen.quorder.models [final :as final]
                                   [order :as order]]
            [knossos.model :as model])
  (:import (clojure.lang ExceptionInfo)))

(defrecord Order [order]
  knossos.model.Model
  (step [_ op] ; Knossos may pass an `op` that cannot be destructured (cli.clj).
    (if-let [after (order/after order (:f op) (:value op))]
      (Order. after)
      (model/inconsistent (str (:f op) " cannot be answered " (:got (:value op)))))))

;; The client -------------------------------------------------------------------------------------

(defn- answer!
  "Returns the node's answer, which may be a rejection."
  [node id padding {:keys [f value]}]
  (let [{:keys [event expect note]} value
        attributes                  {:note note, :padding padding}]
    (try
      (case f
        :create (select-keys (rpc/ask! node "order.create"
                                       {:id id, :machine "jepsen", :attributes attributes
                                        :timeout_ms rpc/timeout-ms})
                             [:to :version])
        :move   (select-keys (rpc/ask! node "order.transition"
                                       {:id id, :event event, :expect_version expect
                                        :attributes attributes, :timeout_ms rpc/timeout-ms})
                             [:to :version])
        :read   (let [{:keys [state version attributes]} (rpc/ask! node "order.get" {:id id})]
                  {:state state, :version version, :note (:note attributes)}))
      (catch ExceptionInfo e
        (let [{:keys [code] :as details} (ex-data e)]
          (case code
            :not_found          (if (= :read f) :absent {:refused code})
            :invalid_transition {:refused code, :from (:from details)}
            (:already_exists :version_conflict)
            {:refused code, :state (:state details), :version (:version details)}
            (throw e)))))))

;; `versions` has the last known version of each order, so that expect_version is often right.
(defrecord Client [node versions padding]
  client/Client
  (open!     [this _ host] (assoc this :node (rpc/node host)))
  (setup!    [_ _])
  (invoke!   [_ _ op]
    (rpc/complete op (:f op)
      (let [[k value] (:value op)
            got       (answer! node (str "cas-" k) padding (assoc op :value value))]
        (when-let [version (:version got)]
          (swap! versions update k (fnil max 0) version))
        (assoc op :type :ok, :value (independent/tuple k (assoc value :got got))))))
  (teardown! [_ _])
  (close!    [_ _] (rpc/close! node)))

;; The workload -----------------------------------------------------------------------------------

(defn- operation [versions notes k]
  (let [note   (str "n" (swap! notes inc))
        seen   (get versions k 0)
        ;; Most moves expect a version, so that an unanswered move cannot take effect after the order has changed.
        ;; This keeps the search of Knossos small.
        expect (when (< (rand) 0.9)
                 (max 0 (+ seen (rand-nth [0 0 0 0 1 -1]))))]
    (condp > (rand)
      (if (zero? seen) 0.3 0.02) {:f :create, :value (independent/tuple k {:note note})}
      0.50                       {:f :read, :value (independent/tuple k {})}
      {:f :move, :value (independent/tuple k {:event (rand-nth ["go" "go" "back"]), :expect expect
                                              :note note})})))

(defn workload [{:keys [orders] :as opts}]
  (let [versions (atom {})
        notes    (atom 0)
        all      (range orders)]
    {:client          (->Client nil versions (rpc/padding opts))
     :generator       (fn [] (operation @versions notes (rand-nth all)))
     :final-generator (final/reads (for [k all] {:f :read, :value (independent/tuple k {}), :final k}))
     :checker         (judged/by-all
                        {:linearizable (independent/checker
                                         (checker/linearizable {:model     (->Order :absent)
                                                                :algorithm :wgl}))})}))
