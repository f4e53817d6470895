(ns jepsen.quorder.damage
  "Corrupts files on a minority of the nodes: flips a bit, or reverts a block to its old content.

  A member with a damaged log rebuilds itself from the others. A member with a damaged store exits, and the nemesis
  runs `quorderd rebuild`, as an operator would."
  (:require [clojure.string :as str]
            [jepsen [control :as c]
                    [nemesis :as n]
                    [util :as util]]
            [jepsen.db :as jepsen.db]
            [jepsen.quorder [db :as db]
                            [rpc :as rpc]]))

(def wait-ms "The longest wait for a repair. It is short, because the node may be cut off." 5000)
(def final-wait-ms "The same after the other faults have ended." 30000)

(defn- revive!
  "Restarts the node if it has exited, and first rebuilds it if its store is damaged."
  [db node]
  (when-not (db/running? node)
    (when (db/ended-by-damage? node)
      (db/rebuild! node))
    (jepsen.db/start! db nil node)))

(defn- blocked?
  "Returns whether the node is paused, or too few other nodes answer to elect the leader that would repair it."
  [voters nodes node]
  (or (db/paused? node)
      (< (count (keep db/self (remove #{node} nodes))) (util/majority voters))))

(defn- repair! [db voters final? {:keys [nodes]} node]
  (rpc/await-repair! {:revive!   #(revive! db node)
                      :complete? #(db/complete? node)
                      :blocked?  #(and (not final?) (blocked? voters nodes node))
                      :wait-ms   (if final? final-wait-ms wait-ms)}))

(defn- damage!
  "Damages one part of a file while the node is down. A new member that has no log yet is not damaged, because
  `quorderd rebuild` could not repair it: an operator would have to remove it and let it join again."
  [db _ node]
  (let [rolls-back? (< (rand) 0.5)]
    (when rolls-back?
      (db/copy-files! node)
      (Thread/sleep 2000)) ; Lets the files change, so that they differ from the copy.
    (jepsen.db/kill! db nil node)
    (let [place (when (db/has-log? node) (db/damage-file! node rolls-back?))]
      (jepsen.db/start! db nil node)
      (if (str/blank? place)
        :nothing-to-damage
        {:damaged place, :by (if rolls-back? :old-block :flipped-bit)}))))

(defn nemesis
  "Handles :damage, which damages one node, and :repair, which repairs all damaged nodes. The last repair has the
  value :final."
  [{:keys [db nodes] faults :nemesis}]
  ;; A damaged member abstains until a leader has repaired it, so the other voters must be a majority. The nemesis
  ;; `members` may leave only three voters.
  (let [voters  (if (:members faults) 3 (count nodes))
        victims (take (quot (dec voters) 2) (shuffle nodes))]
    (reify
      n/Reflection
      (fs [_] #{:damage :repair})
      n/Nemesis
      (setup! [this _] this)
      (invoke! [_ test {:keys [f value] :as op}]
        (assoc op :value (if (= :damage f)
                           (c/on-nodes test [(rand-nth victims)] (partial damage! db))
                           (c/on-nodes test victims (partial repair! db voters (= :final value))))))
      (teardown! [_ _]))))
