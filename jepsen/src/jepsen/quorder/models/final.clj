(ns jepsen.quorder.models.final
  "The final reads of a run, after all faults. A checker cannot notice the loss of data that is never read
  again, so a run without these reads proves nothing.")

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
