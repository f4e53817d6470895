# Prometheus alerts for a Quorder cluster. The severity "page" means that orders are affected now. The
# severity "ticket" means that they will be affected if the problem is not solved. Prometheus only
# evaluates these rules: notifications need an Alertmanager (see prometheus.yml).
#
# The label `cluster` separates several clusters. A single cluster does not need it.
groups:
  - name: quorder
    rules:
      - alert: QuorderNodeDown
        expr: up{job="quorder"} == 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} does not respond"
          description: "The cluster works while a majority of its members runs. If the node has exited, its last log line and its exit status have the reason."

      # Services restart a program within seconds, so the alerts for a missing response stay quiet. This
      # rule covers nodes, gateways and relays. Its second term ends it once the program stays up.
      - alert: QuorderRestarts
        expr: changes(quorder_start_time_seconds[30m]) > 3 and changes(quorder_start_time_seconds[5m]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has restarted at least {{ $value }} times within 30 minutes"
          description: "Its exit status, and the last line of its log before each start, have the reason. If the kernel has killed it, give it more memory."

      # A node reports quorder_clock_offset_seconds only while it is connected to a majority of the
      # members. The second term finds a node that reaches a majority, but not the leader. It omits the
      # cases of QuorderNoLeader, QuorderMemberNeedsState and QuorderCatchingUp.
      - alert: QuorderMemberCutOff
        expr: >-
          (up{job="quorder"} == 1 unless on (cluster, job, instance) quorder_clock_offset_seconds)
          or (quorder_ready == 0 and on (cluster, job) quorder_leader == 1
            unless quorder_needs_rebuild == 1
            unless quorder_committed_index - quorder_applied_index > 1024)
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} runs, but is not ready, or not connected to a majority of the members"
          description: "It does not count for the majority. Other members are down or reject it (different `secret_file`, wrong address), the network is interrupted, or its disk cannot keep up. Its /readyz, and `link_refused` and `link_down` in its log, have the reason."

      # Nodes that are down report no metrics, and service discovery may remove them from `up` too.
      # count_over_time() remembers such nodes for an hour, unless one of them has gained the label `cluster`.
      # absent() keeps the alert firing after that hour, if no node of any cluster is left.
      - alert: QuorderNoLeader
        expr: >
          (count by (cluster, job) (up{job="quorder"}
            or count_over_time(quorder_leader{cluster!=""}[1h])
            or (count_over_time(quorder_leader{cluster=""}[1h])
              unless on (job) (count_over_time(quorder_leader{cluster=""}[1h])
                and on (instance) count_over_time(quorder_leader{cluster!=""}[1h]))))
            or on (job) absent(up{job="quorder"}))
          unless on (cluster, job) quorder_leader == 1
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "No node accepts writes"
          description: "A majority of the members must run and reach each other. /readyz of each node returns the reason why it is not ready. If Prometheus has no targets for the job `quorder`, all nodes are down or its configuration is wrong."

      - alert: QuorderStatesDiffer
        expr: max by (cluster, job) (quorder_digest_differences) > 0
        labels: {severity: page}
        annotations:
          summary: "Replicas have diverged, so clients may have received wrong responses"
          description: "`quorderctl cluster status` names the members. Rebuild the one that has exited with status 14. If none has exited, no majority agrees: start the members that are down."

      # The leader remains if the disks of a majority stall. The window keeps a short stall visible until
      # the next evaluation.
      - alert: QuorderWritesStall
        expr: max by (cluster, job) (max_over_time(quorder_commit_stalled_seconds[90s])) > 10
        labels: {severity: page}
        annotations:
          summary: "Writes have waited for {{ $value | humanizeDuration }}, and none was committed"
          description: "There is a leader, but no majority stores its entries. Check the disks of the members with a quorder_member_lag_entries above 0, and the leader's own. Writes continue when a majority of the disks works again."

      # QuorderNoLeader already reports an outage. The requests that failed during a short outage must
      # not page again after it has ended. Therefore this condition holds only while there is a leader,
      # and the window of rate() is shorter than `for`. Restarts in turn can each fail a few attempts,
      # which clients retry, so the limit is 10 % instead of 1 % while a node has just started.
      - alert: QuorderWritesFail
        expr: >
          sum by (cluster, job) (rate(quorder_requests_total{code=~"unavailable|unknown_outcome|timeout|overloaded",
            method=~"order.(create|transition|batch|take|amend|migrate|forget)|consumer.done|resource.put"}[90s]))
          > sum by (cluster, job) (rate(quorder_requests_total{
            method=~"order.(create|transition|batch|take|amend|migrate|forget)|consumer.done|resource.put"}[90s]))
          * (0.01 + 0.09 * (min by (cluster, job) (quorder_uptime_seconds) < bool 120))
          and on (cluster, job) sum by (cluster, job) (quorder_leader) > 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $value | printf \"%.1f\" }} writes a second fail because of leader changes, timeouts or overload"
          description: "Group quorder_requests_total by code. For `overloaded`, check the free disk space, then reduce the load. For the other codes, look for slow disks."

      # Names the client whose requests take the most time. A full disk also causes `overloaded`.
      - alert: QuorderClientOverloads
        expr: >-
          topk by (cluster, job) (1, sum by (cluster, job, principal, name) (rate(quorder_client_request_seconds_total[5m])))
          and on (cluster, job) rate(quorder_requests_total{code="overloaded"}[90s]) > 0
          unless on (cluster, job) quorder_leader * on (cluster, job, instance) quorder_disk_low > 0
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "Requests are rejected as overloaded, and the busiest client is {{ $labels.principal }}{{ $labels.name }}"
          description: "`quorderctl cluster connections` lists the busiest connections. Let this client keep fewer requests in flight."

      # A node accepts 4,096 connections.
      - alert: QuorderClientConnections
        expr: quorder_client_connections > 2048
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The client {{ $labels.principal }}{{ $labels.name }} has {{ $value }} connections to {{ $labels.instance }}"
          description: "It probably leaks them. When the node is full, it closes idle connections of this client to admit others."

      # A rejected client never sends a request, so no other rule sees its failures.
      - alert: QuorderClientRejected
        expr: sum by (cluster, job) (increase(quorder_tls_rejected_certificates_total[10m])) > 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "Nodes reject the TLS certificate of a client, so all its calls fail"
          description: "`connection_refused` and `connection_untrusted` in the nodes' logs have the client's address and the reason, such as an expired certificate. Rotate the client's certificate."

      # Like QuorderNoLeader, this rule remembers removed targets. It leaves an outage of the nodes to that rule.
      # For a gateway without the label `cluster`, the leader of any cluster counts.
      - alert: QuorderNoGateway
        expr: >-
          count by (cluster, job) (count_over_time(up{job="quorder-gate"}[1h]))
          unless on (cluster, job) (up == 1 unless quorder_gate_ready == 0)
          and on (cluster) (quorder_leader == 1
            or (up{job="quorder-gate", cluster=""} and on () quorder_leader == 1))
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "No gateway is ready, so HTTP requests fail and webhooks wait"
          description: "Start the gateways. If they run, their /readyz has the reason. If they have exited, the last line of their logs has the reason."

      - alert: QuorderGatewayDown
        expr: up{job="quorder-gate"} == 0 or (quorder_gate_ready == 0 and on (cluster) quorder_leader == 1)
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "The gateway at {{ $labels.instance }} does not respond, or is not ready"
          description: "Other gateways take over its webhooks. If it runs, its /readyz has the reason. If it has exited, the last line of its log has the reason."

      - alert: QuorderGatewayFull
        expr: >-
          quorder_gate_files / quorder_gate_files_max > 0.9
          or quorder_gate_connections / quorder_gate_connections_max > 0.9
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "The gateway at {{ $labels.instance }} uses {{ $value | humanizePercentage }} of its open files or connections"
          description: "At the limit, it closes new connections at once. Raise LimitNOFILE in its service, or start more gateways."

      - alert: QuorderGatewayCrowded
        expr: sum without (way) (rate(quorder_gate_connections_shed_total[5m])) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The gateway at {{ $labels.instance }} closes {{ $value | printf \"%.1f\" }} keep-alive connections a second"
          description: "More clients keep a connection than it allows, so they must reconnect, which is costly with HTTPS. Raise its --idle-connections and its memory, or start more gateways."

      # Like QuorderWritesFail, this rule leaves an outage of the cluster to QuorderNoLeader.
      - alert: QuorderGatewayFails
        expr: >-
          sum by (cluster, job, instance) (rate(quorder_gate_requests_total{status=~"5..", route!~"/livez|/readyz"}[90s]))
          > 0.01 * sum by (cluster, job, instance) (rate(quorder_gate_requests_total{route!~"/livez|/readyz"}[90s]))
          and on (cluster) (quorder_leader == 1
            or (up{job="quorder-gate", cluster=""} and on () quorder_leader == 1))
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $value | printf \"%.1f\" }} requests a second fail at the gateway {{ $labels.instance }}"
          description: "Its /readyz has the reason if it cannot reach the cluster. Otherwise group quorder_gate_requests_total by route and status."

      - alert: QuorderSlow
        expr: >
          histogram_quantile(0.99, sum by (cluster, job, le) (rate(
          quorder_request_duration_seconds_bucket{method=~"order.create|order.transition|order.batch"}[5m])))
          > 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "One in a hundred writes takes {{ $value | humanizeDuration }} or longer"
          description: "Look at the disks first: every write waits until a majority has synced it."

      # A leader with a full disk transfers its leadership. It remains the leader only if no other
      # member has free space.
      - alert: QuorderWritesRefused
        expr: sum by (cluster, job) (quorder_leader * on (cluster, job, instance) quorder_disk_low) > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "Writes are rejected, because the free disk space of the leader is below the reserve"
          description: "No other member can take over: their disks are full too, or they are down. `quorderctl member list` shows the free space of each member."

      - alert: QuorderDiskLow
        expr: quorder_disk_low == 1
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "The free disk space of {{ $labels.instance }} is below the reserve"
          description: "Writes continue only while another voter has disk space and leads. Otherwise follow docs/operate/runbooks/full-disk.md."

      - alert: QuorderDiskFills
        expr: quorder_disk_free_bytes < 0.15 * quorder_disk_size_bytes
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B of disk space left"
          description: "Writes are rejected when free space falls below the reserve (`disk_reserve`, by default the smaller of 1 GiB and 5 % of the disk)."

      - alert: QuorderCompactionWaits
        expr: quorder_compaction_waits == 1
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has too little disk space to compact its orders"
          description: "Writes continue, but reads become slower. The log line `compaction_waits` shows how many bytes must be free."

      - alert: QuorderStoreDamaged
        expr: quorder_store_damaged == 1
        labels: {severity: page}
        annotations:
          summary: "The file {{ $labels.file }} in the store of {{ $labels.instance }} is damaged"
          description: "The node exits when it needs the damaged data. Rebuild it from an intact member: follow docs/operate/runbooks/damaged-store.md."

      - alert: QuorderScrubLate
        expr: quorder_scrub_age_seconds > 7 * 86400
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has not finished a scrub of its store for {{ $value | humanizeDuration }}"
          description: "Damage may go unnoticed until the last intact backup has expired. Look for `scrub_failed` in its log, and compare the size of its store with docs/operate/sizing.md."

      - alert: QuorderMemberBehind
        expr: quorder_member_lag_entries > 10000
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "Member {{ $labels.member }} is {{ $value }} log entries behind"
          description: "If the other members no longer have the entries that it needs, it has to fetch a snapshot."

      - alert: QuorderMemberNeedsState
        expr: quorder_needs_rebuild == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} needs a snapshot from another member"
          description: "The other members no longer have the log entries that it needs. It fetches the snapshot automatically and restarts; `quorderctl member list` shows the progress. Until then it does not replicate. If there is no progress, its log has the reason."

      # After a start, a node has to execute the entries that it missed.
      - alert: QuorderCatchingUp
        expr: quorder_committed_index - quorder_applied_index > 1024
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} committed log entries to execute"
          description: "Until it has caught up, it is not ready (/readyz), its reads are stale or slow, and another member should lead. If the number does not fall, the node is too slow for the load."

      # Fires if the leader changes more than three times. Two more changes are allowed for each recently
      # restarted node, because a planned restart may move the leadership away and back. The threshold is
      # 3.5 because increase() extrapolates and may report three changes as 3.1.
      - alert: QuorderLeaderChanges
        expr: >
          sum by (cluster, job) (increase(quorder_reigns_total[15m]))
          > 3.5 + 2 * sum by (cluster, job) (quorder_uptime_seconds < bool 1200)
        labels: {severity: ticket}
        annotations:
          summary: "The leader changed {{ $value | printf \"%.0f\" }} times within 15 minutes"
          description: "Writes pause at each change. The usual cause is the network between the nodes, or a disk that stalls."

      # These three rules have no delay, because a jump may be accepted after ten minutes.
      - alert: QuorderTimeDoubted
        expr: quorder_time_doubted == 1
        labels: {severity: page}
        annotations:
          summary: "The leader {{ $labels.instance }} doubts the time, so no order changes"
          description: "`quorderctl cluster status` shows the time of the members' clocks. If it is wrong, correct the clocks. If it is right, run `quorderctl clock accept`. See Clock jumps in docs/operate/troubleshooting.md."

      - alert: QuorderClockJumped
        expr: increase(quorder_clock_jumps_total[15m]) > 0
        labels: {severity: page}
        annotations:
          summary: "The clock of {{ $labels.instance }} has jumped ahead by more than an hour"
          description: "If the new time is wrong, correct the clock. If a majority has jumped by up to seven days, the cluster accepts that after ten minutes. See Clock jumps in docs/operate/troubleshooting.md."

      - alert: QuorderBackupClockJumped
        expr: sum by (cluster, job) (increase(quorder_backup_clock_jumps_total[15m])) > 0
        labels: {severity: page}
        annotations:
          summary: "The clock of the backup host has jumped ahead by more than an hour"
          description: "`backup follow` ignores the jump for ten minutes, and then deletes the backups that seem old. Correct the clock, and do not restart the command before that. If you need longer, stop it."

      - alert: QuorderTimeAhead
        expr: quorder_time_ahead_seconds > 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The time of the log is {{ $value }} s ahead of the clocks of a majority"
          description: "These clocks were set back. Until they have caught up, which takes ten times the lead, timeouts with `at` fire early, and the others late. {{ if gt $value 3600.0 }}Run `quorderctl timeouts pause`, and rewind the cluster to before the jump: see Clock jumps in docs/operate/troubleshooting.md.{{ else }}Check that the clocks are now correct, and wait.{{ end }}"

      - alert: QuorderClockOff
        expr: abs(quorder_clock_offset_seconds) > 2
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The clock of {{ $labels.instance }} is {{ $value }} s off"
          description: "Synchronize it with chrony or ntpd: the timeouts of orders depend on the clocks of a majority."

      - alert: QuorderDiskSlow
        expr: >
          histogram_quantile(0.99, sum by (cluster, job, instance, le) (rate(
          quorder_log_append_duration_seconds_bucket[5m]))) > 0.1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "One in a hundred log writes on {{ $labels.instance }} takes {{ $value | humanizeDuration }} or longer"
          description: "If a majority of the members has slow disks, all writes are slow."

      - alert: QuorderDiskSlowerThanOthers
        expr: quorder_disk_slow == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The disk of {{ $labels.instance }} is ten times slower than those of the other members"
          description: "Other members lead, so clients are not affected. They will be if another member fails."

      - alert: QuorderInsecure
        expr: max by (cluster, job) (quorder_insecure) == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The cluster serves a network without access control"
          description: "Anyone who can reach a node can read, change and erase all orders. Follow docs/operate/security.md."

      - alert: QuorderCertificateExpires
        expr: quorder_tls_certificate_expiry_seconds - time() < 14 * 86400
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "The TLS certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: "Clients will reject it then. The date is the earliest in the chain, so it may be that of a CA. Replace the files; nodes and gateways need no restart."

      - alert: QuorderClusterClosed
        expr: max by (cluster, job) (quorder_cluster_closed) == 1
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "The cluster is closed after a restore or a recovery"
          description: "It serves no application. Finish the runbook with `quorderctl cluster open`."

      - alert: QuorderTimeoutsPaused
        expr: max by (cluster, job) (quorder_timeouts_paused) == 1
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "An operator has paused all timeouts of orders"
          description: "No order expires meanwhile, and neither retention nor scheduled erasure runs. When the incident is over, run `quorderctl timeouts resume`."

      - alert: QuorderTimersLate
        expr: >
          histogram_quantile(0.99, sum by (cluster, job, le) (rate(quorder_timer_lateness_seconds_bucket[5m]))) > 5
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "Timeouts of orders are late by {{ $value | humanizeDuration }} or more"
          description: "More timeouts expire than the cluster can execute alongside its other work."

      # Fires for one day. A series begins with the first lost effect, which increase() does not count, and
      # ends when its node restarts. So the first term selects series that are new, even if they have ended,
      # and the second one those of a process that is less than a day old.
      - alert: QuorderEffectsLost
        expr: >-
          count by (cluster, job, machine, event, result) (
          (max_over_time(quorder_lost_effects_total[1d])
            unless max_over_time(quorder_lost_effects_total[1h] offset 1d))
          or (quorder_lost_effects_total and on (cluster, job, instance) changes(quorder_start_time_seconds[1d]) > 0)
          or increase(quorder_lost_effects_total[1d]) > 0)
        labels: {severity: ticket}
        annotations:
          summary: "The event {{ $labels.event }} of the machine {{ $labels.machine }} has happened without one of its effects ({{ $labels.result }})"
          description: "The cluster does not retry the effect. `quorderctl order refusals --machine {{ $labels.machine }}` lists the orders and the reasons. Correct the definitions, then send the missing commands."

      # Adapt this rule to your machines. The first line sets the limit of one state; copy it for others.
      # The rest covers all states; exclude those in which orders may stay, as with {machine!="seller"}.
      # min() ignores a member that is behind, and still has an order that has moved on.
      - alert: QuorderOrderStuck
        expr: >-
          min by (cluster, job, machine, state) (quorder_oldest_order_seconds{machine="order", state="PAID"}) > 3 * 86400
          or min by (cluster, job, machine, state) (quorder_oldest_order_seconds
            unless quorder_oldest_order_seconds{machine="remittance", state=~"APPLIED|REFUNDED"}) > 30 * 86400
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "An order of the machine {{ $labels.machine }} has been in {{ $labels.state }} for {{ $value | humanizeDuration }}"
          description: "`quorderctl order list {{ $labels.machine }} --state {{ $labels.state }}` shows the orders, oldest first unless they were imported. Send the missing event, or give the state a timeout."

      # Each attempt resets an order's time in its state, so QuorderOrderStuck misses a failing job. Only the
      # node that led at the delivery reports the attempt, and does so for 15 minutes.
      - alert: QuorderQueueFailing
        expr: max by (cluster, job, machine, state) (quorder_queue_attempts) >= 6
        labels: {severity: ticket}
        annotations:
          summary: "A job in the queue {{ $labels.state }} of the machine {{ $labels.machine }} has reached attempt {{ $value }}"
          description: "`quorderctl order list {{ $labels.machine }} --failing --all` shows the orders and the reasons. Fix the worker or the service that it calls, or correct or cancel the orders."

      # This metric omits final states, whose orders cannot be redriven.
      - alert: QuorderQueueDeadLetters
        expr: min by (cluster, job, machine, state) (quorder_oldest_order_seconds{machine!="remittance", state=~".*DEAD"}) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The machine {{ $labels.machine }} has dead letters in {{ $labels.state }}"
          description: "`quorderctl order list {{ $labels.machine }} --state {{ $labels.state }}` shows the orders, and `quorderctl order history ID` the reasons. Fix the cause, then redrive or cancel them."

      # Without a delay, because the payment's sale may be about to expire or ship.
      - alert: QuorderPaymentUnmatched
        expr: min by (cluster, job, machine, state) (quorder_oldest_order_seconds{machine="remittance", state=~".*DEAD"}) > 0
        labels: {severity: ticket}
        annotations:
          summary: "A payment waits for a decision in {{ $labels.state }}"
          description: "The web UI and `quorderctl order list remittance --state {{ $labels.state }}` show the payments. Check the provider's records and the sales before you apply, refund or void one: see docs/operate/runbooks/payments.md."

      - alert: QuorderFeedBehind
        expr: quorder_feed_lag_events > 100000
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "A consumer of the feed at {{ $labels.instance }} is {{ $value }} events behind"
          description: "It reads events more slowly than they are written, or has stopped asking for more."

      - alert: QuorderConsumerStopped
        expr: max by (cluster, job, consumer) (quorder_consumer_stopped) == 1
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "The consumer {{ $labels.consumer }} is stopped"
          description: "`quorderctl consumer list` shows the reason. Correct it, then run `quorderctl consumer start {{ $labels.consumer }}`."

      # A consumer is blocked only after many failures, and failed events do not count as lag. So the second
      # term finds failed events of which no retry succeeds: resets() counts how often their number falls.
      - alert: QuorderConsumerBlocked
        expr: >-
          max by (cluster, job, consumer) (quorder_consumer_blocked) == 1
          or max by (cluster, job, consumer) (
            quorder_consumer_parked_orders > 0 and quorder_consumer_parked_orders offset 5m > 0
            and resets(quorder_consumer_parked_orders[5m]) == 0 unless quorder_consumer_stopped == 1)
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The consumer {{ $labels.consumer }} fails to process its events"
          description: "No retry has succeeded for minutes. After many failures, it tries only one event in 10 seconds. `quorderctl consumer status` shows the errors."

      - alert: QuorderConsumerDeadLetters
        expr: max by (cluster, job, consumer) (quorder_consumer_dead_letters) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The consumer {{ $labels.consumer }} has {{ $value }} dead letters"
          description: "Correct the cause, then use `quorderctl consumer retry` or `skip`."

      # Fires for one day. The count is stored in the cluster, so restarts do not reset it. The last
      # term stands for a consumer that had no samples a day ago.
      - alert: QuorderConsumerLostEvents
        expr: >-
          max by (cluster, job, consumer) (quorder_consumer_lost_events_total)
          - (max by (cluster, job, consumer) (max_over_time(quorder_consumer_lost_events_total[1d] offset 1d))
             or 0 * max by (cluster, job, consumer) (quorder_consumer_lost_events_total)) > 0
        labels: {severity: ticket}
        annotations:
          summary: "Retention or the limit of dead letters has removed {{ $value }} failed events of the consumer {{ $labels.consumer }}"
          description: "They will never be delivered. The nodes log `consumer_events_lost`. Handle dead letters sooner, or keep events longer."

      - alert: QuorderConsumerBehind
        expr: max by (cluster, job, consumer) (quorder_consumer_lag_seconds) > 600
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The consumer {{ $labels.consumer }} is {{ $value | humanizeDuration }} behind"
          description: "It has too few workers, or none."

      # An idle relay counts as making progress. QuorderConsumerStopped covers a stopped consumer,
      # but not a Kafka group or the lock of a schema, which have the same reason.
      - alert: QuorderRelayStalled
        expr: >-
          quorder_relay_stalled_seconds > 300
          unless on (cluster, job, instance) (quorder_relay_waiting{reason="consumer"} == 1
            and on (cluster, name) label_replace(quorder_consumer_stopped == 1, "name", "$1", "consumer", "(.*)"))
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "The relay {{ $labels.name }} has made no progress for {{ $value | humanizeDuration }}"
          description: "/readyz of {{ $labels.instance }} and its log have the reason. The relay continues by itself when the cause is corrected."

      - alert: QuorderRelayDown
        expr: up{job="quorder-relay"} == 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The relay at {{ $labels.instance }} does not respond"
          description: "If it has exited, the last line of its log has the reason and the remedy."

      # `backup follow` catches up several times a second, also in an idle cluster. The rule applies only if
      # it has run in the last two days, and leaves an outage to QuorderNoLeader.
      - alert: QuorderBackupStalled
        expr: >-
          sum by (cluster, job) (increase(quorder_backups_total{kind="log"}[2d])) > 0
          unless sum by (cluster, job) (increase(quorder_backups_total{kind="log"}[5m])) > 0
          and on (cluster, job) quorder_leader == 1
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "`backup follow` has been behind or unrestorable for more than 5 minutes"
          description: "A restore would lose the writes since then. Check that it runs, and read its messages: its disk may be full, or its token revoked."

      # `backup follow --copy` copies hourly, and in each minute with writes. The rule applies if it has run in
      # the last two days, even if no copy has ever succeeded. A node's restart can hide one hourly copy.
      - alert: QuorderBackupCopyStalled
        expr: >-
          sum by (cluster, job) (increase(quorder_backup_copy_reports_total[2d])) > 0
          and (sum by (cluster, job) (increase(quorder_backups_total{kind="copy"}[2h])) == 0
            or (sum by (cluster, job) (increase(quorder_backups_total{kind="copy"}[15m])) == 0
              and max by (cluster, job) (increase(quorder_events_total[15m])) > 0))
          and on (cluster, job) quorder_leader == 1
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "Off-site copies of the backup have stopped, or have never succeeded"
          description: "The loss of the site would lose all writes since the last copy. Read the messages of `backup follow`, and check the bucket and its credentials."

      # The first term expects a backup each day, once the cluster has had events for that long. Delete it if
      # you make backups in another way. The second term finds full backups that keep starting and failing,
      # which `backup follow` needs although it copies the log. The third finds those that never reach a node:
      # `backup follow` takes one daily if there are new events, or if it makes off-site copies. If it has
      # reported a longer period, the fourth term applies instead: a full backup has been due for a day.
      - alert: QuorderBackupMissing
        expr: >-
          (max by (cluster, job) (max_over_time(quorder_events_total[1h] offset 24h)) > 0
            and count by (cluster, job) (count_over_time(quorder_backups_total[1h] offset 24h))
            unless sum by (cluster, job) (increase(quorder_backups_total[24h])) > 0)
          or (sum by (cluster, job) (increase(quorder_requests_total{method="backup.begin"}[1h])
              and on (cluster, job, instance) quorder_backups_total) > 0
            unless sum by (cluster, job) (increase(quorder_backups_total{kind="full"}[1h])) > 0)
          or (sum by (cluster, job) (increase(quorder_backups_total{kind="log"}[1h] offset 2d)) > 0
            and (max by (cluster, job) (max_over_time(quorder_events_total[1h] offset 1d))
                > max by (cluster, job) (max_over_time(quorder_events_total[1h] offset 2d))
              or sum by (cluster, job) (increase(quorder_backup_copy_reports_total[1h] offset 2d)) > 0)
            unless sum by (cluster, job) (increase(quorder_backups_total{kind="full"}[2d])) > 0
            unless max by (cluster, job) (max_over_time(quorder_backup_full_period_seconds[1d])) > 86400)
          or (max by (cluster, job) (max_over_time(quorder_backup_full_period_seconds[1d])) > 86400
            and max by (cluster, job) (max_over_time(quorder_backup_full_due[1d] offset 1d)) > 0
            and max by (cluster, job) (max_over_time(quorder_backup_full_due[1h])) > 0
            unless sum by (cluster, job) (increase(quorder_backups_total{kind="full"}[49h])) > 0)
        for: 2h
        labels: {severity: ticket}
        annotations:
          summary: "No backup has finished for 26 hours, or full backups keep failing"
          description: "Read the messages of `quorderctl backup create` or `backup follow`, and check their timer or service, disk and token. Then run `quorderctl backup verify`."

      # A drill reports to one node, which forgets the result when it restarts. So the rule looks back, and once
      # it has fired, it continues until a drill passes or the cluster is no longer scraped.
      - alert: QuorderBackupUnproven
        expr: >-
          (group by (cluster, job) (max_over_time(quorder_backup_proven_timestamp_seconds[7d]))
            or group by (cluster, job) (max_over_time(ALERTS{alertname="QuorderBackupUnproven", alertstate="firing"}[2d])))
          and on (cluster, job) up
          unless time() - max by (cluster, job) (max_over_time(quorder_backup_proven_timestamp_seconds[2d])) < 36 * 3600
        labels: {severity: ticket}
        annotations:
          summary: "No drill has restored the writes of the last 36 hours"
          description: "The backup may be unrestorable. The last line of the drill's log has the cause: run `journalctl -u quorder-backup-drill` on the backup host. If no drill has run, check its timer."

      - alert: QuorderRetentionWaits
        expr: min by (cluster, job, machine, consumer) (quorder_keep_wait_deadline_timestamp_seconds)
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "At {{ $value | humanizeTimestamp }}, retention will remove an event of {{ $labels.machine }} that the consumer {{ $labels.consumer }} still needs"
          description: "Run `quorderctl consumer status {{ $labels.consumer }}`. Start its workers, and retry or skip its dead letters, or remove the consumer. For more time, set a hold with `quorderctl keep hold`."

      # Data is removed within 10 seconds after its retention period ends, unless the leader's disk is
      # full or a hold protects the data. A hold is a named request to keep data, for example until it is
      # archived; `quorderctl keep status` lists the holds.
      - alert: QuorderOverdue
        expr: >-
          max by (cluster, job, machine) (quorder_keep_overdue_seconds) > 86400
            unless on (cluster, job, machine) quorder_keep_wait_deadline_timestamp_seconds
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "Data of the machine {{ $labels.machine }} is kept {{ $value | humanizeDuration }} too long"
          description: "`quorderctl keep status` lists the retention holds. If an archive or `backup follow --hold` has stopped, start it again, or release its hold. A pause of timeouts also stops retention. During a legal hold, silence this alert."

      # A cleaning starts within one period after an erasure, and the data must be gone after two. A node that
      # reports no period has 12 hours.
      - alert: QuorderCleaningLate
        expr: >-
          quorder_keep_unclean_seconds
            > 1.5 * (quorder_keep_cleaning_period_seconds or 0 * quorder_keep_unclean_seconds + 12 * 3600)
            <= 2 * (quorder_keep_cleaning_period_seconds or 0 * quorder_keep_unclean_seconds + 12 * 3600)
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has not yet purged data that was erased {{ $value | humanizeDuration }} ago"
          description: "Its cleaning cannot start, keeps pausing, or is slow. The log line `cleaning_waits` shows how many bytes must be free, and `copy=yes` that a backup or transfer keeps the old files. Without that line, wait for these to end, or raise `compaction_bytes_per_s`."

      - alert: QuorderUnclean
        expr: >-
          quorder_keep_unclean_seconds
            > 2 * (quorder_keep_cleaning_period_seconds or 0 * quorder_keep_unclean_seconds + 12 * 3600)
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "Files of {{ $labels.instance }} may still have data that was erased {{ $value | humanizeDuration }} ago"
          description: "A member removes erased data from its files within twice its `cleaning_period_hours`. Run `quorderctl keep clean` and look at its log."
