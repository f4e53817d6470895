(ns jepsen.quorder.models.final
  "The final reads of a run, after all faults. A checker cannot notice the loss of data that is never read
  again, so a run without these reads proves nothing. Nor does an update without mixed versions.")

(defn reads
  "Returns each of these operations three times, in case an attempt fails. The key :final of an operation identifies
  the data that it reads."
  [operations]
  (apply concat (repeat 3 operations)))

(defn judge
  "The result is unknown unless each final read was answered at least once."
  [history]
  (let [finals   (fn [type] (->> history (filter #(= type (:type %))) (keep :final) set))
        not-read (remove (finals :ok) (finals :invoke))]
    {:valid?   (if (and (seq (finals :invoke)) (empty? not-read)) true :unknown)
     :not-read (vec not-read)}))

;; Mixed versions ---------------------------------------------------------------------------------

(defn- wrote?
  "Returns whether this completed operation has changed an order. Refusals and repeats have the type :ok too."
  [{:keys [type f value]}]
  (and (= :ok type)
       (case f
         :txn
         (some #(= :append (first %)) value)

         (:write :create :move :arm_long :arm_short)
         (some #(and (:to %) (not (:replayed %))) (tree-seq coll? seq value))

         false)))

(def ^:private killed? #{:killed :killed-with-half-segment})

(defn- mixed? [{:keys [running updated]}]
  (and (some updated running) (not-every? updated running)))

(defn- after-result [state [node result]]
  (cond-> state
    (or (killed? result) (#{:paused :not-running} result)) (update :running disj node)
    (#{:started :resumed :updated} result)                 (update :running conj node)
    (= :updated result)                                    (update :updated conj node)))

(defn- after-fault [state {:keys [value]}]
  (let [results (when (map? value) value)]
    (cond-> (reduce after-result state results)
      (mixed? state) (update :mixed-kills + (count (filter killed? (vals results)))))))

(defn- step
  "Each operation of the nemesis appears twice: at its start and at its end. In between, the running nodes are
  unknown. :clients has the processes whose request has met only mixed versions so far."
  [{:keys [in-fault? clients] :as state} {:keys [process type] :as op}]
  (cond
    (= :nemesis process)
    (assoc (cond-> state in-fault? (after-fault op)) :in-fault? (not in-fault?), :clients #{})

    (= :invoke type)
    (cond-> state (and (not in-fault?) (mixed? state)) (update :clients conj process))

    :else
    (cond-> (update state :clients disj process)
      (and (clients process) (wrote? op)) (update :mixed-writes inc))))

(defn judge-update
  "The result is invalid unless a write was acknowledged, and a node was killed, while old and new nodes were running.
  Other faults can keep the old nodes down during an update."
  [nodes history]
  (let [start  {:running (set nodes), :updated #{}, :clients #{}, :mixed-writes 0, :mixed-kills 0}
        counts (select-keys (reduce step start history) [:mixed-writes :mixed-kills])]
    (assoc counts :valid? (every? pos? (vals counts)))))
