(ns jepsen.quorder.rpc
  "A MessagePack-RPC client for Quorder. It also converts errors to Jepsen's outcomes, :fail and :info.

  Errors are thrown as ex-info with the keys of the protocol's error details. :applied is false if the
  request certainly had no effect, and nil if that is unknown."
  (:require [jepsen.quorder.msgpack :as msgpack])
  (:import (clojure.lang ExceptionInfo)
           (java.io BufferedInputStream BufferedOutputStream DataInputStream DataOutputStream
                    IOException)
           (java.net InetSocketAddress Socket)
           (java.util.concurrent LinkedBlockingQueue TimeUnit)))

(def port 7400)
(def timeout-ms "The `timeout_ms` that requests send to the node." 1000)
(def patience-ms "How long the client waits for an answer." 2500)

;; One connection ---------------------------------------------------------------------------------

;; `waiting` maps the msgid of each pending request to its promise, and is nil after the connection has
;; ended. `notes` are the received notifications.
(defrecord Connection [^Socket socket ^DataOutputStream out waiting notes])

(defn- lost [why]
  (ex-info why {:code :connection_lost, :applied nil}))

(defn- end! [{:keys [^Socket socket waiting]}]
  (let [[before _] (reset-vals! waiting nil)]
    (run! #(deliver % [:lost nil]) (vals before))
    (.close socket)))

(defn- receive! [{:keys [^Socket socket waiting ^LinkedBlockingQueue notes] :as conn}]
  (try
    (let [in (DataInputStream. (BufferedInputStream. (.getInputStream socket)))]
      (loop []
        (let [[kind id error result] (msgpack/read! in)]
          (if (= 2 kind)
            (.put notes (first error))
            (when-let [answer (get @waiting id)]
              (swap! waiting #(some-> % (dissoc id)))
              (deliver answer [error result])))
          (recur))))
    (catch IOException _)
    (finally (end! conn))))

(defn connect [host]
  (let [socket (Socket.)]
    (try
      (.connect socket (InetSocketAddress. ^String host (int port)) 1000)
      (.setTcpNoDelay socket true)
      (catch IOException e
        (.close socket)
        (throw (ex-info (str host ": " (.getMessage e)) {:code :no_connection, :applied false}))))
    (let [out  (DataOutputStream. (BufferedOutputStream. (.getOutputStream socket)))
          conn (Connection. socket out (atom {}) (LinkedBlockingQueue.))]
      (doto (Thread. ^Runnable #(receive! conn) (str "receive " host))
        (.setDaemon true)
        (.start))
      conn)))

(defn- send! [{:keys [^DataOutputStream out]} message]
  (try
    (locking out
      (msgpack/write! out message)
      (.flush out))
    (catch IOException e
      (throw (lost (.getMessage e))))))

(defn- thrown [[_ sentence details]]
  (ex-info sentence (update details :code keyword)))

(defn call!
  "Returns the result of a method, or throws its error."
  [{:keys [waiting] :as conn} method params wait-ms]
  (let [answer (promise)
        id     (rand-int Integer/MAX_VALUE)]
    (when-not (swap! waiting #(some-> % (assoc id answer)))
      (throw (lost "The connection is gone.")))
    (send! conn [0 id method [params]])
    (let [[error result :as came] (deref answer wait-ms nil)]
      (cond
        (nil? came)     (throw (ex-info "No answer came." {:code :silence, :applied nil}))
        (= :lost error) (throw (lost "The connection was lost."))
        error           (throw (thrown error))
        :else           result))))

(defn notify! [conn method params]
  (send! conn [2 method [params]]))

(defn notification!
  "Returns the next notification, or nil after a timeout."
  [{:keys [^LinkedBlockingQueue notes]} wait-ms]
  (.poll notes wait-ms TimeUnit/MILLISECONDS))

;; One node, to which the client connects on demand ------------------------------------------------

(defn node [host]
  {:host host, :connection (atom nil)})

(defn close! [{:keys [connection]}]
  (when-let [conn (first (reset-vals! connection nil))]
    (end! conn)))

(defn connection!
  "Returns the connection, or a new one if it has ended."
  [{:keys [host connection]}]
  (let [conn @connection]
    (if (some-> conn :waiting deref)
      conn
      (reset! connection (connect host)))))

(defn outcome-known?
  "Returns whether the error proves that the request had no effect."
  [e]
  (false? (:applied (ex-data e))))

(defn passing?
  "Returns whether the error is transient: the same request may succeed later or on another node."
  [e]
  (contains? #{:not_leader :unavailable :unknown_outcome :timeout :overloaded
               :no_connection :connection_lost :silence}
             (:code (ex-data e))))

(defn ask!
  "Calls a method on this node and returns the result. A failed connection is not used again."
  ([node method params]
   (ask! node method params patience-ms))
  ([node method params wait-ms]
   (try
     (call! (connection! node) method params wait-ms)
     (catch ExceptionInfo e
       (when (#{:connection_lost :silence} (:code (ex-data e)))
         (close! node))
       (throw e)))))

(defn insist!
  "Retries a write, which must have a request id, on one node after the other until its outcome is known. Gives up
  after about `for-ms`. If the outcome of an attempt is unknown, a later refusal does not make it known: the earlier
  attempt may still arrive."
  [nodes method params for-ms]
  (let [end (+ (System/currentTimeMillis) for-ms)]
    (loop [[node & others] (cycle nodes), unknown? false]
      (let [[result e] (try
                         [(ask! node method (assoc params :timeout_ms timeout-ms)) nil]
                         (catch ExceptionInfo e [nil e]))
            unknown?   (boolean (or unknown? (and e (not (outcome-known? e)))))]
        (cond
          (nil? e)
          result

          (or (not (passing? e)) (< end (System/currentTimeMillis)))
          (throw (if unknown?
                   (ex-info (ex-message e) (assoc (ex-data e) :applied nil))
                   e))

          :else
          (do (Thread/sleep 50)
              (recur others unknown?)))))))

;; Functions for several workloads ----------------------------------------------------------------

(defn nodes
  "Returns all nodes, beginning with the node at `host`."
  [test host]
  (mapv node (cons host (remove #{host} (:nodes test)))))

(defn padding
  "Returns the value of the attribute `padding`. It makes writes so large that nodes flush their stores and truncate
  their logs during a run."
  [test]
  (apply str (repeat (:padding test) "x")))

(defn history!
  "Returns all events of an order, without their padding. `params` are passed to order.history."
  [node params]
  (loop [events []]
    (let [from                        (inc (:version (peek events) 0))
          {:keys [more], page :events} (ask! node "order.history"
                                            (assoc params :from_version from, :limit 1000))
          events                      (into events (map #(update % :attributes dissoc :padding)) page)]
      (if more
        (recur events)
        events))))

(defn count-deadlines!
  "Returns the number of these orders that have a pending timeout."
  [node ids]
  (count (filter #(:deadline (ask! node "order.get" {:id %})) ids)))

(defn create-orders!
  "Creates the orders with which a workload starts. Every client calls this, and only the first call has an effect."
  [nodes machine ids]
  (try
    (insist! nodes "order.batch"
             {:atomic     true
              :request_id (str "setup-" machine)
              :operations (for [id ids] {:op "create", :id id, :machine machine})}
             30000)
    ;; Only a server that wrongly ignores request ids answers already_exists. The run continues, so that the
    ;; workload can find this fault.
    (catch ExceptionInfo e
      (when-not (= :already_exists (:code (ex-data e)))
        (throw e)))))

;; Completing operations --------------------------------------------------------------------------

(defmacro complete
  "Evaluates `body`, which must return the completed Jepsen operation. If `body` throws an error of this client,
  returns `op` with the :type :fail if it certainly had no effect, and otherwise with :info. `kind` is :read for
  a read, which never has an effect."
  [op kind & body]
  `(try
     ~@body
     (catch ExceptionInfo e#
       (let [read?# (= :read ~kind)]
         (assoc ~op
                :type  (if (or read?# (outcome-known? e#)) :fail :info)
                :error (:code (ex-data e#)))))))

;; Waiting for a damaged node ---------------------------------------------------------------------

(def poll-ms 200)

(defn await-repair!
  "Returns :repaired once `(complete?)`, :blocked once `(blocked?)`, or :not-repaired after `wait-ms`. Calls
  `(revive!)` before each check, because a node may find its damage and exit at any time, and only the waiting
  thread, the nemesis, starts nodes."
  [{:keys [revive! complete? blocked? wait-ms]}]
  (let [deadline (+ (System/currentTimeMillis) wait-ms)]
    (loop []
      (revive!)
      (cond
        (complete?)                              :repaired
        (blocked?)                               :blocked
        (<= deadline (System/currentTimeMillis)) :not-repaired
        :else                                    (do (Thread/sleep (long poll-ms))
                                                     (recur))))))
