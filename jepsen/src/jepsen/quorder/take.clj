(ns jepsen.quorder.take
  "Tests a work queue: no two workers may get the same order, and every order must be finished.

  The attribute `lane` divides the orders into two groups. A worker takes up to three orders of one group with
  order.take and finishes them. Some workers die, and some answers are lost. Then a timeout returns the orders
  to the queue. At the end all remaining orders are taken, and models/take.clj checks all events."
  (:require [jepsen [client :as client]
                    [generator :as gen]]
            [jepsen.quorder [judged :as judged]
                            [log :as log]
                            [rpc :as rpc]]
            [jepsen.quorder.models [final :as final]
                                   [log :as logs]
                                   [take :as model]])
  (:import (clojure.lang ExceptionInfo)))

;; The client -------------------------------------------------------------------------------------

(defn- create! [nodes padding {:keys [note lane]}]
  (logs/effect (rpc/insist! nodes "order.create"
                            {:id         (str "job-" note), :machine "jepsen-queue", :request_id note
                             :attributes {:note note, :lane lane, :padding padding}}
                            3000)))

(defn- take! [node padding {:keys [note lane limit wait-ms]}]
  (->> (rpc/ask! node "order.take"
                 {:machine    "jepsen-queue", :state "WAITING", :event "take", :match {:lane lane}
                  :attributes {:note note, :padding padding}
                  :limit      limit, :wait_ms wait-ms, :timeout_ms rpc/timeout-ms}
                 (+ wait-ms rpc/patience-ms))
       :orders
       (mapv #(select-keys % [:id :version]))))

(defn- finish!
  "Finishes the orders, and returns the receipts. An order that has meanwhile returned to the queue has no receipt."
  [nodes taken]
  (when (seq taken)
    (try
      (->> (rpc/insist! nodes "order.batch"
                        {:atomic     false
                         :operations (for [{:keys [id version]} taken]
                                       {:op "transition", :id id, :event "finish"
                                        :expect_version version, :request_id (str "finish-" version)})}
                        3000)
           :results
           (keep :receipt)
           (mapv logs/effect))
      (catch ExceptionInfo _ nil))))

(defrecord Client [nodes]
  client/Client
  (open!     [this test host] (assoc this :nodes (rpc/nodes test host)))
  (setup!    [_ _])
  (invoke!   [_ test {:keys [f value] :as op}]
    (rpc/complete op (if (= :log f) :read f)
      (assoc op :type :ok
             :value (case f
                      :log   (log/read! (rand-nth nodes))
                      :write (assoc value :got (create! nodes (rpc/padding test) value))
                      :take  (let [got (take! (first nodes) (rpc/padding test) value)]
                               (assoc value :got got, :finished (when-not (:dies value)
                                                                  (finish! nodes got))))))))
  (teardown! [_ _])
  (close!    [_ _] (run! rpc/close! nodes)))

;; The workload -----------------------------------------------------------------------------------

(defn- operation [n]
  (let [value {:note (str "n" n), :lane (rand-nth ["a" "b"])}]
    (if (< (rand) 0.4)
      {:f :write, :value value}
      {:f :take, :value (assoc value :limit (inc (rand-int 3)), :wait-ms (rand-nth [0 0 100 1000])
                               :dies (< (rand) 0.1))})))

(defn workload [_]
  (let [counter (atom 0)
        next-n  #(swap! counter inc)
        the-rest (for [_ (range 20), lane ["a" "b"]]
                   (fn [] {:f :take, :value {:note (str "n" (next-n)), :lane lane, :limit 100
                                             :wait-ms 0}}))]
    {:client          (->Client nil)
     :generator       (fn [] (operation (next-n)))
     :final-generator (gen/phases
                        (gen/sleep 2) ; Timeouts return the orders of dead workers.
                        (map gen/once the-rest)
                        (gen/sleep 2)
                        (map gen/once the-rest)
                        log/last-read)
     :checker         (judged/by-all {:take (judged/by model/judge)})}))
