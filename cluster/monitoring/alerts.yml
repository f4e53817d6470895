# Prometheus alerts for a Quorder cluster. The severity "page" means that orders are affected now. The
# severity "ticket" means that they will be affected if the problem is not solved.
groups:
  - name: quorder
    rules:
      - alert: QuorderNodeDown
        expr: up{job="quorder"} == 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: "The cluster works while a majority of its members runs. If the node stopped by itself, its last log line and its exit status have the reason."

      # A node reports quorder_clock_offset_seconds only while it is connected to a majority of the
      # members.
      - alert: QuorderMemberCutOff
        expr: up{job="quorder"} == 1 unless on (job, instance) quorder_clock_offset_seconds
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} runs, but is not connected to a majority of the members"
          description: "It does not count for the majority. The other members are down or reject it (different `secret_file`, wrong address), or the network is interrupted. `link_refused` and `link_down` in its log have the reason."

      # Nodes that are down report no metrics, and service discovery may remove them from `up` too.
      # absent() makes the alert fire even if no node is left.
      - alert: QuorderNoLeader
        expr: >
          (count by (job) (up{job="quorder"}) or absent(up{job="quorder"}))
          unless on (job) (sum by (job) (quorder_leader) > 0)
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "No node accepts writes"
          description: "A majority of the members must run and reach each other. /readyz of each node returns the reason why it is not ready. If Prometheus has no targets for the job `quorder`, all nodes are down or its configuration is wrong."

      - alert: QuorderStatesDiffer
        expr: max by (job) (quorder_digest_differences) > 0
        labels: {severity: page}
        annotations:
          summary: "Members have different states, so clients may have received wrong answers"
          description: "`quorderctl cluster status` names the members. Rebuild the one that has stopped with status 14. If none has stopped, no majority agrees: start the members that are down."

      # QuorderNoLeader already reports an outage. The requests that failed during a short outage must
      # not page again after it has ended. Therefore this condition holds only while there is a leader,
      # and the window of rate() is shorter than `for`.
      - alert: QuorderWritesFail
        expr: >
          sum by (job) (rate(quorder_requests_total{code=~"unavailable|unknown_outcome|timeout|overloaded"}[90s]))
          > 0.01 * sum by (job) (rate(quorder_requests_total[90s]))
          and on (job) sum by (job) (quorder_leader) > 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $value | printf \"%.1f\" }} requests a second fail because of a missing leader, a timeout or overload"

      # Names the client whose requests take the most time. A full disk also causes `overloaded`.
      - alert: QuorderClientOverloads
        expr: >-
          topk by (job) (1, sum by (job, principal, name) (rate(quorder_client_request_seconds_total[5m])))
          and on (job) rate(quorder_requests_total{code="overloaded"}[90s]) > 0
          unless on (job) quorder_leader * on (job, instance) quorder_disk_low > 0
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

      - alert: QuorderGatewayDown
        expr: up{job="quorder-gate"} == 0
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "The gateway at {{ $labels.instance }} does not answer"
          description: "Other gateways take over its webhooks. If it has stopped by itself, the last line of its log has the reason."

      # Like QuorderWritesFail, this rule leaves an outage of the cluster to QuorderNoLeader.
      - alert: QuorderGatewayFails
        expr: >-
          sum by (job, instance) (rate(quorder_gate_requests_total{status=~"5..", route!~"/livez|/readyz"}[90s]))
          > 0.01 * sum by (job, instance) (rate(quorder_gate_requests_total{route!~"/livez|/readyz"}[90s]))
          and on () sum(quorder_leader) > 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $value | printf \"%.1f\" }} requests a second fail at the gateway {{ $labels.instance }}"
          description: "Its /readyz has the reason if it cannot reach the cluster. Otherwise group quorder_gate_requests_total by route and status."

      - alert: QuorderSlow
        expr: >
          histogram_quantile(0.99, sum by (job, le) (rate(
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
        expr: sum by (job) (quorder_leader * on (job, instance) quorder_disk_low) > 0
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
          description: "Other members lead, so writes continue. If they run out of space too, writes are rejected."

      - alert: QuorderDiskFills
        expr: quorder_disk_free_bytes < 0.15 * quorder_disk_size_bytes
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B of disk left"
          description: "Writes are rejected when free space falls below the reserve (`disk_reserve`, by default the smaller of 1 GiB and 5 % of the disk)."

      - alert: QuorderCompactionWaits
        expr: quorder_compaction_waits == 1
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has too little disk space to compact its orders"
          description: "Writes continue, but reads become slower, and erased data stays in the files. The log line `compaction_waits` shows how many bytes must be free."

      - alert: QuorderMemberBehind
        expr: quorder_member_lag_entries > 10000
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "Member {{ $labels.member }} is {{ $value }} log entries behind"
          description: "If the other members no longer have the entries that it needs, it has to fetch the whole state."

      - alert: QuorderMemberNeedsState
        expr: quorder_needs_rebuild == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} needs the state of another member"
          description: "The other members no longer have the log entries that it needs. It fetches the state by itself and restarts; `quorderctl member list` shows the progress. Until then it does not replicate. If there is no progress, its log has the reason."

      # After a start, a node has to execute the entries that it missed.
      - alert: QuorderCatchingUp
        expr: quorder_committed_index - quorder_applied_index > 1024
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} committed log entries to execute"
          description: "Until it has caught up, it is not ready (/readyz), its reads are old or slow, and another member should lead. If the number does not fall, the node is too slow for the load."

      # Fires if the leader changes more than three times. Two more changes are allowed for each recently
      # restarted node, because a planned restart may move the leadership away and back. The threshold is
      # 3.5 because increase() extrapolates and may report three changes as 3.1.
      - alert: QuorderLeaderChanges
        expr: >
          sum by (job) (increase(quorder_reigns_total[15m]))
          > 3.5 + 2 * sum by (job) (quorder_uptime_seconds < bool 1200)
        labels: {severity: ticket}
        annotations:
          summary: "The leader changed {{ $value | printf \"%.0f\" }} times within 15 minutes"
          description: "Writes pause at each change. The usual cause is the network between the nodes, or a disk that stalls."

      - alert: QuorderTimeAhead
        expr: quorder_time_ahead_seconds > 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The time of the log is {{ $value }} s ahead of the clocks of a majority"
          description: "These clocks were set back. Timeouts of orders are late until the clocks have caught up."

      - alert: QuorderClockOff
        expr: abs(quorder_clock_offset_seconds) > 2
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The clock of {{ $labels.instance }} is {{ $value }} s off"
          description: "Synchronize it with chrony or ntpd: the timeouts of orders depend on the clocks of a majority."

      - alert: QuorderDiskSlow
        expr: >
          histogram_quantile(0.99, sum by (job, instance, le) (rate(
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

      - alert: QuorderCertificateExpires
        expr: quorder_tls_certificate_expiry_seconds - time() < 14 * 86400
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "The TLS certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: "Clients will reject it then. The date is the earliest in the chain, so it may be that of an authority. Replace the files; nodes and gateways need no restart."

      - alert: QuorderTimersLate
        expr: >
          histogram_quantile(0.99, sum by (job, le) (rate(quorder_timer_lateness_seconds_bucket[5m]))) > 5
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "Timeouts of orders are late by {{ $value | humanizeDuration }} or more"
          description: "More timeouts expire than the cluster can execute alongside its other work."

      # Fires for one day. A series begins with the first lost effect, which increase() does not count,
      # so the first term selects new series.
      - alert: QuorderEffectsLost
        expr: >-
          count by (job, machine, event, result) (
          (quorder_lost_effects_total unless quorder_lost_effects_total offset 1d)
          or increase(quorder_lost_effects_total[1d]) > 0)
        labels: {severity: ticket}
        annotations:
          summary: "The event {{ $labels.event }} of the machine {{ $labels.machine }} has happened without one of its effects ({{ $labels.result }})"
          description: "The cluster does not repeat the effect. `quorderctl order refusals --machine {{ $labels.machine }}` lists the orders and the reasons. Correct the definitions, then send the missing commands."

      # Adapt this rule to your machines. The first line sets the limit of one state; copy it for others.
      # The last line covers all states; exclude those in which orders may stay, as with {machine!="seller"}.
      # min() ignores a member that is behind, and still has an order that has moved on.
      - alert: QuorderOrderStuck
        expr: >-
          min by (job, machine, state) (quorder_oldest_order_seconds{machine="order", state="PAID"}) > 3 * 86400
          or min by (job, machine, state) (quorder_oldest_order_seconds) > 30 * 86400
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "An order of the machine {{ $labels.machine }} has been in {{ $labels.state }} for {{ $value | humanizeDuration }}"
          description: "`quorderctl order list {{ $labels.machine }} --state {{ $labels.state }}` shows the orders, oldest first unless they were imported. Send the missing event, or give the state a timeout."

      - alert: QuorderFeedBehind
        expr: quorder_feed_lag_events > 100000
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "A consumer of the feed at {{ $labels.instance }} is {{ $value }} events behind"
          description: "It reads events more slowly than they are written, or has stopped asking for more."

      - alert: QuorderConsumerStopped
        expr: max by (job, consumer) (quorder_consumer_stopped) == 1
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "The consumer {{ $labels.consumer }} is stopped"
          description: "`quorderctl consumer list` shows the reason, and `quorderctl consumer start` restarts it."

      - alert: QuorderConsumerBlocked
        expr: max by (job, consumer) (quorder_consumer_blocked) == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The consumer {{ $labels.consumer }} fails to process its events"
          description: "It tries one event in 10 seconds until one succeeds. `quorderctl consumer status` shows the errors."

      - alert: QuorderConsumerDeadLetters
        expr: max by (job, consumer) (quorder_consumer_dead_letters) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The consumer {{ $labels.consumer }} has given up {{ $value }} events"
          description: "Correct the cause, then use `quorderctl consumer retry` or `skip`."

      # Fires for one day. The count is stored in the cluster, so restarts do not reset it. The last
      # term stands for a consumer that had no samples a day ago.
      - alert: QuorderConsumerLostEvents
        expr: >-
          max by (job, consumer) (quorder_consumer_lost_events_total)
          - (max by (job, consumer) (max_over_time(quorder_consumer_lost_events_total[1d] offset 1d))
             or 0 * max by (job, consumer) (quorder_consumer_lost_events_total)) > 0
        labels: {severity: ticket}
        annotations:
          summary: "Retention or the limit of dead letters has removed {{ $value }} failed events of the consumer {{ $labels.consumer }}"
          description: "They will never be delivered. The nodes log `consumer_events_lost`. Handle dead letters sooner, or keep events longer."

      - alert: QuorderConsumerBehind
        expr: max by (job, consumer) (quorder_consumer_lag_seconds) > 600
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
          unless on (job, instance) (quorder_relay_waiting{reason="consumer"} == 1
            and on (name) label_replace(quorder_consumer_stopped == 1, "name", "$1", "consumer", "(.*)"))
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
          summary: "The relay at {{ $labels.instance }} does not answer"
          description: "If it has stopped by itself, the last line of its log has the reason and the remedy."

      # Data is removed within 10 seconds after its retention period ends, unless the leader's disk is
      # full or a hold protects the data. A hold is a named request to keep data, for example until it is
      # archived; `quorderctl keep status` lists the holds.
      - alert: QuorderOverdue
        expr: max by (job, machine) (quorder_keep_overdue_seconds) > 86400
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "Data of the machine {{ $labels.machine }} is kept {{ $value | humanizeDuration }} too long"
          description: "`quorderctl keep status` lists the holds. If an archive or `backup follow --hold` has stopped, start it again, or release its hold. During a legal hold, silence this alert."

      - alert: QuorderUnclean
        expr: quorder_keep_unclean_seconds > 86400
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "Files of {{ $labels.instance }} may still have data that was erased {{ $value | humanizeDuration }} ago"
          description: "A member removes erased data from its files within a day. Run `quorderctl keep clean` and look at its log."
