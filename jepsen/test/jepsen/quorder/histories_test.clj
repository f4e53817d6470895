(ns jepsen.quorder.histories-test
  "The models must give the expected result for recorded histories of real runs."
  (:require [clojure.edn :as edn]
            [clojure.java.io :as io]
            [clojure.string :as str]
            [clojure.test :refer [are deftest is testing]]
            [jepsen.quorder.linearizable :as linearizable]
            [jepsen.quorder.models [append :as append]
                                   [bank :as bank]
                                   [clocks :as clocks]
                                   [feed :as feed]
                                   [final :as final]
                                   [once :as once]
                                   [restore :as restore]
                                   [search :as search]
                                   [seats :as seats]
                                   [take :as take]
                                   [timers :as timers]]))

(def models
  "Maps workloads to their models. Real runs also check `append` with Elle, which is omitted here because it needs
  Jepsen."
  {"append"    append/judge
   "bank"      bank/judge
   "feed"      feed/judge
   "once"      once/judge
   "order-cas" linearizable/judge
   "restore"   restore/judge
   "search"    search/judge
   "seats"     (partial seats/judge {:front 3, :middle 5, :back 7})
   "take"      take/judge
   "timers"    timers/judge})

(defn- history
  "Returns a recorded history of this workload, from a correct server if `kind` is \"valid\", or from a server with a
  deliberate bug if it is \"invalid\"."
  [kind workload]
  (->> (slurp (io/file "histories" kind (str workload ".edn")))
       str/split-lines
       (mapv edn/read-string)))

