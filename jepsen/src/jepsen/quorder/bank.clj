(ns jepsen.quorder.bank
  "Effects move money between accounts atomically, and a consumer books each movement exactly once.

  A transfer is an event of the order `teller`. Its effect debits the payer, whose own effect credits the payee.
  Either account may reject it. Workers lease the accounts' events, and book them in the order `ledger` with the
  operations of consumer.done. Some workers die, outlast their lease, finish only part of it, or acknowledge it
  twice. The bookings have no request ids, so only the lease prevents duplicates. models/bank.clj checks the result."
  (:require [jepsen.client :as client]
            [jepsen.generator :as gen]
            [jepsen.quorder.judged :as judged]
            [jepsen.quorder.log :as log]
            [jepsen.quorder.models.bank :as model]
            [jepsen.quorder.models.final :as final]
            [jepsen.quorder.models.log :as logs]
            [jepsen.quorder.rpc :as rpc]
            [jepsen.quorder.wait :as wait])
  (:import (clojure.lang ExceptionInfo)))

(def consumer
  "An expired lease can count as a failure. These limits keep such events from becoming dead letters."
  {:name     "ledger", :events (vec model/movements), :from_seq 1
   :lease_ms 1000, :retry_ms (repeat 20 100), :max_failures 10000})

;; The client -------------------------------------------------------------------------------------

(defn- rejected? [e code]
  (and (= code (:code (ex-data e))) (rpc/outcome-known? e)))

(defn- transfer!
  "Returns a receipt, or the account that has rejected the transfer."
  [nodes padding {:keys [event note] :as value}]
  (try
    (logs/effect (rpc/insist! nodes "order.transition"
                              {:id         "teller", :event event, :request_id note
                               :attributes (assoc (dissoc value :event) :padding padding)}
                              3000))
    (catch ExceptionInfo e
      (if (rejected? e :invalid_transition)
        {:refused (:order (ex-data e))}
        (throw e)))))

(defn- balances! [node]
  (into {} (map (juxt :id (comp :balance :attributes)))
        (:orders (rpc/ask! node "order.get_many" {:ids model/accounts}))))

(defn- acknowledge!
  "Books `events`, which are the first ones of the lease, and ends the lease. Returns the receipts."
  [nodes note lease events]
  (->> (rpc/insist! nodes "consumer.done"
                    {:name       (:name consumer), :lease lease, :count (count events)
                     :operations (for [event events]
                                   {:op "transition", :id "ledger", :event "book"
                                    :attributes {:entry (:seq event), :note note}})}
                    3000)
       :results
       (mapv (comp logs/effect :receipt))))

(defn- acknowledge-twice!
  "A transient error of the retry proves nothing, but any other one is recorded in place of the receipts."
  [nodes note lease events]
  (let [booked (acknowledge! nodes note lease events)]
    (try
      {:booked booked, :retried (acknowledge! (shuffle nodes) note lease events)}
      (catch ExceptionInfo e
        (cond-> {:booked booked}
          (not (rpc/passing? e)) (assoc :retried (:code (ex-data e))))))))

(defn- book! [nodes {:keys [note limit worker]}]
  (let [{:keys [lease events]} (rpc/insist! nodes "consumer.take"
                                            {:name (:name consumer), :limit limit, :request_id note}
                                            3000)]
    (try
      (case (when lease worker)
        (nil :dies) {}
        :finishes   {:booked (acknowledge! nodes note lease events)}
        :stops      {:booked (acknowledge! nodes note lease (take 1 events))}
        :retries    (acknowledge-twice! nodes note lease events)
        :stalls     (do (Thread/sleep (long (+ (:lease_ms consumer) (rand-int 500))))
                        {:booked (acknowledge! nodes note lease events)}))
      (catch ExceptionInfo e
        (if (rejected? e :not_found)
          {:lost-lease lease}
          (throw e))))))

(defrecord Client [nodes]
  client/Client
  (open!     [this test host] (assoc this :nodes (rpc/nodes test host)))
  (setup!    [_ _]
    (rpc/create-orders! nodes "jepsen-account" model/accounts)
    (rpc/create-orders! nodes "jepsen-bank" ["teller" "ledger"])
    (rpc/insist! nodes "consumer.put" consumer 30000))
  (invoke!   [_ test {:keys [f value] :as op}]
    (rpc/complete op (if (#{:write :book} f) :write :read)
      (assoc op :type :ok
             :value (case f
                      :write   (assoc value :got (transfer! nodes (rpc/padding test) value))
                      :read    {:got {:balances (balances! (first nodes))}}
                      :book    (merge value (book! nodes value))
                      :pending (count (model/unbooked (:events (log/read! (rand-nth nodes)))))
                      :log     (log/read! (rand-nth nodes) :cause :not_done)))))
  (teardown! [_ _])
  (close!    [_ _] (run! rpc/close! nodes)))

;; The workload -----------------------------------------------------------------------------------

(defn- some-worker []
  (condp > (rand) 0.02 :dies, 0.1 :stalls, 0.2 :stops, 0.3 :retries, :finishes))

(defn- operation [note]
  (let [[payer payee] (shuffle model/accounts)]
    (condp > (rand)
      0.2 {:f :read}
      0.6 {:f :book, :value {:note note, :limit (inc (rand-int 10)), :worker (some-worker)}}
      {:f :write, :value {:note  note, :event (rand-nth ["transfer" "try_transfer"])
                          :payer payer, :payee payee, :amount (inc (rand-int 50))}})))

(defn workload [_]
  (let [counter   (atom 0)
        next-note #(str "n" (swap! counter inc))
        drain     #(for [_ model/accounts]
                     {:f :book, :value {:note (next-note), :limit 100, :worker :finishes}})]
    {:client          (->Client nil)
     :generator       (fn [] (operation (next-note)))
     :final-generator (gen/phases
                        (wait/until-settled drain)
                        (final/reads [{:f :read, :final :read}])
                        log/last-read)
     :checker         (judged/by-all {:bank (judged/by model/judge)})}))
