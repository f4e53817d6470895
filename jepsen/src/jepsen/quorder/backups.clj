(ns jepsen.quorder.backups
  "Creates backups of the running cluster, and restores the cluster from them."
  (:require [clojure.java [io :as io]
                          [shell :refer [sh]]]
            [clojure.string :as str]
            [jepsen [control :as c]
                    [db :as jepsen.db]
                    [nemesis :as n]
                    [store :as store]]
            [jepsen.quorder.db :as db]))

(defn- back-up!
  "Creates a backup. Gives up after 5 s, because the other faults continue and may leave no majority."
  [ctl {:keys [nodes]} file]
  (let [{:keys [exit]} (sh "timeout" "5" ctl "--endpoints" (str/join "," (map db/address nodes))
                           "backup" "create" (str file))]
    (if (zero? exit) :backed-up :failed)))

(defn- restore!
  "Restores the cluster from a backup. Kills all nodes before it restores the first one."
  [db test file]
  (if (.exists (io/file file))
    (do (c/on-nodes test (partial jepsen.db/kill! db))
        (c/on-nodes test (partial db/restore! db file))
        (c/on-nodes test (partial jepsen.db/start! db))
        :restored)
    :no-backup))

(defn nemesis
  "Handles :back-up, and :restore, which uses the last backup."
  [{:keys [db ctl]}]
  (reify
    n/Reflection
    (fs [_] #{:back-up :restore})
    n/Nemesis
    (setup! [this _] this)
    (invoke! [_ test {:keys [f] :as op}]
      (let [file (store/path! test "backup.tar")]
        (assoc op :value {:cluster (case f
                                     :back-up (back-up! ctl test file)
                                     :restore (restore! db test file))})))
    (teardown! [_ _])))
