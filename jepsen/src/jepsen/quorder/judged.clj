(ns jepsen.quorder.judged
  "Wraps the functions in models/ as Jepsen checkers. The models themselves do not depend on Jepsen."
  (:require [jepsen.checker :as checker]
            [jepsen.quorder.models.final :as final]))

(defn by
  "Returns a checker that calls `judge` with the history."
  [judge]
  (reify checker/Checker
    (check [_ _ history _] (judge history))))

(defn by-all
  "Returns a checker that combines `checkers`, a map from names to checkers, with a check that the final
  reads (those after all faults) were answered."
  [checkers]
  (checker/compose (assoc checkers :final (by final/judge))))
