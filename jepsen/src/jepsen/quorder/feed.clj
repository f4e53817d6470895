(ns jepsen.quorder.feed
  "Each watcher receives every event once and in order.

  Some threads write. The others watch the feed for a short time, again and again. Each time they use either feed.read
  or a subscription, which they end by closing its connection. Each watcher continues from its last position, often on
  another node. Some watch only events that lead to state B. At the end one more event is written, and all watchers
  continue until they are past it."
  (:require [jepsen [client :as client]
                    [generator :as gen]]
            [jepsen.quorder [judged :as judged]
                            [log :as log]
                            [rpc :as rpc]]
            [jepsen.quorder.models [feed :as model]
                                   [log :as logs]])
  (:import (clojure.lang ExceptionInfo)))

(defn- id [k] (str "feed-" k))

;; The client -------------------------------------------------------------------------------------

(defn- read-feed!
  "Reads the feed for `for-ms`. Calls (got events next-seq) for each answer."
  [node params from for-ms got]
  (let [end (+ (System/currentTimeMillis) for-ms)]
    (loop [from from]
      (let [left (- end (System/currentTimeMillis))]
        (when (pos? left)
          (let [{:keys [events next_seq]} (rpc/ask! node "feed.read" (assoc params :from_seq from
                                                                            :wait_ms left, :limit 20)
                                                    (+ left rpc/patience-ms))]
            (got events next_seq)
            (recur next_seq)))))))

(defn- subscribe!
  "Like read-feed!, but with a subscription, on a separate connection that is closed at the end."
  [{:keys [host]} params from for-ms got]
  (let [node (rpc/node host)
        end  (+ (System/currentTimeMillis) for-ms)]
    (try
      (let [{:keys [subscription]} (rpc/ask! node "feed.subscribe"
                                             (assoc params :from_seq from, :credit 10))]
        (loop []
          (let [left (- end (System/currentTimeMillis))]
            (when (pos? left)
              (when-let [{:keys [events next_seq]} (rpc/notification! (rpc/connection! node) left)]
                (got events next_seq)
                (rpc/notify! (rpc/connection! node) "feed.credit"
                             {:subscription subscription, :credit (max 1 (count events))}))
              (recur)))))
      (finally (rpc/close! node)))))

(defn- watch!
  "Watches for `for-ms`, from the last position of this thread. Returns the events received, even if an error ended
  the watch."
  [node positions thread for-ms]
  (let [events (atom [])
        from   (get @positions thread 1)
        got    (fn [more next-seq]
                 (swap! events into (map log/brief more))
                 (swap! positions assoc thread next-seq))
        how    (rand-nth [read-feed! subscribe!])
        error  (try
                 (how node (model/select thread) from for-ms got)
                 nil
                 (catch ExceptionInfo e (:code (ex-data e))))]
    {:from from, :next (get @positions thread from), :events @events, :host (:host node), :error error}))

(defn- catch-up!
  "Watches the feed on random nodes until the event with the seq `mark` has arrived, for half a minute at
  most."
  [nodes positions thread mark]
  (loop [parts [], tries 60]
    (if (or (< mark (get @positions thread 1)) (zero? tries))
      {:events (vec (mapcat :events parts)), :next (get @positions thread 1)}
      (recur (conj parts (watch! (rand-nth nodes) positions thread 500)) (dec tries)))))

(defn- write! [nodes padding {:keys [order event note]}]
  (logs/effect (rpc/insist! nodes "order.transition"
                            {:id (id order), :event event, :request_id note
                             :attributes {:note note, :padding padding}}
                            5000)))

;; `positions` maps a thread to its next position; `mark` is the seq of the test's final write.
(defrecord Client [nodes orders positions mark]
  client/Client
  (open!     [this test host] (assoc this :nodes (rpc/nodes test host)))
  (setup!    [_ _] (rpc/create-orders! nodes "jepsen" (map id (range orders))))
  (invoke!   [_ test {:keys [f value process] :as op}]
    (let [thread (mod process (:concurrency test))
          node   (rand-nth (conj nodes (first nodes)))] ; Prefers its own node a little.
      (rpc/complete op :write
        (let [got (case f
                    (:write :mark) {:got (write! nodes (rpc/padding test) value)}
                    :watch         (watch! node positions thread (+ 100 (rand-int 2000)))
                    :catch-up      (catch-up! nodes positions thread @mark))]
          (when (= :mark f)
            (reset! mark (:seq (:got got))))
          (assoc op :type :ok, :value (merge value got {:thread thread}))))))
  (teardown! [_ _])
  (close!    [_ _] (run! rpc/close! nodes)))

;; The workload -----------------------------------------------------------------------------------

(defn workload [{:keys [orders]}]
  (let [notes (atom 0)
        write (fn [] {:f :write, :value {:order (rand-int orders), :event (rand-nth ["go" "back" "add"])
                                         :note  (str "n" (swap! notes inc))}})]
    {:client          (->Client nil orders (atom {}) (atom nil))
     :generator       (gen/reserve model/watchers (gen/repeat {:f :watch}) write)
     :final-generator (gen/phases
                        (->> (gen/repeat {:f :mark, :value {:order 0, :event "add", :note "mark"}})
                             gen/until-ok
                             (gen/time-limit 60))
                        (gen/on-threads #(and (integer? %) (< % model/watchers))
                                        (gen/each-thread (gen/once {:f :catch-up}))))
     :checker         (judged/by model/judge)}))
