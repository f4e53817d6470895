(ns jepsen.quorder.search
  "Tests that order.list and order.count return exactly the orders that match.

  Clients create orders, and change their state and their indexed tag. Other clients list and count the orders
  with a tag or in some states, reading the list in one large page or in many small ones. models/search.clj compares
  all answers with the list of all events (log.clj).

  A node updates its stored indexes only once every 4,096 events, and scans the newer events directly. Some writes
  change many orders at once, which produces enough events for the test to cover both paths."
  (:require [jepsen [client :as client]
                    [generator :as gen]]
            [jepsen.quorder [judged :as judged]
                            [log :as log]
                            [rpc :as rpc]]
            [jepsen.quorder.models [final :as final]
                                   [log :as logs]
                                   [search :as model]]))

(def machine "jepsen-search")

(defn- id [k] (str "search-" k))

(def busy "The only orders that the operation :many changes. They cause most events, so the last event of another
  order is usually old enough to be in the stored indexes."
  (map #(id (str "busy-" %)) (range 10)))

;; The client -------------------------------------------------------------------------------------

(defn- write! [nodes padding {:keys [id event note] :as value}]
  (let [attributes {:attributes (merge {:note note, :padding padding} (select-keys value [:tag]))
                    :id         id, :request_id note}]
    (logs/effect (if (= "create" event)
                   (rpc/insist! nodes "order.create" (assoc attributes :machine machine) 3000)
                   (rpc/insist! nodes "order.transition" (assoc attributes :event event) 3000)))))

(defn- change-many! [nodes {:keys [ids tags note]}]
  (rpc/insist! nodes "order.batch"
               {:atomic     true
                :request_id note
                :operations (for [[id tag] (map vector ids tags)]
                              {:op "transition", :id id, :event "go", :attributes {:tag tag}})}
               3000)
  nil)

(defn- selection [{:keys [tag states]}]
  (cond-> {:machine machine}
    tag    (assoc :match {:tag tag})
    states (assoc :states states)))

(defn- list!
  "Returns all pages, each with its :seq and the :ids of its orders."
  [node {:keys [limit] :as value}]
  (loop [pages [], cursor nil]
    (let [{:keys [orders applied_seq complete], next-cursor :cursor}
          (rpc/ask! node "order.list" (cond-> (assoc (selection value) :limit limit)
                                        cursor (assoc :cursor cursor)))
          pages (conj pages {:seq applied_seq, :ids (mapv :id orders), :complete (not (false? complete))})]
      (if next-cursor
        (recur pages next-cursor)
        pages))))

(defn- count! [node value]
  (let [{:keys [states total applied_seq complete]} (rpc/ask! node "order.count" (selection value))]
    {:seq applied_seq, :states (update-keys states name), :total total, :complete complete}))

(defrecord Client [nodes orders]
  client/Client
  (open!     [this test host] (assoc this :nodes (rpc/nodes test host)))
  (setup!    [_ _] (rpc/create-orders! nodes machine (concat busy (map id (range orders)))))
  (invoke!   [_ test {:keys [f value] :as op}]
    (rpc/complete op (if (#{:write :many} f) :write :read)
      (assoc op :type :ok
             :value (case f
                      :write (assoc value :got (write! nodes (rpc/padding test) value))
                      :many  (assoc value :got (change-many! nodes value))
                      :list  (assoc value :got (list! (first nodes) value))
                      :count (assoc value :got (count! (first nodes) value))
                      :log   (log/read! (rand-nth nodes))))))
  (teardown! [_ _])
  (close!    [_ _] (run! rpc/close! nodes)))

;; The workload -----------------------------------------------------------------------------------

(defn- some-states []
  (vec (take (inc (rand-int 2)) (shuffle model/states))))

(defn- many-changes [n]
  {:ids  (repeatedly 100 #(rand-nth busy))
   :tags (repeatedly 100 #(rand-nth model/tags))
   :note (str "n" n)})

(defn- operation [n orders]
  (condp > (rand)
    0.02 {:f :write, :value {:id (id (str "new-" n)), :event "create", :note (str "n" n)
                             :tag (rand-nth model/tags)}}
    0.15 {:f :many, :value (many-changes n)}
    0.55 {:f :write, :value (cond-> {:id (id (int (* orders (Math/pow (rand) 3)))), ; A few change often.
                                     :event "go", :note (str "n" n)}
                              (< (rand) 0.7) (assoc :tag (rand-nth (conj model/tags nil))))}
    0.70 {:f :list, :value {:tag (rand-nth model/tags), :limit (rand-nth [3 1000])}}
    0.80 {:f :list, :value {:states (some-states), :limit (rand-nth [3 1000])}}
    0.95 {:f :count, :value {:tag (rand-nth model/tags)}}
    {:f :count, :value {}}))

(defn- judge-size
  "Returns :unknown as :valid? if the run had too few events for the nodes to have used their stored indexes."
  [history]
  (let [events (count (:events (logs/of history)))]
    {:valid? (if (< (* 2 4096) events) true :unknown), :events events}))

(defn workload [{:keys [orders]}]
  (let [counter (atom 0)]
    {:client          (->Client nil orders)
     :generator       (fn [] (operation (swap! counter inc) orders))
     :final-generator (gen/phases
                        (final/reads (concat (for [tag model/tags, f [:list :count]]
                                               {:f f, :value {:tag tag, :limit 1000}, :final [f tag]})
                                             (for [state model/states]
                                               {:f :list, :value {:states [state], :limit 1000}, :final state})
                                             [{:f :count, :value {}, :final :count}]))
                        log/last-read)
     :checker         (judged/by-all {:search (judged/by model/judge), :indexed (judged/by judge-size)})}))