(deftest sound-servers
  (doseq [[workload judge] models
          :let [history (history "valid" workload)]]
    (testing workload
      (is (true? (:valid? (judge history))))
      (when-not (= "feed" workload) ; This workload has no final reads to check.
        (is (true? (:valid? (final/judge history)))))
      (testing "without any answer"
        (is (= :unknown (:valid? (judge (filter #(= :invoke (:type %)) history)))))))))

(deftest timers-that-have-followed-a-wrong-clock
  (let [history (history "valid" "timers")
        last-at (apply max (map :at (mapcat (comp :events :value) history)))
        read-at (fn [at] (timers/judge (map #(cond-> % (= :history (:f %)) (assoc-in [:value :read-at] at)) history)))]
    (is (true? (:valid? (read-at last-at))))
    (is (= #{:from-the-future} (set (map :fault (:wrong (read-at (- last-at (* clocks/hour-s 1000000))))))))))

(deftest timers-after-a-right-jump
  (let [now    (* 3 clocks/hour-s 1000000)
        later  (+ now timers/notice-us 1)
        step   {:process :nemesis, :type :info, :f :correct-clock, :done-at now}
        faults (fn [majority? type began-at armed-at]
                 (->> [(assoc step :majority? majority?)
                       {:type type, :f :arm_long, :value {:order 0, :note "n1"}, :began-at began-at}
                       {:type  :ok, :f :history
                        :value {:order  0
                                :events [{:event "arm_long", :to "LONG", :at armed-at, :request_id "n1"}
                                         {:event "fire", :to "IDLE", :at (+ later 3000000), :actor "timer"}]}}]
                      timers/judge :wrong (map :fault)))]
    (are [expected majority? type began-at armed-at] (= expected (faults majority? type began-at armed-at))
      []               true  :ok   later later
      [:from-the-past] true  :ok   later 0
      [:from-the-past] true  :info later 0
      []               true  :ok   now   0    ; The leader may not have noticed the jump.
      []               false :ok   later 0))) ; One corrected clock has no effect.

(deftest wrong-clocks
  (let [texts (fn [faults] (for [[target ahead-s] (clocks/jumps faults)] [target (clocks/text ahead-s)]))
        on    (fn [text] [[:one text] [:majority text] [:all text]])]
    (is (= (concat (on "+03h") (on "+01y")) (texts #{:jump :pause})))
    (is (= (on "+01y") (texts #{:jump :kill}))))
  (is (= ["-004" "+000" "-03h"] (map clocks/text [-4 (clocks/initial-s #{:jump}) (clocks/initial-s #{:right-jump})]))))

(deftest appends-that-were-not-read-again
  (let [appends (for [k [1 2]] {:type :ok, :value [[:append k 7]]})
        read    (fn [elements] {:type :ok, :final [1], :value [[:r 1 elements]]})]
    (is (= [] (:lost (append/judge (conj appends (read [7]))))))
    (is (= [[1 7]] (:lost (append/judge (conj appends (read nil))))))))

(deftest servers-with-a-mistake
  (doseq [[workload judge] models]
    (testing workload
      (is (false? (:valid? (judge (history "invalid" workload))))))))

;; The bank ---------------------------------------------------------------------------------------

(deftest recorded-bank-bugs
  (is (= [:booked-twice] (keys (:faults (bank/judge (history "invalid" "bank"))))))
  (is (contains? (:faults (bank/judge (history "invalid" "bank-effects"))) :missing-effect)))

(defn- change-first [items match? change]
  (let [[before [item & after]] (split-with (complement match?) items)]
    (vec (concat before [(change item)] after))))

(deftest one-wrong-value-invalidates-a-bank-history
  (let [valid    (history "valid" "bank")
        response (fn [match? & change]
                   (change-first valid (comp match? :value) #(apply update % :value change)))
        event    (fn [match? f & args] (response :events update :events change-first match? #(apply f % args)))
        newest   (apply max (keep :entry (some (comp :events :value) valid)))
        stale    [{:process 0, :type :invoke, :f :read, :index (count valid)}
                  {:process 0, :type :ok, :f :read, :index (inc (count valid))
                   :value   {:got {:balances bank/opening-balances}}}]]
    (are [fault changed] (contains? (:faults (bank/judge changed)) fault)
      :missing-effect         (event :cause assoc :event "close")
      :unexpected-effect      (event :cause update :balance inc)
      :wrong-transfer         (event :not_done dissoc :not_done)
      :wrong-transfer         (event :not_done assoc :event "transfer")
      :write-and-log-differ   (event :payer dissoc :note)
      :wrong-read             (response (comp :balances :got) update-in [:got :balances "account-0"] inc)
      :wrong-read             (into valid stale)
      :wrong-rejection        (response (comp :refused :got) assoc :amount 0)
      :not-booked             (event :entry dissoc :entry)
      :unknown-entry          (event :entry assoc :entry 1)
      :out-of-sequence        (event :entry assoc :entry newest)
      :booking-and-log-differ (response :booked dissoc :booked)
      :booking-and-log-differ (response :retried assoc :retried :not_found))
    (is (= :unknown (:valid? (bank/judge (remove (comp :lost-lease :value) valid)))))))

;; Empty takes ------------------------------------------------------------------------------------

(deftest recorded-empty-takes
  (is (pos? (:empty-takes (take/judge (history "valid" "take")))))
  (is (pos? (:empty-take (:faults (take/judge (history "invalid" "take")))))))

(def queue-log
  "A job behind a backlog is held, released, taken by a worker that dies, returned, taken again and finished. The
  events are 200 ms apart."
  (map-indexed #(zipmap [:seq :at :id :version :event :from :to :note :held] (list* (inc %1) (* 200000 %1) %2))
               [["backlog-0" 1 "create" nil "WAITING"]
                ["job" 1 "create" nil "WAITING" :create true]
                ["other" 1 "create" nil "WAITING" :while-held true]
                ["job" 2 "release" "WAITING" "WAITING"]
                ["job" 3 "take" "WAITING" "TAKEN" :dies]
                ["job" 4 "give_back" "TAKEN" "WAITING"]
                ["third" 1 "create" nil "WAITING" :after-return true]
                ["last" 1 "create" nil "WAITING" :when-due true]
                ["job" 5 "take" "WAITING" "TAKEN" :works]
                ["job" 6 "finish" "TAKEN" "DONE"]]))

(def queue-requests
  {:create       [:write {:got {:seq 2, :id "job", :version 1, :to "WAITING"}, :released {:seq 4}}]
   :while-held   [:write {:got {:seq 3, :id "other", :version 1, :to "WAITING"}}]
   :after-return [:write {:got {:seq 7, :id "third", :version 1, :to "WAITING"}}]
   :when-due     [:write {:got {:seq 8, :id "last", :version 1, :to "WAITING"}}]
   :dies         [:take {:got [{:id "job", :version 3}]}]
   :works        [:take {:got [{:id "job", :version 5}]}]
   :backs-off    [:take {:got [], :backoff true}]
   :empty        [:take {:got []}]})

(defn- queue-operations
  "A step is the note of a request, or a vector of a note and the steps that happen during that request."
  [lanes step]
  (let [[note & during] (if (vector? step) step [step])
        [f value]       (queue-requests note)
        op              {:f f, :value (assoc value :note note, :lane (lanes note "a"))}]
    (concat [(assoc op :type :invoke)] (mapcat #(queue-operations lanes %) during) [(assoc op :type :ok)])))

(deftest an-empty-take-is-wrong-if-an-eligible-order-waited-throughout
  (are [faults lanes steps] (= faults (:faults (take/judge (concat (mapcat #(queue-operations lanes %) steps)
                                                                   [{:type :ok, :f :log, :value {:events queue-log}}]))))
    {:empty-take 1}   {}           [:create :empty :dies :works]
    {:empty-take 1}   {}           [:create :dies :after-return :empty :works]
    {:empty-take 1}   {}           [:create :backs-off :dies :works]
    {:empty-take 1}   {}           [:create :dies :when-due :backs-off :works]
    {}                {}           [:create :dies :after-return :backs-off :works]
    {}                {:empty "b"} [:create :empty :dies :works]
    {}                {}           [[:create :while-held :empty] :dies :works]
    {}                {}           [[:empty :create] :dies :works]
    {}                {}           [:create [:empty :dies] :works]
    {}                {}           [:create [:dies :empty] :works]
    {}                {}           [:create :dies :empty :works]
    {:not-eligible 1} {:works "b"} [:create :dies :works]))

;; Mixed versions ---------------------------------------------------------------------------------

(defn- fault [result & nodes]
  [{:process :nemesis, :type :info}
   {:process :nemesis, :type :info, :value (zipmap nodes (repeat result))}])

(defn- request [type f got]
  [{:process 0, :type :invoke, :f f}
   {:process 0, :type type, :f f, :value {:got got}}])

(def write (request :ok :write {:to "B"}))
(def kill (fault :killed 3))
(def first-update (fault :updated 1))

(defn- mixed [parts]
  ((juxt :valid? :mixed-writes :mixed-kills) (final/judge-update [1 2 3] (flatten parts))))

(deftest both-versions-must-run
  (are [expected parts] (= expected (mixed parts))
    [true 1 1]  [first-update write kill]
    [true 1 1]  [(fault :killed 2 3) first-update (fault :started 3) write kill]
    [false 1 0] [kill first-update write (fault :not-running 3)]
    [false 0 0] [write (fault :updated 1 2 3) write kill]
    [false 0 0] [kill (fault :updated 1 2) write (fault :killed 1)]
    [false 0 0] [(fault :paused 3) (fault :updated 1 2) write kill]
    [false 0 1] [(first write) first-update (second write) kill]
    [false 0 1] [first-update (first kill) write (second kill)]))

(deftest only-new-receipts-count
  (are [other] (= [false 0 1] (mixed [first-update other kill]))
    (request :info :write nil)
    (request :ok :write {:refused :not_found})
    (request :ok :write {:to "B", :replayed true})
    (request :ok :watch {:to "B"})))

(deftest each-workload-has-writes
  (doseq [workload (keys models)]
    (is (first (mixed [first-update (history "valid" workload) kill])) workload)))
