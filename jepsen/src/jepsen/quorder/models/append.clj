(ns jepsen.quorder.models.append
  "Checks that the final lists have all acknowledged appends. Elle alone would miss most lost appends: it looks
  for cycles between transactions, and an append that no transaction has read rarely causes a cycle.")

(defn- lists
  "Returns the final list of each key. This is the longest list that a final read (a read after all faults) returned."
  [history]
  (->> (for [{:keys [type final value]} history
             :when (and final (= :ok type))
             [_ k elements] value]
         {k (vec elements)})
       (apply merge-with (partial max-key count))))

(defn judge
  "Returns the verdict for a history. Ignores keys without a final read, because they cannot show a loss. If a run
  has such a key, the checker in final.clj makes its verdict unknown."
  [history]
  (let [lists    (lists history)
        appended (for [{:keys [type value]} history
                       :when (= :ok type)
                       [f k element] value
                       :when (= :append f)]
                   [k element])
        present  (set (for [[k elements] lists, element elements] [k element]))
        lost     (filter #(and (contains? lists (first %)) (not (present %))) appended)]
    {:valid?     (cond (seq lost) false, (and lists (seq appended)) true, :else :unknown)
     :appended   (count appended)
     :lost-count (count lost)
     :lost       (take 5 lost)}))
