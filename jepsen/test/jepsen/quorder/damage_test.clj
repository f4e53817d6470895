(ns jepsen.quorder.damage-test
  "The script `damage` changes exactly one bit, or restores exactly one block from an older copy."
  (:require [clojure.java.io :as io]
            [clojure.java.shell :refer [sh]]
            [clojure.string :as str]
            [clojure.test :refer [deftest is]]
            [jepsen.quorder.rpc :as rpc])
  (:import (java.nio.file Files)
           (java.nio.file.attribute FileAttribute)))

(def file "log/segment-0000")
(def blocks 4)

(defn- damage! [& words]
  (let [{:keys [exit out err]} (apply sh "./damage" (map str words))]
    (is (= [0 ""] [exit err]))
    (str/trim out)))

(defn- filled
  "Returns the content of a file in which each byte has this value."
  [value]
  (byte-array (* blocks 4096) (byte value)))

(defn- put! [node ^bytes content]
  (let [path (io/file node file)]
    (io/make-parents path)
    (.mkdirs (io/file node "store/db"))
    (io/copy content path)))

(defn- content [node]
  (vec (Files/readAllBytes (.toPath (io/file node file)))))

(defn- with-directory [f]
  (let [directory (.toFile (Files/createTempDirectory "damage" (into-array FileAttribute [])))]
    (try
      (f directory)
      (finally (run! io/delete-file (reverse (file-seq directory)))))))

(deftest one-bit-flips
  (with-directory
    (fn [node]
      (put! node (filled 5))
      (let [place     (damage! node)
            different (keep-indexed (fn [at byte] (when (not= 5 byte) [at byte])) (content node))
            [at byte] (first different)]
        (is (= 1 (count different)))
        (is (= (str file " " at) place))
        (is (= 1 (Long/bitCount (bit-and 255 (bit-xor 5 byte)))))))))

(deftest one-block-returns
  (with-directory
    (fn [directory]
      (let [node (io/file directory "node")
            copy (io/file directory "copy")]
        (put! node (filled 1))
        (damage! "--copy" node copy)
        (is (= "" (damage! node copy)) "Nothing has changed yet.")
        (put! node (filled 2))
        (is (str/starts-with? (damage! node copy) file))
        (is (= {[1] 1, [2] (dec blocks)}
               (frequencies (map distinct (partition 4096 (content node))))))))))

;; A repair never waits for a node that only the waiting thread can start -------------------------

(defn- outcome
  "Returns the result and the number of starts, for a node that exits after each start but the third."
  [blocked? wait-ms]
  (let [starts (atom 0)]
    [(rpc/await-repair! {:revive!  #(swap! starts inc), :complete? #(= 3 @starts)
                         :blocked? (constantly blocked?), :wait-ms wait-ms})
     @starts]))

(deftest a-node-that-exits-during-the-wait-starts-again
  (is (= [:repaired 3] (outcome false 60000))))

(deftest no-wait-while-other-nodes-are-down
  (is (= [:blocked 1] (outcome true 60000))))

(deftest the-wait-has-a-limit
  (is (= [:not-repaired 1] (outcome false 0))))
