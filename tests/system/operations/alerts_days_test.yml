# Like alerts_test.yml, for the alerts that look back a day. Fewer evaluations keep these tests quick.
rule_files: [../../../cluster/monitoring/alerts.yml]
evaluation_interval: 10m

tests:
  - name: retention removes failed events of a consumer; the alert ends after a day
    interval: 5m
    input_series:
      - {series: 'quorder_consumer_lost_events_total{job="quorder", instance="a", consumer="mail"}', values: '0x3 2x300'}
      - {series: 'quorder_consumer_lost_events_total{job="quorder", instance="a", consumer="print"}', values: '0x304'}
    promql_expr_test:
      - expr: 'count by (alertname, consumer) (ALERTS{alertstate="firing", consumer!=""})'
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="QuorderConsumerLostEvents", consumer="mail"}', value: 1}
      - expr: 'count by (alertname, consumer) (ALERTS{alertstate="firing", consumer!=""})'
        eval_time: 25h
        exp_samples: []

  - name: the first lost effect and a later one each raise the alert for a day
    interval: 5m
    input_series:
      - {series: 'quorder_lost_effects_total{job="quorder", instance="a", machine="sale", event="cancel", result="invalid_attribute"}', values: '_x3 1x306 2x10'}
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", machine="sale"})'
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="QuorderEffectsLost"}', value: 1}
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", machine="sale"})'
        eval_time: 25h
        exp_samples: []
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", machine="sale"})'
        eval_time: 26h10m
        exp_samples:
          - {labels: '{alertname="QuorderEffectsLost"}', value: 1}

  - name: nightly backups that work despite a restart, stop, and keep failing; an empty and an older cluster
    interval: 5m
    input_series:
      - {series: 'quorder_events_total{job="nightly"}', values: '9x372'}
      - {series: 'quorder_events_total{job="stops"}', values: '9x372'}
      - {series: 'quorder_events_total{job="fails"}', values: '9x372'}
      - {series: 'quorder_events_total{job="older"}', values: '9x372'}
      - {series: 'quorder_events_total{job="empty"}', values: '0x372'}
      - {series: 'quorder_backups_total{job="nightly", instance="a", kind="full"}', values: '0x11 1x99 stale 0x192 1x70'}
      - {series: 'quorder_backups_total{job="stops", instance="a", kind="full"}', values: '0x11 1x360'}
      - {series: 'quorder_backups_total{job="empty", instance="a", kind="full"}', values: '0x372'}
      - {series: 'quorder_backups_total{job="fails", instance="a", kind="full"}', values: '0x372'}
      - {series: 'quorder_backups_total{job="fails", instance="a", kind="log"}', values: '0+1500x372'}
      - {series: 'quorder_requests_total{job="fails", instance="a", method="backup.begin", code="ok"}', values: '0+30x372'}
      - {series: 'quorder_requests_total{job="older", instance="a", method="backup.begin", code="ok"}', values: '0+1x372'}
    promql_expr_test:
      - expr: 'group by (job) (count_over_time(ALERTS{alertname="QuorderBackupMissing", alertstate="firing"}[25h]))'
        eval_time: 25h
        exp_samples:
          - {labels: '{job="fails"}', value: 1}
      - expr: 'group by (job) (count_over_time(ALERTS{alertname="QuorderBackupMissing", alertstate="firing"}[28h]))'
        eval_time: 28h
        exp_samples:
          - {labels: '{job="fails"}', value: 1}
          - {labels: '{job="stops"}', value: 1}

  - name: lost effects before and after a restart, and an old one of a node that missed a scrape
    interval: 5m
    input_series:
      - {series: 'quorder_lost_effects_total{job="quorder", instance="a", machine="before"}', values: '_x300 1 stale'}
      - {series: 'quorder_lost_effects_total{job="quorder", instance="b", machine="after"}', values: '1x300 stale _x2 1x30'}
      - {series: 'quorder_start_time_seconds{job="quorder", instance="b"}', values: '0x300 90300x33'}
      - {series: 'quorder_lost_effects_total{job="quorder", instance="c", machine="old"}', values: '1x23 stale 1x310'}
    promql_expr_test:
      - expr: 'count by (machine) (ALERTS{alertname="QuorderEffectsLost", alertstate="firing"})'
        eval_time: 26h
        exp_samples:
          - {labels: '{machine="before"}', value: 1}
          - {labels: '{machine="after"}', value: 1}

  - name: off-site copies that work, stop, never succeed, and are not configured
    interval: 5m
    input_series:
      - {series: 'quorder_leader{job="busy"}', values: '1x48'}
      - {series: 'quorder_events_total{job="busy"}', values: '0+9x48'}
      - {series: 'quorder_backup_copy_reports_total{job="busy"}', values: '0+9x48'}
      - {series: 'quorder_backups_total{job="busy", kind="copy"}', values: '0+5x48'}
      - {series: 'quorder_leader{job="idle"}', values: '1x48'}
      - {series: 'quorder_events_total{job="idle"}', values: '9x48'}
      - {series: 'quorder_backup_copy_reports_total{job="idle"}', values: '0+9x48'}
      - {series: 'quorder_backups_total{job="idle", kind="copy"}', values: '0 1x11 2x11 3x11 4x11'}
      - {series: 'quorder_leader{job="stops"}', values: '1x48'}
      - {series: 'quorder_events_total{job="stops"}', values: '0+9x48'}
      - {series: 'quorder_backup_copy_reports_total{job="stops"}', values: '0+9x48'}
      - {series: 'quorder_backups_total{job="stops", kind="copy"}', values: '0+5x2 10x45'}
      - {series: 'quorder_leader{job="stops-idle"}', values: '1x48'}
      - {series: 'quorder_events_total{job="stops-idle"}', values: '9x48'}
      - {series: 'quorder_backup_copy_reports_total{job="stops-idle"}', values: '0+9x48'}
      - {series: 'quorder_backups_total{job="stops-idle", kind="copy"}', values: '0 1x47'}
      - {series: 'quorder_leader{job="never"}', values: '1x48'}
      - {series: 'quorder_events_total{job="never"}', values: '9x48'}
      - {series: 'quorder_backup_copy_reports_total{job="never"}', values: '0+9x48'}
      - {series: 'quorder_backups_total{job="never", kind="copy"}', values: '0x48'}
      - {series: 'quorder_leader{job="unused"}', values: '1x48'}
      - {series: 'quorder_events_total{job="unused"}', values: '0+9x48'}
      - {series: 'quorder_backup_copy_reports_total{job="unused"}', values: '0x48'}
      - {series: 'quorder_backups_total{job="unused", kind="copy"}', values: '0x48'}
    promql_expr_test:
      - expr: 'group by (job) (count_over_time(ALERTS{alertname="QuorderBackupCopyStalled", alertstate="firing"}[1h]))'
        eval_time: 1h
        exp_samples:
          - {labels: '{job="never"}', value: 1}
          - {labels: '{job="stops"}', value: 1}
      - expr: 'group by (job) (count_over_time(ALERTS{alertname="QuorderBackupCopyStalled", alertstate="firing"}[4h]))'
        eval_time: 4h
        exp_samples:
          - {labels: '{job="never"}', value: 1}
          - {labels: '{job="stops"}', value: 1}
          - {labels: '{job="stops-idle"}', value: 1}
