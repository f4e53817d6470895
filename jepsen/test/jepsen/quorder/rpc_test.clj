(ns jepsen.quorder.rpc-test
  "Tests the client with a real node, which the script jepsen/check starts."
  (:require [clojure.java.io :as io]
            [clojure.test :refer [deftest is use-fixtures]]
            [jepsen.quorder.rpc :as rpc])
  (:import (clojure.lang ExceptionInfo)))

(def ^:dynamic *node* nil)

(defn- with-node
  "Gives each test a connection to the node, as soon as the node is ready."
  [test]
  (binding [*node* (rpc/node "127.0.0.1")]
    (rpc/insist! [*node*] "machine.put" {:source (slurp (io/resource "machines/jepsen.yaml"))} 60000)
    (test)
    (rpc/close! *node*)))

(use-fixtures :each with-node)

(defn- error-of [f]
  (try
    (f)
    nil
    (catch ExceptionInfo e (ex-data e))))

(deftest a-refusal-tells-why-and-that-it-had-no-effect
  (let [refusal (error-of #(rpc/ask! *node* "order.transition" {:id "none", :event "go"}))]
    (is (= :not_found (:code refusal)))
    (is (false? (:applied refusal)))))

(deftest a-request-id-is-one-effect
  (rpc/create-orders! [*node*] "jepsen" ["once"])
  (let [move  {:id "once", :event "go", :request_id "r1"}
        first (rpc/insist! [*node*] "order.transition" move 60000)
        again (rpc/insist! [*node*] "order.transition" move 60000)]
    (is (= ["A" "B" 2] ((juxt :from :to :version) first)))
    (is (= (assoc first :replayed true) again))))

(deftest answers-find-their-requests
  (let [asked (doall (for [n (range 50)]
                       (future (:what (error-of #(rpc/ask! *node* "order.get" {:id (str "none-" n)}))))))
        limit (future (:field (error-of #(rpc/ask! *node* "order.history" {:id "x", :limit 0}))))]
    (is (every? #{"order"} (map deref asked)))
    (is (= "limit" @limit))))

(deftest histories-come-whole
  (rpc/create-orders! [*node*] "jepsen" ["long"])
  (doseq [part (partition-all 500 (range 2100))]
    (rpc/ask! *node* "order.batch"
              {:atomic true, :operations (for [_ part] {:op "transition", :id "long", :event "add"})}))
  (is (= (range 1 2102) (map :version (rpc/history! *node* {:id "long"})))))

(deftest a-subscription-brings-events
  (rpc/create-orders! [*node*] "jepsen" ["watched"])
  (let [{:keys [seq]} (rpc/ask! *node* "order.transition" {:id "watched", :event "go"})]
    (rpc/ask! *node* "feed.subscribe" {:from_seq seq, :credit 1})
    (is (= ["watched" seq] ((juxt :id :seq) (first (:events (rpc/notification!
                                                              (rpc/connection! *node*) 60000))))))))

(deftest a-node-that-is-not-there-had-no-part-in-it
  (let [nobody (rpc/node "127.0.0.2")] ; The node listens only on 127.0.0.1.
    (is (= {:code :no_connection, :applied false} (error-of #(rpc/ask! nobody "ping" {}))))))

(deftest operations-are-completed-as-they-ended
  (let [fail-with (fn [applied] #(throw (ex-info "" {:code :timeout, :applied applied})))
        type-of   (fn [kind f] (:type (rpc/complete {:type :invoke} kind (f))))]
    (is (= :fail (type-of :write (fail-with false))))
    (is (= :info (type-of :write (fail-with nil))))
    (is (= :fail (type-of :read (fail-with nil))))))
