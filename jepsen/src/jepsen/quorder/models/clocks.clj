(ns jepsen.quorder.models.clocks
  "The wrong clocks of the faults `clock`, `jump` and `right-jump`.")

(def hour-s 3600)
(def year-s (* 365 24 hour-s))

(defn jumps
  "Returns the jumps that a cluster with these faults must never accept, as pairs of a target and seconds. A
  majority that restarts accepts a jump of hours."
  [faults]
  (let [restarts? (not-every? #{:jump :pause :partition :one-way :ring :delay} faults)]
    (for [ahead-s (if restarts? [year-s] [(* 3 hour-s) year-s])
          target  [:one :majority :all]]
      [target ahead-s])))

(defn initial-s
  "Returns how many seconds all clocks are ahead at the start of a run."
  [faults]
  (if (:right-jump faults) (* -3 hour-s) 0))

(defn text
  "Returns the four characters with which wrong_clock.so sets a clock `ahead-s` seconds ahead."
  [ahead-s]
  (cond (<= year-s (abs ahead-s)) (format "%+03dy" (quot ahead-s year-s))
        (<= hour-s (abs ahead-s)) (format "%+03dh" (quot ahead-s hour-s))
        :else                     (format "%+04d" ahead-s)))
