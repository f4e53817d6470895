(ns jepsen.quorder.models.clocks
  "The wrong clocks of the faults `clock` and `jump`.")

(def hour-s 3600)
(def year-s (* 365 24 hour-s))

(defn jumps
  "Returns the jumps, in seconds, that a cluster with these faults must never accept. A majority that restarts
  accepts a jump of hours."
  [faults]
  (if (every? #{:jump :pause :partition :one-way :ring :delay} faults)
    [(* 3 hour-s) year-s]
    [year-s]))

(defn text
  "Returns the four characters with which wrong_clock.so sets a clock `ahead-s` seconds ahead."
  [ahead-s]
  (cond (<= year-s ahead-s) (format "%+03dy" (quot ahead-s year-s))
        (<= hour-s ahead-s) (format "%+03dh" (quot ahead-s hour-s))
        :else               (format "%+04d" ahead-s)))
