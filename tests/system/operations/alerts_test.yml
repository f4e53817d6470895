# Checks that each alert of cluster/monitoring fires, that none of them fires in a healthy cluster, and
# which ones fire in typical situations. To run it: promtool test rules alerts_test.yml
rule_files: [../../../cluster/monitoring/alerts.yml]
evaluation_interval: 30s

tests:
  - name: a healthy cluster with one change of the leader and some rejected requests
    interval: 30s
    input_series:
      - {series: 'up{job="quorder", instance="a"}', values: '1x60'}
      - {series: 'quorder_leader{job="quorder", instance="a"}', values: '1x20 0x40'}
      - {series: 'quorder_leader{job="quorder", instance="b"}', values: '0x20 1x40'}
      - {series: 'quorder_reigns_total{job="quorder", instance="b"}', values: '0x20 1x40'}
      - {series: 'quorder_uptime_seconds{job="quorder", instance="a"}', values: '90000+30x60'}
      - {series: 'quorder_needs_rebuild{job="quorder", instance="a"}', values: '0x60'}
      - {series: 'quorder_disk_slow{job="quorder", instance="a"}', values: '0x60'}
      - {series: 'quorder_digest_differences{job="quorder", instance="a"}', values: '0x60'}
      - {series: 'quorder_tls_certificate_expiry_seconds{job="quorder", instance="a"}', values: '2000000x60'}
      - {series: 'quorder_committed_index{job="quorder", instance="a"}', values: '9000+3000x60'}
      - {series: 'quorder_applied_index{job="quorder", instance="a"}', values: '8990+3000x60'}
      - {series: 'quorder_requests_total{job="quorder", method="order.create", code="ok"}', values: '0+3000x60'}
      - {series: 'quorder_requests_total{job="quorder", method="order.create", code="invalid_transition"}', values: '0+300x60'}
      - {series: 'quorder_requests_total{job="quorder", method="order.create", code="timeout"}', values: '0+3x60'}
      - {series: 'quorder_request_duration_seconds_bucket{job="quorder", method="order.transition", le="0.01"}', values: '0+3000x60'}
      - {series: 'quorder_request_duration_seconds_bucket{job="quorder", method="order.transition", le="+Inf"}', values: '0+3000x60'}
      - {series: 'quorder_disk_low{job="quorder", instance="a"}', values: '0x60'}
      - {series: 'quorder_compaction_waits{job="quorder", instance="a"}', values: '0x60'}
      - {series: 'quorder_store_damaged{job="quorder", instance="a"}', values: '0x60'}
      - {series: 'quorder_scrub_age_seconds{job="quorder", instance="a"}', values: '600000x60'}
      - {series: 'quorder_disk_free_bytes{job="quorder", instance="a"}', values: '50x60'}
      - {series: 'quorder_disk_size_bytes{job="quorder", instance="a"}', values: '100x60'}
      - {series: 'quorder_member_lag_entries{job="quorder", member="2"}', values: '300x60'}
      - {series: 'quorder_time_ahead_seconds{job="quorder", instance="a"}', values: '0x60'}
      - {series: 'quorder_clock_offset_seconds{job="quorder", instance="a"}', values: '-0.1x60'}
      - {series: 'quorder_feed_lag_events{job="quorder", instance="a"}', values: '5000x60'}
      - {series: 'quorder_keep_overdue_seconds{job="quorder", instance="a", machine="parcel"}', values: '4x60'}
      - {series: 'quorder_keep_unclean_seconds{job="quorder", instance="a"}', values: '55000x60'}
      - {series: 'quorder_log_append_duration_seconds_bucket{job="quorder", instance="a", le="0.01"}', values: '0+3000x60'}
      - {series: 'quorder_log_append_duration_seconds_bucket{job="quorder", instance="a", le="+Inf"}', values: '0+3000x60'}
      - {series: 'quorder_timer_lateness_seconds_bucket{job="quorder", instance="a", le="0.1"}', values: '0+30x60'}
      - {series: 'quorder_timer_lateness_seconds_bucket{job="quorder", instance="a", le="+Inf"}', values: '0+30x60'}
    promql_expr_test:
      - {expr: 'count(ALERTS)', eval_time: 10m}
      - {expr: 'count(ALERTS)', eval_time: 25m}

  - name: a cluster with all problems
    interval: 30s
    input_series:
      - {series: 'up{job="quorder", instance="c"}', values: '0x60'}
      - {series: 'up{job="quorder", instance="d"}', values: '1x60'}
      - {series: 'quorder_leader{job="quorder", instance="a"}', values: '1x60'}
      - {series: 'quorder_reigns_total{job="quorder", instance="a"}', values: '0+1x60'}
      - {series: 'quorder_uptime_seconds{job="quorder", instance="a"}', values: '90000+30x60'}
      - {series: 'quorder_needs_rebuild{job="quorder", instance="b"}', values: '1x60'}
      - {series: 'quorder_disk_slow{job="quorder", instance="a"}', values: '1x60'}
      - {series: 'quorder_digest_differences{job="quorder", instance="a"}', values: '1x60'}
      - {series: 'quorder_tls_certificate_expiry_seconds{job="quorder", instance="a"}', values: '1000000x60'}
      - {series: 'quorder_committed_index{job="quorder", instance="a"}', values: '9000+3000x60'}
      - {series: 'quorder_applied_index{job="quorder", instance="a"}', values: '10+3000x60'}
      - {series: 'quorder_requests_total{job="quorder", method="order.create", code="ok"}', values: '0+3000x60'}
      - {series: 'quorder_requests_total{job="quorder", method="order.create", code="unavailable"}', values: '0+300x60'}
      - {series: 'quorder_request_duration_seconds_bucket{job="quorder", method="order.transition", le="1"}', values: '0+90x60'}
      - {series: 'quorder_request_duration_seconds_bucket{job="quorder", method="order.transition", le="2.5"}', values: '0+100x60'}
      - {series: 'quorder_request_duration_seconds_bucket{job="quorder", method="order.transition", le="+Inf"}', values: '0+100x60'}
      - {series: 'quorder_disk_low{job="quorder", instance="a"}', values: '1x60'}
      - {series: 'quorder_compaction_waits{job="quorder", instance="a"}', values: '1x60'}
      - {series: 'quorder_store_damaged{job="quorder", instance="a", file="000012.sst"}', values: '1x60'}
      - {series: 'quorder_scrub_age_seconds{job="quorder", instance="a"}', values: '610000x60'}
      - {series: 'quorder_disk_free_bytes{job="quorder", instance="a"}', values: '4x60'}
      - {series: 'quorder_disk_size_bytes{job="quorder", instance="a"}', values: '100x60'}
      - {series: 'quorder_member_lag_entries{job="quorder", member="2"}', values: '20000x60'}
      - {series: 'quorder_time_ahead_seconds{job="quorder", instance="a"}', values: '3600x60'}
      - {series: 'quorder_clock_offset_seconds{job="quorder", instance="c"}', values: '-30x60'}
      - {series: 'quorder_feed_lag_events{job="quorder", instance="a"}', values: '200000x60'}
      - {series: 'quorder_keep_unclean_seconds{job="quorder", instance="a"}', values: '90000x60'}
      - {series: 'quorder_keep_unclean_seconds{job="quorder", instance="b"}', values: '66000x60'}
      - {series: 'quorder_keep_overdue_seconds{job="quorder", instance="a", machine="parcel"}', values: '90000x60'}
      - {series: 'quorder_log_append_duration_seconds_bucket{job="quorder", instance="a", le="0.25"}', values: '0+90x60'}
      - {series: 'quorder_log_append_duration_seconds_bucket{job="quorder", instance="a", le="0.5"}', values: '0+100x60'}
      - {series: 'quorder_log_append_duration_seconds_bucket{job="quorder", instance="a", le="+Inf"}', values: '0+100x60'}
      - {series: 'quorder_timer_lateness_seconds_bucket{job="quorder", instance="a", le="10"}', values: '0x60'}
      - {series: 'quorder_timer_lateness_seconds_bucket{job="quorder", instance="a", le="+Inf"}', values: '0+30x60'}
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="QuorderCatchingUp"}', value: 1}
          - {labels: '{alertname="QuorderCertificateExpires"}', value: 1}
          - {labels: '{alertname="QuorderCleaningLate"}', value: 1}
          - {labels: '{alertname="QuorderClockOff"}', value: 1}
          - {labels: '{alertname="QuorderCompactionWaits"}', value: 1}
          - {labels: '{alertname="QuorderDiskFills"}', value: 1}
          - {labels: '{alertname="QuorderDiskLow"}', value: 1}
          - {labels: '{alertname="QuorderDiskSlow"}', value: 1}
          - {labels: '{alertname="QuorderDiskSlowerThanOthers"}', value: 1}
          - {labels: '{alertname="QuorderFeedBehind"}', value: 1}
          - {labels: '{alertname="QuorderLeaderChanges"}', value: 1}
          - {labels: '{alertname="QuorderMemberBehind"}', value: 1}
          - {labels: '{alertname="QuorderMemberCutOff"}', value: 1}
          - {labels: '{alertname="QuorderMemberNeedsState"}', value: 1}
          - {labels: '{alertname="QuorderNodeDown"}', value: 1}
          - {labels: '{alertname="QuorderOverdue"}', value: 1}
          - {labels: '{alertname="QuorderScrubLate"}', value: 1}
          - {labels: '{alertname="QuorderSlow"}', value: 1}
          - {labels: '{alertname="QuorderStatesDiffer"}', value: 1}
          - {labels: '{alertname="QuorderStoreDamaged"}', value: 1}
          - {labels: '{alertname="QuorderTimeAhead"}', value: 1}
          - {labels: '{alertname="QuorderTimersLate"}', value: 1}
          - {labels: '{alertname="QuorderUnclean"}', value: 1}
          - {labels: '{alertname="QuorderWritesFail"}', value: 1}
          - {labels: '{alertname="QuorderWritesRefused"}', value: 1}

  - name: all nodes are down
    interval: 30s
    input_series:
      - {series: 'up{job="quorder", instance="a"}', values: '1x19 0x40'}
      - {series: 'quorder_leader{job="quorder", instance="a"}', values: '1x19 stale'}
      - {series: 'quorder_clock_offset_seconds{job="quorder", instance="a"}', values: '0x19 stale'}
      - {series: 'up{job="quorder", instance="b"}', values: '1x19 0x40'}
      - {series: 'quorder_leader{job="quorder", instance="b"}', values: '0x19 stale'}
      - {series: 'quorder_clock_offset_seconds{job="quorder", instance="b"}', values: '0x19 stale'}
      - {series: 'up{job="quorder", instance="c"}', values: '1x19 0x40'}
      - {series: 'quorder_leader{job="quorder", instance="c"}', values: '0x19 stale'}
      - {series: 'quorder_clock_offset_seconds{job="quorder", instance="c"}', values: '0x19 stale'}
    promql_expr_test:
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 9m
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="QuorderNoLeader", severity="page"}', value: 1}
          - {labels: '{alertname="QuorderNodeDown", severity="ticket"}', value: 3}

  - name: all nodes are down, and service discovery has removed them
    interval: 30s
    input_series:
      - {series: 'up{job="quorder", instance="a"}', values: '1x19 stale'}
      - {series: 'quorder_leader{job="quorder", instance="a"}', values: '1x19 stale'}
      - {series: 'quorder_clock_offset_seconds{job="quorder", instance="a"}', values: '0x19 stale'}
      - {series: 'up{job="quorder", instance="b"}', values: '1x19 stale'}
      - {series: 'quorder_leader{job="quorder", instance="b"}', values: '0x19 stale'}
      - {series: 'quorder_clock_offset_seconds{job="quorder", instance="b"}', values: '0x19 stale'}
      - {series: 'up{job="quorder", instance="c"}', values: '1x19 stale'}
      - {series: 'quorder_leader{job="quorder", instance="c"}', values: '0x19 stale'}
      - {series: 'quorder_clock_offset_seconds{job="quorder", instance="c"}', values: '0x19 stale'}
    promql_expr_test:
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 9m
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="QuorderNoLeader", severity="page"}', value: 1}

  - name: Prometheus has no targets
    interval: 30s
    input_series: []
    promql_expr_test:
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="QuorderNoLeader", severity="page"}', value: 1}

  - name: all nodes restart and execute their log for ten minutes
    interval: 30s
    input_series:
      - {series: 'up{job="quorder", instance="a"}', values: '1x9 0x19 1x30'}
      - {series: 'quorder_leader{job="quorder", instance="a"}', values: '1x9 stale _x18 0x30'}
      - {series: 'quorder_clock_offset_seconds{job="quorder", instance="a"}', values: '0x9 stale _x18 0x30'}
      - {series: 'up{job="quorder", instance="b"}', values: '1x9 0x19 1x30'}
      - {series: 'quorder_leader{job="quorder", instance="b"}', values: '0x9 stale _x18 1x30'}
      - {series: 'quorder_clock_offset_seconds{job="quorder", instance="b"}', values: '0x9 stale _x18 0x30'}
      - {series: 'up{job="quorder", instance="c"}', values: '1x9 0x19 1x30'}
      - {series: 'quorder_leader{job="quorder", instance="c"}', values: '0x9 stale _x18 0x30'}
      - {series: 'quorder_clock_offset_seconds{job="quorder", instance="c"}', values: '0x9 stale _x18 0x30'}
    promql_expr_test:
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 4m
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="QuorderNoLeader", severity="page"}', value: 1}
          - {labels: '{alertname="QuorderNodeDown", severity="ticket"}', value: 3}
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 20m

  - name: the disk of a follower is full, and after ten minutes that of the leader
    interval: 30s
    input_series:
      - {series: 'up{job="quorder", instance="a"}', values: '1x60'}
      - {series: 'quorder_leader{job="quorder", instance="a"}', values: '1x60'}
      - {series: 'quorder_clock_offset_seconds{job="quorder", instance="a"}', values: '0x60'}
      - {series: 'quorder_disk_low{job="quorder", instance="a"}', values: '0x19 1x40'}
      - {series: 'up{job="quorder", instance="b"}', values: '1x60'}
      - {series: 'quorder_leader{job="quorder", instance="b"}', values: '0x60'}
      - {series: 'quorder_clock_offset_seconds{job="quorder", instance="b"}', values: '0x60'}
      - {series: 'quorder_disk_low{job="quorder", instance="b"}', values: '1x60'}
      - {series: 'up{job="quorder", instance="c"}', values: '1x60'}
      - {series: 'quorder_leader{job="quorder", instance="c"}', values: '0x60'}
      - {series: 'quorder_clock_offset_seconds{job="quorder", instance="c"}', values: '0x60'}
      - {series: 'quorder_disk_low{job="quorder", instance="c"}', values: '0x60'}
    promql_expr_test:
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 9m
        exp_samples:
          - {labels: '{alertname="QuorderDiskLow", severity="ticket"}', value: 1}
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 13m
        exp_samples:
          - {labels: '{alertname="QuorderDiskLow", severity="ticket"}', value: 2}
          - {labels: '{alertname="QuorderWritesRefused", severity="page"}', value: 1}

  - name: no leader for 90 seconds
    interval: 30s
    input_series:
      - {series: 'up{job="quorder", instance="a"}', values: '1x60'}
      - {series: 'up{job="quorder", instance="b"}', values: '1x60'}
      - {series: 'quorder_clock_offset_seconds{job="quorder", instance="a"}', values: '0x60'}
      - {series: 'quorder_clock_offset_seconds{job="quorder", instance="b"}', values: '0x60'}
      - {series: 'quorder_leader{job="quorder", instance="a"}', values: '1x9 0x2 1x40'}
      - {series: 'quorder_uptime_seconds{job="quorder", instance="a"}', values: '90000+30x60'}
      - {series: 'quorder_leader{job="quorder", instance="b"}', values: '0x60'}
      - {series: 'quorder_requests_total{job="quorder", instance="a", method="order.create", code="ok"}', values: '0+3000x9 27000x2 27000+3000x40'}
      - {series: 'quorder_requests_total{job="quorder", instance="a", method="order.create", code="unavailable"}', values: '0x9 3000 6000 9000 9000x40'}
    promql_expr_test:
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="QuorderNoLeader", severity="page"}', value: 1}
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 7m
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 7m30s
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 8m
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 8m30s
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 9m
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 10m

  - name: all nodes are restarted in turn, and each restart moves the leader away and back
    interval: 30s
    input_series:
      - {series: 'up{job="quorder", instance="a"}', values: '1x8 0 1x42'}
      - {series: 'quorder_clock_offset_seconds{job="quorder", instance="a"}', values: '0x60'}
      - {series: 'quorder_uptime_seconds{job="quorder", instance="a"}', values: '90000+30x8 _ 20+30x42'}
      - {series: 'quorder_leader{job="quorder", instance="a"}', values: '1x60'}
      - {series: 'quorder_reigns_total{job="quorder", instance="a"}', values: '3x4 4x3 _ 0 1x42'}
      - {series: 'up{job="quorder", instance="b"}', values: '1x14 0 1x36'}
      - {series: 'quorder_clock_offset_seconds{job="quorder", instance="b"}', values: '0x60'}
      - {series: 'quorder_uptime_seconds{job="quorder", instance="b"}', values: '90000+30x14 _ 20+30x36'}
      - {series: 'quorder_leader{job="quorder", instance="b"}', values: '0x60'}
      - {series: 'quorder_reigns_total{job="quorder", instance="b"}', values: '3x10 4x3 _ 0 1x36'}
      - {series: 'up{job="quorder", instance="c"}', values: '1x20 0 1x30'}
      - {series: 'quorder_clock_offset_seconds{job="quorder", instance="c"}', values: '0x60'}
      - {series: 'quorder_uptime_seconds{job="quorder", instance="c"}', values: '90000+30x20 _ 20+30x30'}
      - {series: 'quorder_leader{job="quorder", instance="c"}', values: '0x60'}
      - {series: 'quorder_reigns_total{job="quorder", instance="c"}', values: '3x16 4x3 _ 0 1x30'}
    promql_expr_test:
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 6m
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 9m
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 12m
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 15m
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 20m
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 24m

  - name: each write of one node to its log takes 200 ms
    interval: 30s
    input_series:
      - {series: 'up{job="quorder", instance="a"}', values: '1x60'}
      - {series: 'quorder_leader{job="quorder", instance="a"}', values: '1x60'}
      - {series: 'quorder_clock_offset_seconds{job="quorder", instance="a"}', values: '0x60'}
      - {series: 'quorder_log_append_duration_seconds_bucket{job="quorder", instance="a", le="0.1"}', values: '0x60'}
      - {series: 'quorder_log_append_duration_seconds_bucket{job="quorder", instance="a", le="0.25"}', values: '0+100x60'}
      - {series: 'quorder_log_append_duration_seconds_bucket{job="quorder", instance="a", le="+Inf"}', values: '0+100x60'}
    promql_expr_test:
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="QuorderDiskSlow", severity="ticket"}', value: 1}

  - name: a consumer fails with all events, gives up three, and falls behind; another one is stopped
    interval: 30s
    input_series:
      - {series: 'up{job="quorder", instance="a"}', values: '1x60'}
      - {series: 'quorder_leader{job="quorder", instance="a"}', values: '1x60'}
      - {series: 'quorder_clock_offset_seconds{job="quorder", instance="a"}', values: '0x60'}
      - {series: 'quorder_consumer_blocked{job="quorder", instance="a", consumer="mail"}', values: '1x60'}
      - {series: 'quorder_consumer_dead_letters{job="quorder", instance="a", consumer="mail"}', values: '3x60'}
      - {series: 'quorder_consumer_lag_seconds{job="quorder", instance="a", consumer="mail"}', values: '700+30x60'}
      - {series: 'quorder_consumer_stopped{job="quorder", instance="a", consumer="mail"}', values: '0x60'}
      - {series: 'quorder_consumer_stopped{job="quorder", instance="a", consumer="print"}', values: '1x60'}
    promql_expr_test:
      - expr: 'count by (alertname, consumer) (ALERTS{alertstate="firing"})'
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="QuorderConsumerBlocked", consumer="mail"}', value: 1}
          - {labels: '{alertname="QuorderConsumerDeadLetters", consumer="mail"}', value: 1}
          - {labels: '{alertname="QuorderConsumerBehind", consumer="mail"}', value: 1}
          - {labels: '{alertname="QuorderConsumerStopped", consumer="print"}', value: 1}

  - name: orders stay in states with their own limit and with the general one, and a member is behind
    interval: 1m
    input_series:
      - {series: 'quorder_oldest_order_seconds{job="quorder", instance="a", machine="order", state="PAID"}', values: '259000+60x15 60x15'}
      - {series: 'quorder_oldest_order_seconds{job="quorder", instance="b", machine="order", state="PAID"}', values: '259000+60x30'}
      - {series: 'quorder_oldest_order_seconds{job="quorder", instance="a", machine="order", state="SHIPPED"}', values: '900000+60x30'}
      - {series: 'quorder_oldest_order_seconds{job="quorder", instance="a", machine="refund", state="DUE"}', values: '2600000x15 0x15'}
    promql_expr_test:
      - expr: 'count by (machine, state) (ALERTS{alertname="QuorderOrderStuck", alertstate="firing"})'
        eval_time: 12m
        exp_samples:
          - {labels: '{machine="order", state="PAID"}', value: 1}
          - {labels: '{machine="refund", state="DUE"}', value: 1}
      - {expr: 'count(ALERTS{alertname="QuorderOrderStuck"})', eval_time: 20m}

  - name: a refund keeps failing across a change of the leader, and a purchase succeeds at its fifth attempt
    interval: 1m
    input_series:
      - {series: 'quorder_queue_attempts{job="quorder", instance="a", machine="refund", state="DUE"}', values: '5x14 stale'}
      - {series: 'quorder_queue_attempts{job="quorder", instance="b", machine="refund", state="DUE"}', values: '_x10 6x14 1x5'}
      - {series: 'quorder_queue_attempts{job="quorder", instance="a", machine="purchase", state="PAID"}', values: '5x14 stale'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="QuorderQueueFailing"})', eval_time: 9m}
      - expr: 'count by (machine, state) (ALERTS{alertname="QuorderQueueFailing", alertstate="firing"})'
        eval_time: 11m
        exp_samples: [{labels: '{machine="refund", state="DUE"}', value: 1}]
      - {expr: 'count(ALERTS{alertname="QuorderQueueFailing"})', eval_time: 26m}

  - name: dead letters wait until they are redriven, and a member is behind
    interval: 1m
    input_series:
      - {series: 'quorder_oldest_order_seconds{job="quorder", instance="a", machine="refund", state="DEAD"}', values: '1+60x7 0x3'}
      - {series: 'quorder_oldest_order_seconds{job="quorder", instance="b", machine="refund", state="DEAD"}', values: '1+60x11'}
      - {series: 'quorder_oldest_order_seconds{job="quorder", instance="a", machine="holiday", state="UNDO_DEAD"}', values: '1+60x7 0x3'}
      - {series: 'quorder_oldest_order_seconds{job="quorder", instance="a", machine="invoice", state="DEADLINE"}', values: '1+60x11'}
      - {series: 'quorder_oldest_order_seconds{job="quorder", instance="a", machine="notice", state="DEAD"}', values: '0x11'}
      - {series: 'quorder_orders{job="quorder", instance="a", machine="ended", state="DEAD"}', values: '3x11'}
    promql_expr_test:
      - expr: 'count by (machine, state) (ALERTS{alertname="QuorderQueueDeadLetters", alertstate="firing"})'
        eval_time: 6m
        exp_samples:
          - {labels: '{machine="refund", state="DEAD"}', value: 1}
          - {labels: '{machine="holiday", state="UNDO_DEAD"}', value: 1}
      - {expr: 'count(ALERTS{alertname="QuorderQueueDeadLetters"})', eval_time: 9m}

  - name: a payment waits for a person, and a refund is never reported, but settled payments are not stuck
    interval: 1m
    input_series:
      - {series: 'quorder_oldest_order_seconds{job="quorder", instance="a", machine="remittance", state="DEAD"}', values: '1+60x9'}
      - {series: 'quorder_oldest_order_seconds{job="quorder", instance="a", machine="remittance", state="REFUNDED_DEAD"}', values: '1+60x9'}
      - {series: 'quorder_oldest_order_seconds{job="quorder", instance="a", machine="remittance", state="CONFLICT_DEAD"}', values: '0x9'}
      - {series: 'quorder_oldest_order_seconds{job="quorder", instance="a", machine="remittance", state="APPLIED"}', values: '2600000x9'}
      - {series: 'quorder_oldest_order_seconds{job="quorder", instance="a", machine="remittance", state="REFUNDED"}', values: '2600000x9'}
      - {series: 'quorder_oldest_order_seconds{job="quorder", instance="a", machine="remittance", state="REFUNDING"}', values: '2600000x9'}
    promql_expr_test:
      - expr: 'count by (alertname, state) (ALERTS{machine="remittance", alertstate="firing"})'
        eval_time: 8m
        exp_samples:
          - {labels: '{alertname="QuorderPaymentUnmatched", state="DEAD"}', value: 1}
          - {labels: '{alertname="QuorderPaymentUnmatched", state="REFUNDED_DEAD"}', value: 1}
          - {labels: '{alertname="QuorderOrderStuck", state="REFUNDING"}', value: 1}

  - name: a job overloads the cluster until the disk is the reason, and another client leaks connections
    interval: 30s
    input_series:
      - {series: 'quorder_leader{job="quorder", instance="a"}', values: '1x60'}
      - {series: 'quorder_disk_low{job="quorder", instance="a"}', values: '0x40 1x20'}
      - {series: 'quorder_requests_total{job="quorder", instance="a", method="order.create", code="overloaded"}', values: '0x20 0+30x40'}
      - {series: 'quorder_client_request_seconds_total{job="quorder", instance="a", principal="bulk"}', values: '0+900x60'}
      - {series: 'quorder_client_request_seconds_total{job="quorder", instance="a", principal="shop"}', values: '0+3x60'}
      - {series: 'quorder_client_connections{job="quorder", instance="a", principal="bulk"}', values: '200x60'}
      - {series: 'quorder_client_connections{job="quorder", instance="a", principal="shop"}', values: '20x10 3000x25 20x25'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname=~"QuorderClient.*", alertstate="firing"})', eval_time: 9m}
      - expr: 'count by (alertname, principal) (ALERTS{alertname=~"QuorderClient.*", alertstate="firing"})'
        eval_time: 16m
        exp_samples:
          - {labels: '{alertname="QuorderClientOverloads", principal="bulk"}', value: 1}
          - {labels: '{alertname="QuorderClientConnections", principal="shop"}', value: 1}
      - {expr: 'count(ALERTS{alertname=~"QuorderClient.*"})', eval_time: 25m}

  - name: gateways that work, fail and are down; later the cluster has no leader
    interval: 30s
    input_series:
      - {series: 'quorder_leader{job="quorder", instance="a"}', values: '1x30 0x30'}
      - {series: 'up{job="quorder-gate", instance="good"}', values: '1x60'}
      - {series: 'up{job="quorder-gate", instance="down"}', values: '0x30 1x30'}
      - {series: 'quorder_gate_requests_total{job="quorder-gate", instance="good", route="/orders", status="201"}', values: '0+3000x60'}
      - {series: 'quorder_gate_requests_total{job="quorder-gate", instance="good", route="/orders", status="409"}', values: '0+300x60'}
      - {series: 'quorder_gate_requests_total{job="quorder-gate", instance="good", route="/orders", status="503"}', values: '0+3x60'}
      - {series: 'quorder_gate_requests_total{job="quorder-gate", instance="bad", route="/orders", status="503"}', values: '0+300x60'}
    promql_expr_test:
      - expr: 'count by (alertname, instance) (ALERTS{job="quorder-gate", alertstate="firing"})'
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="QuorderGatewayDown", instance="down"}', value: 1}
          - {labels: '{alertname="QuorderGatewayFails", instance="bad"}', value: 1}
      - {expr: 'count(ALERTS{job="quorder-gate"})', eval_time: 20m}

  - name: the certificate of a gateway expires in ten days
    interval: 30s
    input_series:
      - {series: 'up{job="quorder-gate", instance="g"}', values: '1x60'}
      - {series: 'quorder_tls_certificate_expiry_seconds{job="quorder-gate", instance="g"}', values: '864000x60'}
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", instance="g"})'
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="QuorderCertificateExpires"}', value: 1}

  - name: relays that are idle, wait briefly, wait for a stopped consumer, are stalled, and are down
    interval: 1m
    input_series:
      - {series: 'up{job="quorder-relay", instance="idle"}', values: '1x30'}
      - {series: 'quorder_relay_stalled_seconds{job="quorder-relay", instance="idle"}', values: '0.9x30'}
      - {series: 'quorder_relay_stalled_seconds{job="quorder-relay", instance="brief"}', values: '0x5 60+60x4 0x20'}
      - {series: 'quorder_relay_stalled_seconds{job="quorder-relay", instance="stopped"}', values: '0+60x30'}
      - {series: 'quorder_relay_waiting{job="quorder-relay", instance="stopped", name="mail", reason="consumer"}', values: '1x30'}
      - {series: 'quorder_consumer_stopped{job="quorder", instance="a", consumer="mail"}', values: '1x30'}
      - {series: 'quorder_relay_stalled_seconds{job="quorder-relay", instance="group"}', values: '0+60x15 0x15'}
      - {series: 'quorder_relay_waiting{job="quorder-relay", instance="group", name="payments", reason="consumer"}', values: '1x15 0x15'}
      - {series: 'quorder_relay_stalled_seconds{job="quorder-relay", instance="stalled"}', values: '0+60x15 0x15'}
      - {series: 'quorder_relay_waiting{job="quorder-relay", instance="stalled", reason="consumer"}', values: '0x30'}
      - {series: 'quorder_relay_waiting{job="quorder-relay", instance="stalled", reason="broker"}', values: '1x15 0x15'}
      - {series: 'up{job="quorder-relay", instance="down"}', values: '0x15 1x15'}
    promql_expr_test:
      - expr: 'count by (alertname, instance) (ALERTS{alertstate="firing", job="quorder-relay"})'
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="QuorderRelayStalled", instance="stalled"}', value: 1}
          - {labels: '{alertname="QuorderRelayStalled", instance="group"}', value: 1}
          - {labels: '{alertname="QuorderRelayDown", instance="down"}', value: 1}
      - {expr: 'count(ALERTS{job="quorder-relay"})', eval_time: 20m}

  - name: only writes count, and restarts in turn may fail a few; each job is a cluster
    interval: 30s
    input_series:
      - {series: 'quorder_leader{job="reads"}', values: '1x30'}
      - {series: 'quorder_leader{job="diluted"}', values: '1x30'}
      - {series: 'quorder_leader{job="restarts"}', values: '1x30'}
      - {series: 'quorder_leader{job="crashes"}', values: '1x30'}
      - {series: 'quorder_uptime_seconds{job="reads"}', values: '90000+30x30'}
      - {series: 'quorder_requests_total{job="reads", method="order.create", code="ok"}', values: '0+3000x30'}
      - {series: 'quorder_requests_total{job="reads", method="order.count", code="timeout"}', values: '0+3000x30'}
      - {series: 'quorder_uptime_seconds{job="diluted"}', values: '90000+30x30'}
      - {series: 'quorder_requests_total{job="diluted", method="order.get", code="ok"}', values: '0+30000x30'}
      - {series: 'quorder_requests_total{job="diluted", method="order.batch", code="timeout"}', values: '0+30x30'}
      - {series: 'quorder_uptime_seconds{job="restarts", instance="a"}', values: '90000+30x3 10+30x26'}
      - {series: 'quorder_uptime_seconds{job="restarts", instance="b"}', values: '90000+30x5 10+30x24'}
      - {series: 'quorder_uptime_seconds{job="restarts", instance="c"}', values: '90000+30x7 10+30x22'}
      - {series: 'quorder_requests_total{job="restarts", method="order.create", code="ok"}', values: '0+30x30'}
      - {series: 'quorder_requests_total{job="restarts", method="order.create", code="unavailable"}', values: '0x3 2 2 4 4 6x22'}
      - {series: 'quorder_uptime_seconds{job="crashes"}', values: '10x30'}
      - {series: 'quorder_requests_total{job="crashes", method="order.create", code="ok"}', values: '0+30x30'}
      - {series: 'quorder_requests_total{job="crashes", method="order.create", code="unavailable"}', values: '0+30x30'}
    promql_expr_test:
      - expr: 'group by (job) (count_over_time(ALERTS{alertname="QuorderWritesFail", alertstate="firing"}[15m]))'
        eval_time: 15m
        exp_samples:
          - {labels: '{job="diluted"}', value: 1}
          - {labels: '{job="crashes"}', value: 1}

  - name: a program crashes for five minutes, one is updated and restarted, and one is new
    interval: 30s
    input_series:
      - {series: 'quorder_start_time_seconds{job="quorder-gate", instance="crashes"}', values: '0 stale 60 90 stale 150 180 stale 240 270x40'}
      - {series: 'quorder_start_time_seconds{job="quorder", instance="updated"}', values: '0x3 stale 150x3 stale 300x40'}
      - {series: 'quorder_start_time_seconds{job="quorder-relay", instance="new"}', values: '_x5 150x40'}
    promql_expr_test:
      - expr: 'group by (instance) (count_over_time(ALERTS{alertname="QuorderRestarts", alertstate="firing"}[15m]))'
        eval_time: 15m
        exp_samples:
          - {labels: '{instance="crashes"}', value: 1}
      - {expr: 'count by (instance) (ALERTS{alertname="QuorderRestarts", alertstate="firing"})', eval_time: 11m}

  - name: nodes and a gateway that are not ready; later the cluster has no leader
    interval: 30s
    input_series:
      - {series: 'quorder_leader{job="quorder", instance="a"}', values: '1x20 0x20'}
      - {series: 'quorder_ready{job="quorder", instance="cut"}', values: '0x40'}
      - {series: 'quorder_ready{job="quorder", instance="starts"}', values: '_x3 0 0 1x35'}
      - {series: 'quorder_ready{job="quorder", instance="rebuilds"}', values: '0x40'}
      - {series: 'quorder_needs_rebuild{job="quorder", instance="rebuilds"}', values: '1x40'}
      - {series: 'quorder_ready{job="quorder", instance="executes"}', values: '0x40'}
      - {series: 'quorder_committed_index{job="quorder", instance="executes"}', values: '9000x40'}
      - {series: 'quorder_applied_index{job="quorder", instance="executes"}', values: '0+10x40'}
      - {series: 'quorder_gate_ready{job="quorder-gate", instance="g"}', values: '0x40'}
    promql_expr_test:
      - expr: 'group by (instance) (count_over_time(ALERTS{alertname="QuorderMemberCutOff", alertstate="firing"}[9m]))'
        eval_time: 9m
        exp_samples:
          - {labels: '{instance="cut"}', value: 1}
      - expr: 'count by (instance) (ALERTS{alertname="QuorderGatewayDown", alertstate="firing"})'
        eval_time: 9m
        exp_samples:
          - {labels: '{instance="g"}', value: 1}
      - {expr: 'count(ALERTS{alertname=~"QuorderMemberCutOff|QuorderGatewayDown"})', eval_time: 12m}

  - name: a stall of 25 seconds between two evaluations, and one of 5 seconds
    interval: 5s
    input_series:
      - {series: 'quorder_commit_stalled_seconds{job="long"}', values: '0x6 5+5x4 0x40'}
      - {series: 'quorder_commit_stalled_seconds{job="short"}', values: '0x6 5 0x44'}
    promql_expr_test:
      - expr: 'count by (job) (ALERTS{alertname="QuorderWritesStall", alertstate="firing"})'
        eval_time: 1m
        exp_samples:
          - {labels: '{job="long"}', value: 1}
      - {expr: 'count by (job) (ALERTS{alertname="QuorderWritesStall", alertstate="firing"})', eval_time: 3m}

  - name: gateways that start, run out of files, and run out of connections
    interval: 30s
    input_series:
      - {series: 'quorder_gate_files{job="quorder-gate", instance="starts"}', values: '0x5 10x5'}
      - {series: 'quorder_gate_files_max{job="quorder-gate", instance="starts"}', values: '0x5 1000x5'}
      - {series: 'quorder_gate_files{job="quorder-gate", instance="files"}', values: '950x10'}
      - {series: 'quorder_gate_files_max{job="quorder-gate", instance="files"}', values: '1000x10'}
      - {series: 'quorder_gate_connections{job="quorder-gate", instance="connections"}', values: '100000x10'}
      - {series: 'quorder_gate_connections_max{job="quorder-gate", instance="connections"}', values: '100000x10'}
    promql_expr_test:
      - expr: 'group by (instance) (count_over_time(ALERTS{alertname="QuorderGatewayFull", alertstate="firing"}[5m]))'
        eval_time: 5m
        exp_samples:
          - {labels: '{instance="files"}', value: 1}
          - {labels: '{instance="connections"}', value: 1}

  - name: a gateway with too many clients, and one with a single burst
    interval: 1m
    input_series:
      - {series: 'quorder_gate_connections_shed_total{instance="crowded", way="response"}', values: '0+60x20'}
      - {series: 'quorder_gate_connections_shed_total{instance="crowded", way="eviction"}', values: '0x20'}
      - {series: 'quorder_gate_connections_shed_total{instance="burst", way="response"}', values: '0x3 900x17'}
    promql_expr_test:
      - expr: 'group by (instance) (count_over_time(ALERTS{alertname="QuorderGatewayCrowded", alertstate="firing"}[20m]))'
        eval_time: 20m
        exp_samples:
          - {labels: '{instance="crowded"}', value: 1}

  - name: a node rejects its first certificate, and another one only restarts
    interval: 1m
    input_series:
      - {series: 'quorder_tls_rejected_certificates_total{job="first"}', values: '0x3 1x20'}
      - {series: 'quorder_tls_rejected_certificates_total{job="restarts"}', values: '7x3 stale 0x20'}
    promql_expr_test:
      - expr: 'group by (job) (count_over_time(ALERTS{alertname="QuorderClientRejected", alertstate="firing"}[20m]))'
        eval_time: 20m
        exp_samples:
          - {labels: '{job="first"}', value: 1}
      - {expr: 'count by (job) (ALERTS{alertname="QuorderClientRejected", alertstate="firing"})', eval_time: 20m}

  - name: consumers whose retries all fail, partly succeed, soon succeed, and are stopped
    interval: 1m
    input_series:
      - {series: 'quorder_consumer_parked_orders{job="quorder", instance="a", consumer="fails"}', values: '_x2 1 2 3x20'}
      - {series: 'quorder_consumer_parked_orders{job="quorder", instance="a", consumer="busy"}', values: '3 5 4 6 2 3 4 2 5 3 4 6 2 3 4 2 5 3 4 6 2'}
      - {series: 'quorder_consumer_parked_orders{job="quorder", instance="a", consumer="brief"}', values: '0 1x7 0x12'}
      - {series: 'quorder_consumer_parked_orders{job="quorder", instance="a", consumer="stopped"}', values: '3x20'}
      - {series: 'quorder_consumer_stopped{job="quorder", instance="a", consumer="stopped"}', values: '1x20'}
    promql_expr_test:
      - expr: 'group by (consumer) (count_over_time(ALERTS{alertname="QuorderConsumerBlocked", alertstate="firing"}[20m]))'
        eval_time: 20m
        exp_samples:
          - {labels: '{consumer="fails"}', value: 1}

  - name: continuous backups that stop, move away from a node that restarts, and were never used
    interval: 1m
    input_series:
      - {series: 'quorder_leader{job="stops"}', values: '1x20'}
      - {series: 'quorder_leader{job="moves"}', values: '1x20'}
      - {series: 'quorder_leader{job="unused"}', values: '1x20'}
      - {series: 'quorder_backups_total{job="stops", instance="a", kind="log"}', values: '0+300x5 stale 0x14'}
      - {series: 'quorder_backups_total{job="moves", instance="a", kind="log"}', values: '0+300x5 stale 0x14'}
      - {series: 'quorder_backups_total{job="moves", instance="b", kind="log"}', values: '0x5 0+300x14'}
      - {series: 'quorder_backups_total{job="unused", instance="a", kind="log"}', values: '0x20'}
    promql_expr_test:
      - expr: 'group by (job) (count_over_time(ALERTS{alertname="QuorderBackupStalled", alertstate="firing"}[20m]))'
        eval_time: 20m
        exp_samples:
          - {labels: '{job="stops"}', value: 1}

  - name: clocks jump for seconds between two scrapes, and a node restarts later
    interval: 30s
    input_series:
      - {series: 'quorder_clock_jumps_total{job="quorder", instance="a"}', values: '0x9 1x39 0x9'}
      - {series: 'quorder_clock_jumps_total{job="quorder", instance="b"}', values: '0x60'}
      - {series: 'quorder_backup_clock_jumps_total{job="quorder", instance="a"}', values: '0x60'}
      - {series: 'quorder_backup_clock_jumps_total{job="quorder", instance="b"}', values: '0x11 1x48'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname=~".*ClockJumped"}', eval_time: 4m30s}
      - expr: 'count by (alertname, instance) (ALERTS{alertname=~".*ClockJumped", alertstate="firing"})'
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="QuorderClockJumped", instance="a"}', value: 1}
      - expr: 'count by (alertname, instance) (ALERTS{alertname=~".*ClockJumped", alertstate="firing"})'
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="QuorderClockJumped", instance="a"}', value: 1}
          - {labels: '{alertname="QuorderBackupClockJumped"}', value: 1}
      - {expr: 'ALERTS{alertname=~".*ClockJumped"}', eval_time: 26m}

  - name: a leader doubts the time for three minutes
    interval: 30s
    input_series:
      - {series: 'quorder_time_doubted{job="quorder", instance="a"}', values: '0x9 1x5 0x9'}
      - {series: 'quorder_time_doubted{job="quorder", instance="b"}', values: '0x25'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="QuorderTimeDoubted"}', eval_time: 4m30s}
      - expr: 'count by (instance) (ALERTS{alertname="QuorderTimeDoubted", alertstate="firing"})'
        eval_time: 5m
        exp_samples:
          - {labels: '{instance="a"}', value: 1}
      - {expr: 'ALERTS{alertname="QuorderTimeDoubted"}', eval_time: 8m}

  - name: the advice for a cluster's time that is ahead depends on the lead
    interval: 1m
    input_series:
      - {series: 'quorder_time_ahead_seconds{job="small"}', values: '90x6'}
      - {series: 'quorder_time_ahead_seconds{job="large"}', values: '86400x6'}
    alert_rule_test:
      - alertname: QuorderTimeAhead
        eval_time: 6m
        exp_alerts:
          - exp_labels: {job: small, severity: ticket}
            exp_annotations:
              summary: The time of the log is 90 s ahead of the clocks of a majority
              description: >-
                These clocks were set back. Until they have caught up, which takes ten times the lead,
                timeouts with `at` fire early, and the others late. Check that the clocks are now correct,
                and wait.
          - exp_labels: {job: large, severity: ticket}
            exp_annotations:
              summary: The time of the log is 86400 s ahead of the clocks of a majority
              description: >-
                These clocks were set back. Until they have caught up, which takes ten times the lead,
                timeouts with `at` fire early, and the others late. Run `quorderctl timeouts pause`, and
                rewind the cluster to before the jump: see Clock jumps in docs/operate/troubleshooting.md.

  - name: retention waits for a consumer for more than a day
    interval: 1m
    input_series:
      - {series: 'quorder_keep_overdue_seconds{job="quorder", instance="a", machine="sale"}', values: '90000x10'}
      - {series: 'quorder_keep_wait_deadline_timestamp_seconds{job="quorder", instance="a", machine="sale", consumer="refunds"}', values: '1800000000x10'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="QuorderOverdue"})', eval_time: 6m}
    alert_rule_test:
      - alertname: QuorderRetentionWaits
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: ticket, job: quorder, machine: sale, consumer: refunds}
            exp_annotations:
              summary: At 2027-01-15 08:00:00 +0000 UTC, retention will remove an event of sale that the consumer refunds still needs
              description: >-
                Run `quorderctl consumer status refunds`. Start its workers, and retry or skip its dead letters,
                or remove the consumer. For more time, set a hold with `quorderctl keep hold`.

  - name: timeouts are paused for twenty minutes, during which a member restarts
    interval: 1m
    input_series:
      - {series: 'quorder_timeouts_paused{job="quorder", instance="a"}', values: '1x8 stale 1x10 0x3'}
      - {series: 'quorder_timeouts_paused{job="quorder", instance="b"}', values: '1x20 0x3'}
    promql_expr_test:
      - expr: 'count by (job) (ALERTS{alertname="QuorderTimeoutsPaused", alertstate="firing"})'
        eval_time: 16m
        exp_samples:
          - {labels: '{job="quorder"}', value: 1}
      - {expr: 'count(ALERTS{alertname="QuorderTimeoutsPaused"})', eval_time: 22m}

  - name: one member serves a network until access control is turned on
    interval: 1m
    input_series:
      - {series: 'quorder_insecure{job="quorder", instance="a"}', values: '1x10 0x3'}
      - {series: 'quorder_insecure{job="quorder", instance="b"}', values: '0x14'}
    promql_expr_test:
      - expr: 'count by (job) (ALERTS{alertname="QuorderInsecure", alertstate="firing"})'
        eval_time: 6m
        exp_samples:
          - {labels: '{job="quorder"}', value: 1}
      - {expr: 'count(ALERTS{alertname="QuorderInsecure"})', eval_time: 12m}

  - name: a cluster is closed for ten minutes, during which a member joins
    interval: 1m
    input_series:
      - {series: 'quorder_cluster_closed{job="quorder", instance="a"}', values: '1x10 0x3'}
      - {series: 'quorder_cluster_closed{job="quorder", instance="b"}', values: '_x3 0 1x6 0x3'}
    promql_expr_test:
      - expr: 'count by (job) (ALERTS{alertname="QuorderClusterClosed", alertstate="firing"})'
        eval_time: 6m
        exp_samples:
          - {labels: '{job="quorder"}', value: 1}
      - {expr: 'count(ALERTS{alertname="QuorderClusterClosed"})', eval_time: 12m}
