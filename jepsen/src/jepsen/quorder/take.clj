(ns jepsen.quorder.take
  "Tests a work queue: no two workers may get the same order, and no order may block another.

  The attribute `lane` divides the orders into two groups. A worker takes up to three orders of one group with
  order.take and finishes them. The queue begins with a backlog in a third lane, which no worker wants. Some orders
  are `held` at first, and refuse takes until their client releases them.

  Some workers die, and some answers are lost. Then a timeout returns the orders to the queue, in lane b with a
  backoff. At the end the queue is drained, and models/take.clj checks all events."
  (:require [jepsen [client :as client]
                    [generator :as gen]]
            [jepsen.quorder [judged :as judged]
                            [log :as log]
                            [rpc :as rpc]
                            [wait :as wait]]
            [jepsen.quorder.models [final :as final]
                                   [log :as logs]
                                   [take :as model]])
  (:import (clojure.lang ExceptionInfo)))

(def lanes ["a" "b"])
(def backlog "More than the 5,000 orders that a take examines below cluster level 10." 6000)
(def backlog-batch 500)
(def held-ms-max 300)

;; The client -------------------------------------------------------------------------------------

(defn- create-backlog!
  "Every client calls this, and only the first call has an effect."
  [nodes]
  (doseq [batch (partition-all backlog-batch (range backlog))]
    (rpc/insist! nodes "order.batch"
                 {:atomic     true
                  :request_id (str "backlog-" (first batch))
                  :operations (for [n batch]
                                {:op "create", :id (str model/backlog-prefix n), :machine "jepsen-queue"
                                 :attributes {:lane "closed", :held false}})}
                 30000)))

(defn- create! [nodes padding {:keys [note lane held]}]
  (logs/effect (rpc/insist! nodes "order.create"
                            {:id         (str "job-" note), :machine "jepsen-queue", :request_id note
                             :attributes {:note note, :lane lane, :held held, :padding padding}}
                            3000)))

(defn- release!
  "Releases a held order, after giving takes some time to skip it. Returns the receipt, or nil after an error."
  [nodes id]
  (Thread/sleep (long (rand-int held-ms-max)))
  (try
    (logs/effect (rpc/insist! nodes "order.transition" {:id id, :event "release", :request_id "release"} 3000))
    (catch ExceptionInfo _ nil)))

(defn- take! [node padding {:keys [note lane limit wait-ms backoff]}]
  (->> (rpc/ask! node "order.take"
                 (cond-> {:machine    "jepsen-queue", :state "WAITING", :event "take", :match {:lane lane}
                          :attributes {:note note, :padding padding}
                          :limit      limit, :wait_ms wait-ms, :timeout_ms rpc/timeout-ms}
                   backoff (assoc :failed "give_back", :retry_ms [model/backoff-ms]))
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
  (setup!    [_ test]
    (when-not (:old test) ; The backlog would block the takes of an earlier release.
      (create-backlog! nodes)))
  (invoke!   [_ test {:keys [f value] :as op}]
    (rpc/complete op (if (#{:log :pending} f) :read f)
      (assoc op :type :ok
             :value (case f
                      :log     (log/read! (rand-nth nodes) :at)
                      :pending (count (model/left-over (:events (log/read! (rand-nth nodes)))))
                      :write   (let [got (create! nodes (rpc/padding test) value)]
                                 (assoc value :got got, :released (when (:held value)
                                                                    (release! nodes (:id got)))))
                      :take    (let [value (assoc value :backoff (and (= "b" (:lane value)) (not (:old test))))
                                     got   (take! (first nodes) (rpc/padding test) value)]
                                 (assoc value :got got, :finished (when-not (:dies value)
                                                                    (finish! nodes got))))))))
  (teardown! [_ _])
  (close!    [_ _] (run! rpc/close! nodes)))

;; The workload -----------------------------------------------------------------------------------

(defn- note-of
  "All notes have one length. A take with a longer one would rescan the queue, and so hide a forgotten order."
  [n]
  (format "n%08d" n))

(defn- operation [n]
  (let [value {:note (note-of n), :lane (rand-nth lanes)}]
    (if (< (rand) 0.4)
      {:f :write, :value (assoc value :held (< (rand) 0.3))}
      {:f :take, :value (assoc value :limit (inc (rand-int 3)), :wait-ms (rand-nth [0 0 100 1000])
                               :dies (< (rand) 0.1))})))

(defn workload [_]
  (let [counter (atom 0)
        next-n  #(swap! counter inc)
        drain   #(for [lane lanes]
                   {:f :take, :value {:note (note-of (next-n)), :lane lane, :limit 100, :wait-ms 500}})]
    {:client          (->Client nil)
     :generator       (fn [] (operation (next-n)))
     :final-generator (gen/phases (wait/until-settled drain) log/last-read)
     :checker         (judged/by-all {:take (judged/by model/judge)})}))
