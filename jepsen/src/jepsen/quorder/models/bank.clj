(ns jepsen.quorder.models.bank
  "Checks that effects are atomic, and that a consumer books each event exactly once.

  The model replays the transfers in the log, the list of all events. The effects in the log, the balances that
  clients have read, and the rejected transfers must all agree with this replay."
  (:require [jepsen.quorder.models.log :as log]))

;; The amounts are those of resources/machines/jepsen-account.yaml.
(def accounts (mapv #(str "account-" %) (range 8)))
(def opening-balances (zipmap accounts (repeat 50)))
(def balance-max 100)

(def movements "The events that the consumer books." #{"pay" "receive"})

;; Transfers --------------------------------------------------------------------------------------

(defn- transfer? [{:keys [event]}]
  (#{"transfer" "try_transfer"} event))

(defn- rejecting-account
  "Returns the account that must reject the transfer, or nil."
  [balances {:keys [payer payee amount]}]
  (cond (< (balances payer) amount)                 payer
        (< balance-max (+ (balances payee) amount)) payee))

(defn- expected-effects [balances {:keys [id payer payee amount], at :seq, :as event}]
  (when (and (transfer? event) (not (rejecting-account balances event)))
    [{:seq (+ at 1), :id payer, :event "pay", :balance (- (balances payer) amount), :cause {:id id, :seq at}}
     {:seq   (+ at 2), :id payee, :event "receive", :balance (+ (balances payee) amount)
      :cause {:id payer, :seq (+ at 1)}}]))

(defn- replay
  "Returns the balances at each seq. A transfer changes both accounts at once, so the total is constant."
  [log]
  (vec (reductions #(into %1 (map (juxt :id :balance)) (expected-effects %1 %2)) opening-balances log)))

(defn- wrong-effects [log states]
  (let [expected (mapcat expected-effects states log)
        found    (for [event log, :when (movements (:event event))]
                   (select-keys event [:seq :id :event :balance :cause]))]
    (concat (for [effect (remove (set found) expected)] {:fault :missing-effect, :effect effect})
            (for [effect (remove (set expected) found)] {:fault :unexpected-effect, :effect effect}))))

(defn- wrong-transfers
  "An impossible transfer may be in the log only if its effect is optional, and is listed in :not_done."
  [log states]
  (for [[event balances] (map vector log states)
        :when (transfer? event)
        :let  [skipped (map :order (:not_done event))]
        :when (if (rejecting-account balances event)
                (not= ["try_transfer" [(:payer event)]] [(:event event) skipped])
                (seq skipped))]
    {:fault :wrong-transfer, :event event, :balances balances}))

(defn- wrong-responses
  "Returns the reads and rejections that fit no state between their invocation and their completion."
  [history states]
  (let [done   (filter #(= :ok (:type %)) (log/completions history))
        writes (filter #(= :write (:f %)) done)]
    (for [{:keys [f value] :as op} done
          :let  [{:keys [balances refused]} (:got value)]
          :when (or balances refused)
          :let  [[from upto] (log/moments writes op (dec (count states)))
                 possible    (map states (range from (inc upto)))]
          :when (not (if refused
                       (and (= "transfer" (:event value)) (some #(= refused (rejecting-account % value)) possible))
                       (some #{balances} possible)))]
      {:fault (if refused :wrong-rejection :wrong-read), :f f, :value value, :from from, :upto upto})))

;; Bookings ---------------------------------------------------------------------------------------

(defn unbooked
  "Returns the events that the consumer has yet to book."
  [log]
  (let [booked (set (keep :entry log))]
    (filter #(and (movements (:event %)) (not (booked (:seq %)))) log)))

(defn- wrong-bookings
  "Each movement must be booked once, and those of one account in sequence."
  [log]
  (let [account (into {} (for [event log, :when (movements (:event event))] [(:seq event) (:id event)]))
        entries (keep :entry log)]
    (concat (for [event (unbooked log)] {:fault :not-booked, :event event})
            (for [[entry n] (frequencies entries), :when (< 1 n)] {:fault :booked-twice, :entry entry})
            (for [entry (remove account entries)] {:fault :unknown-entry, :entry entry})
            (for [of-account (vals (group-by account (distinct entries)))
                  [a b]      (partition 2 1 of-account)
                  :when      (< b a)]
              {:fault :out-of-sequence, :entries [a b]}))))

(defn- wrong-acknowledgements
  "Returns the responses to consumer.done that differ from the log. A retry must return the same receipts."
  [history log]
  (let [events (group-by :note log)]
    (for [{:keys [type f value]} history
          :when (and (= :book f) (#{:ok :fail} type))
          :let  [found (map log/effect (events (:note value)))]
          :when (not= found (:booked value []) (:retried value found))]
      {:fault :booking-and-log-differ, :type type, :booking value, :events found})))

;; The verdict ------------------------------------------------------------------------------------

(defn- coverage
  "Counts the cases without which a run proves too little."
  [history log]
  (let [values (map :value (filter #(= :ok (:type %)) history))]
    {:booked      (count (keep :entry log))
     :skipped     (count (keep :not_done log))
     :rolled-back (count (filter #(some-> % :got :refused (= (:payee %))) values))
     :lost-leases (count (filter :lost-lease values))}))

(defn judge [history]
  (let [log    (:events (log/of history))
        states (replay log)
        wrong  (when log
                 (or (seq (log/faults log))
                     (concat (log/wrong-writes history log)
                             (wrong-transfers log states)
                             (wrong-effects log states)
                             (wrong-responses history states)
                             (wrong-bookings log)
                             (wrong-acknowledgements history log))))
        counts (coverage history log)]
    (assoc counts
           :valid? (cond (seq wrong) false, (every? pos? (vals counts)) true, :else :unknown)
           :faults (frequencies (map :fault wrong))
           :wrong  (take 5 wrong))))
