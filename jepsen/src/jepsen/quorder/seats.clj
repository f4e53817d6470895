(ns jepsen.quorder.seats
  "Orders never hold more of a resource than its capacity, and release everything at the end.

  Clients make orders reserve scarce seats, and change how many seats an order holds. An event or a timeout releases
  the seats. Other clients read the number of free seats. models/seats.clj checks all answers against the events in
  the feed.

  Three kinds of seats change all the time. Many others change rarely, so a restarted node must find their last
  change in its store."
  (:require [jepsen [client :as client]
                    [generator :as gen]]
            [jepsen.quorder [judged :as judged]
                            [log :as log]
                            [rpc :as rpc]
                            [wait :as wait]]
            [jepsen.quorder.models [final :as final]
                                   [log :as logs]
                                   [seats :as model]])
  (:import (clojure.lang ExceptionInfo)))

(defn- id [k] (str "seats-" k))

(def popular "The capacities of the seats that half of the requests ask for." {:front 3, :middle 5, :back 7})
(def rare (into {} (for [row (range 60)] [(keyword (str "row-" row)) 3])))
(def capacity (merge popular rare))

;; The client -------------------------------------------------------------------------------------

(defn- write!
  "Returns a receipt, or the rejection of an order that wanted too many seats."
  [nodes padding {:keys [id event note seats]}]
  (try
    (logs/effect (rpc/insist! nodes "order.transition"
                              {:id         id, :event event, :request_id note
                               :attributes (cond-> {:note note, :padding padding}
                                             seats (assoc :seats seats))}
                              3000))
    (catch ExceptionInfo e
      (let [{:keys [code applied] :as details} (ex-data e)]
        (if (and (= :insufficient code) (false? applied))
          {:refused code, :resource (:resource details), :available (:available details)}
          (throw e))))))

(defn- look! [node]
  (let [{:keys [resources applied_seq]} (rpc/ask! node "resource.get"
                                                  {:kind "seat", :names (keys capacity)})]
    {:seq applied_seq, :left (into {} (map (juxt (comp keyword :name) :available)) resources)}))

(defrecord Client [nodes orders]
  client/Client
  (open!     [this test host] (assoc this :nodes (rpc/nodes test host)))
  (setup!    [_ _]
    (rpc/create-orders! nodes "jepsen-seats" (map id (range orders)))
    (doseq [[seat capacity] capacity]
      (rpc/insist! nodes "resource.put" {:kind "seat", :name (name seat), :capacity capacity} 30000)))
  (invoke!   [_ test {:keys [f value] :as op}]
    (rpc/complete op (if (= :write f) :write :read)
      (assoc op :type :ok
             :value (case f
                      :write   (assoc value :got (write! nodes (rpc/padding test) value))
                      :look    {:got (look! (first nodes))}
                      :pending (rpc/count-deadlines! (rand-nth nodes) (map id (range orders)))
                      :log     (log/read! (rand-nth nodes))))))
  (teardown! [_ _])
  (close!    [_ _] (run! rpc/close! nodes)))

;; The workload -----------------------------------------------------------------------------------

(defn- some-seats []
  (into {} (for [kinds (repeatedly (inc (rand-int 2)) #(rand-nth [popular rare]))]
             [(rand-nth (keys kinds)) (inc (rand-int 3))])))

(defn- operation [n orders]
  (let [value {:id (id (rand-int orders)), :note (str "n" n)}]
    (condp > (rand)
      0.3 {:f :look}
      0.8 {:f :write, :value (assoc value :event "hold", :seats (some-seats))}
      {:f :write, :value (assoc value :event "release")})))

(defn workload [{:keys [orders]}]
  (let [counter (atom 0)]
    {:client          (->Client nil orders)
     :generator       (fn [] (operation (swap! counter inc) orders))
     :final-generator (gen/phases
                        (wait/until-settled)
                        (final/reads [{:f :look, :final :look}])
                        log/last-read)
     :checker         (judged/by-all {:seats (judged/by (partial model/judge capacity))})}))
