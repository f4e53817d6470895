(ns jepsen.quorder.jumps
  "The faults `jump` and `right-jump`. Both follow a fixed plan, because random choices omit cases in a short run."
  (:require [clojure.java.shell :refer [sh]]
            [clojure.string :as str]
            [jepsen [control :as c]
                    [generator :as gen]
                    [nemesis :as n]]
            [jepsen.nemesis.combined :as nc]
            [jepsen.quorder.db :as db]
            [jepsen.quorder.models.clocks :as clocks])
  (:import (java.time Instant)
           (java.time.temporal ChronoUnit)))

(defn- accept!
  "Accepts the control node's time, as an operator would."
  [ctl {:keys [nodes]}]
  (let [{:keys [exit out err]} (sh ctl "--endpoints" (str/join "," (map db/address nodes))
                                   "clock" "accept" (str (.truncatedTo (Instant/now) ChronoUnit/SECONDS)))]
    (if (and (zero? exit) (str/includes? out "is accepted")) :accepted (str out err))))

(defn- nemesis
  "Handles the operations `fs`. Except for :accept-time, each sets the clocks of its target :ahead-s seconds ahead."
  [{:keys [db ctl]} fs]
  (reify
    n/Reflection
    (fs [_] fs)
    n/Nemesis
    (setup! [this _] this)
    (invoke! [_ test {:keys [f value ahead-s] :as op}]
      (assoc op
             :value   (if (= :accept-time f)
                        {:cluster (accept! ctl test)}
                        (c/on-nodes test (nc/db-nodes test db value) (partial db/set-clock! db ahead-s)))
             :done-at (* 1000 (System/currentTimeMillis))))
    (teardown! [_ _])))

(defn wrong-package
  "Makes each of the jumps in turn, and takes it back."
  [{:keys [interval], faults :nemesis, :as opts}]
  (let [return {:type :info, :f :return-clock, :value :all, :ahead-s 0}
        jumps  (for [[target ahead-s] (cycle (shuffle (clocks/jumps faults)))]
                 {:type :info, :f :jump-clock, :value target, :ahead-s ahead-s})]
    {:nemesis         (nemesis opts #{:jump-clock :return-clock})
     :generator       (gen/delay interval (gen/flip-flop jumps (gen/repeat return)))
     :final-generator return
     :perf            #{{:name "jump", :start #{:jump-clock}, :stop #{:return-clock}, :color "#C0C0E0"}}}))

(defn right-package
  "Corrects one clock after the other, and then accepts the time. :majority? marks the step that starts the doubt."
  [{:keys [interval nodes] :as opts}]
  (let [correct (fn [i node]
                  {:type :info, :f :correct-clock, :value [node], :ahead-s 0, :majority? (= i (quot (count nodes) 2))})
        accept  {:type :info, :f :accept-time}]
    {:nemesis         (nemesis opts #{:correct-clock :accept-time})
     :generator       (gen/delay interval (conj (vec (map-indexed correct (shuffle nodes))) accept))
     :final-generator [{:type :info, :f :correct-clock, :value :all, :ahead-s 0} accept]
     :perf            #{{:name "right jump", :start #{:correct-clock}, :stop #{:accept-time}, :color "#C0E0C0"}}}))
