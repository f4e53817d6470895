(ns jepsen.quorder.update
  "Performs a rolling update under load. The nodes begin with the program of an earlier release (--old), and are
  restarted with the new one, one after the other. Then `cluster.upgrade` raises the cluster's level, which enables
  the features of the new release."
  (:require [jepsen [control :as c]
                    [nemesis :as n]
                    [util :as util]]
            [jepsen.quorder [db :as db]
                            [rpc :as rpc]])
  (:import (clojure.lang ExceptionInfo)))

(defn- upgrade!
  "Raises the level of the cluster. This fails until all members have reported that they support the new level,
  which takes a moment after the start of a member."
  [{:keys [nodes]} wait-ms]
  (let [nodes (mapv rpc/node nodes)]
    (try
      (util/await-fn #(rpc/insist! nodes "cluster.upgrade" {} wait-ms)
                     {:retry-interval 200, :log-interval 60000, :timeout wait-ms})
      :upgraded
      (catch ExceptionInfo _ :not-upgraded)
      (finally (run! rpc/close! nodes)))))

(defn- update-next!
  "Updates one more node, or upgrades the cluster after the last one."
  [{:keys [db]} test waiting wait-ms]
  (if-let [node (first @waiting)]
    (do (c/on-nodes test [node] (partial db/update! db))
        (swap! waiting rest)
        {node :updated})
    {:cluster (upgrade! test wait-ms)}))

(defn nemesis
  "Handles :update, which updates one node or raises the level. The value :all does all remaining steps."
  [{:keys [nodes] :as opts}]
  (let [waiting (atom (shuffle nodes))]
    (reify
      n/Reflection
      (fs [_] #{:update})
      n/Nemesis
      (setup! [this _] this)
      (invoke! [_ test {:keys [value] :as op}]
        (assoc op :value
               (if (= :all value)
                 (into {} (repeatedly (inc (count @waiting)) #(update-next! opts test waiting 20000)))
                 (update-next! opts test waiting 3000)))) ; A short wait: a fault may have stopped a member.
      (teardown! [_ _]))))
