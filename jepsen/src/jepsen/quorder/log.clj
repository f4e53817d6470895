(ns jepsen.quorder.log
  "Reads all events of the cluster from its feed. The workloads call this list the log. Of each event, the Jepsen
  history records only the keys that `brief` selects."
  (:require [jepsen.generator :as gen]
            [jepsen.quorder.rpc :as rpc]))

(defn brief [event]
  (merge (select-keys event [:seq :id :version :event :from :to :resources])
         (select-keys (:attributes event) [:amount :balance :entry :held :note :payee :payer :seats :tag])))

(defn read!
  "Returns all :events up to now, and the :epoch. The events also keep `more-keys`."
  [node & more-keys]
  (let [{end :applied_seq} (rpc/ask! node "order.get_many" {:ids ["none"]})]
    (loop [whole {:events []}, from 1]
      (if (< end from)
        whole
        (let [{:keys [events next_seq epoch]} (rpc/ask! node "feed.read"
                                                        {:from_seq from, :limit 1000, :wait_ms 100})]
          (recur {:epoch  epoch
                  :events (into (:events whole) (map #(merge (brief %) (select-keys % more-keys))) events)}
                 next_seq))))))

(def last-read
  "A generator for the end of a test, with which one thread tries to read the log until it succeeds. Gives up after
  a minute, because the cluster may have crashed."
  (->> (gen/repeat {:f :log, :final :log})
       (gen/delay 0.5)
       gen/until-ok
       (gen/on-threads #{0})
       (gen/time-limit 60)))
