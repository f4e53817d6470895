(ns jepsen.quorder.members
  "Members leave the cluster, join it again, and replace each other.

  A removed member runs until it learns of its removal, which other faults may prevent. Its data is deleted
  only when it joins again as a new member."
  (:require [jepsen [control :as c]
                    [nemesis :as n]
                    [util :as util]]
            [jepsen.quorder [db :as db]
                            [rpc :as rpc]])
  (:import (clojure.lang ExceptionInfo)))

;; `places` maps each node to its membership status:
;;   {:id ID}                 the node is member ID
;;   {:id ID, :leaving true}  its removal was requested, but the outcome is unknown
;;   :joining                 it is joining the cluster
;;   nil                      it is not a member

(defn- change!
  "Sends the request member.change. Returns :done, :refused or :unknown. If the outcome is :unknown, the
  same call can be repeated."
  [{:keys [nodes]} params]
  (let [nodes (mapv rpc/node (shuffle nodes))]
    (try
      (rpc/insist! nodes "member.change" params 4000)
      :done
      (catch ExceptionInfo e
        (if (= :bad_request (:code (ex-data e))) :refused :unknown))
      (finally (run! rpc/close! nodes)))))

(defn- take-out!
  "Removes the member on `node`. The :action in `params` is either remove or replace."
  [places test node params]
  (let [outcome (change! test (assoc params :id (:id (@places node))))]
    (case outcome
      :done    (swap! places assoc node nil)
      :unknown (swap! places assoc-in [node :leaving] true)
      :refused nil)
    (if (= :done outcome) :left outcome)))

(defn- begin-to-join! [places db test node]
  (when-not (@places node)
    (c/on-nodes test [node] (partial db/join! db))
    (swap! places assoc node :joining)))

(defn- await-vote! [places node wait-ms]
  (let [vote #(let [{:keys [id role]} (db/self node)]
                (if (= "voter" role) id (throw (ex-info "It has no vote yet." {}))))]
    (try
      (swap! places assoc node {:id (util/await-fn vote {:retry-interval 100, :timeout wait-ms
                                                         :log-interval 60000})})
      :joined
      (catch ExceptionInfo _ :joining))))

(defn- settled? [place]
  (and (:id place) (not (:leaving place))))

(defn- leave! [places test node]
  {node (take-out! places test node {:action "remove"})})

(defn- join! [places db test node wait-ms]
  (when (:leaving (@places node))
    (leave! places test node))
  {node (if (:id (@places node))
          :unknown
          (do (begin-to-join! places db test node)
              (await-vote! places node wait-ms)))})

(defn- replace! [places db test node by]
  (begin-to-join! places db test by)
  (let [outcome (take-out! places test node {:action "replace", :address (db/address by)})]
    {node (if (= :left outcome) :replaced outcome)
     by   (await-vote! places by 3000)}))

(defn- one-of
  "Chooses the member to remove: the leader in half of the calls, otherwise the first of `members`."
  [members]
  (or (when (< (rand) 0.5)
        (some #(when (= "leader" (:state (db/self %))) %) members))
      (first members)))

(defn nemesis
  "Handles :leave, :replace and :join. If the :value of the operation is :all, every node that is not
  a member joins."
  [{:keys [db nodes]}]
  (let [places (atom (zipmap nodes (for [id (rest (range))] {:id id})))]
    (reify
      n/Reflection
      (fs [_] #{:leave :join :replace})
      n/Nemesis
      (setup! [this _] this)
      (invoke! [_ test {:keys [f value] :as op}]
        (let [{members true, others false} (group-by (comp boolean settled? @places) (shuffle nodes))]
          (assoc op :value
                 (cond
                   (= :all value)
                   (into {} (map #(join! places db test % 20000)) others)

                   (and others (= :join f))
                   (join! places db test (first others) 3000)

                   (and others (= :replace f) (not (:id (@places (first others)))))
                   (replace! places db test (one-of members) (first others))

                   (< (util/majority (count nodes)) (count members))
                   (leave! places test (one-of members))

                   :else :few-members))))
      (teardown! [_ _]))))
