# Like alerts_test.yml, for the alerts that look back several days.
rule_files: [../../../cluster/monitoring/alerts.yml]
evaluation_interval: 1h

tests:
  - name: daily full backups that stop while the log continues; working, idle and new backups with restarts
    interval: 30m
    input_series:
      - {series: 'quorder_events_total{job="stops"}', values: '0+9x150'}
      - {series: 'quorder_backups_total{job="stops", kind="log"}', values: '0+9x150'}
      - {series: 'quorder_backups_total{job="stops", kind="full"}', values: '0 1x149'}
      - {series: 'quorder_events_total{job="stops-idle-with-copies"}', values: '9x150'}
      - {series: 'quorder_backup_copy_reports_total{job="stops-idle-with-copies"}', values: '0+9x150'}
      - {series: 'quorder_backups_total{job="stops-idle-with-copies", kind="log"}', values: '0+9x150'}
      - {series: 'quorder_backups_total{job="stops-idle-with-copies", kind="full"}', values: '0 1x149'}
      - {series: 'quorder_events_total{job="works"}', values: '0+9x150'}
      - {series: 'quorder_backups_total{job="works", kind="log"}', values: '0+9x60 0+9x89'}
      - {series: 'quorder_backups_total{job="works", kind="full"}', values: '0 1x49 2x9 0x39 1x49'}
      - {series: 'quorder_events_total{job="idle"}', values: '9x70 0 9x78'}
      - {series: 'quorder_backup_copy_reports_total{job="idle"}', values: '0x150'}
      - {series: 'quorder_backups_total{job="idle", kind="log"}', values: '0+9x70 0+9x79'}
      - {series: 'quorder_backups_total{job="idle", kind="full"}', values: '0 1x69 0x79'}
      - {series: 'quorder_events_total{job="wakes"}', values: '9x120 10x29'}
      - {series: 'quorder_backups_total{job="wakes", kind="log"}', values: '0+9x150'}
      - {series: 'quorder_backups_total{job="wakes", kind="full"}', values: '0 1x129 2x19'}
      - {series: 'quorder_events_total{job="new"}', values: '_x99 0+9x50'}
      - {series: 'quorder_backups_total{job="new", kind="log"}', values: '_x99 9+9x50'}
      - {series: 'quorder_backups_total{job="new", kind="full"}', values: '_x99 1x48 2x1'}
    promql_expr_test:
      - expr: 'group by (job) (count_over_time(ALERTS{alertname="QuorderBackupMissing"}[48h]))'
        eval_time: 48h
        exp_samples: []
      - expr: 'group by (job) (count_over_time(ALERTS{alertname="QuorderBackupMissing", alertstate="firing"}[74h]))'
        eval_time: 74h
        exp_samples:
          - {labels: '{job="stops"}', value: 1}
          - {labels: '{job="stops-idle-with-copies"}', value: 1}

  - name: full backups every three days that take 20 hours, stop, become daily, or are no longer reported
    interval: 30m
    input_series:
      - {series: 'quorder_events_total{job="works"}', values: '0+9x240'}
      - {series: 'quorder_backups_total{job="works", kind="log"}', values: '0+9x240'}
      - {series: 'quorder_backups_total{job="works", kind="full"}', values: '0 1x183 2x55'}
      - {series: 'quorder_backup_full_period_seconds{job="works"}', values: '259200x240'}
      - {series: 'quorder_backup_full_due{job="works"}', values: '0x144 1x39 0x55'}
      - {series: 'quorder_events_total{job="stops"}', values: '0+9x240'}
      - {series: 'quorder_backups_total{job="stops", kind="log"}', values: '0+9x240'}
      - {series: 'quorder_backups_total{job="stops", kind="full"}', values: '0 1x239'}
      - {series: 'quorder_backup_full_period_seconds{job="stops"}', values: '259200x240'}
      - {series: 'quorder_backup_full_due{job="stops"}', values: '0x144 1x95'}
      - {series: 'quorder_events_total{job="shortened"}', values: '0+9x240'}
      - {series: 'quorder_backups_total{job="shortened", kind="log"}', values: '0+9x240'}
      - {series: 'quorder_backups_total{job="shortened", kind="full"}', values: '0 1x149 2x47 3x41'}
      - {series: 'quorder_backup_full_period_seconds{job="shortened"}', values: '259200x130 86400x109'}
      - {series: 'quorder_backup_full_due{job="shortened"}', values: '0x130 1x19 0x89'}
      - {series: 'quorder_events_total{job="unreported"}', values: '0+9x240'}
      - {series: 'quorder_backups_total{job="unreported", kind="log"}', values: '0+9x240'}
      - {series: 'quorder_backups_total{job="unreported", kind="full"}', values: '0 1x239'}
      - {series: 'quorder_backup_full_period_seconds{job="unreported"}', values: '259200x130 0x109'}
      - {series: 'quorder_backup_full_due{job="unreported"}', values: '0x240'}
      - {series: 'quorder_events_total{job="daily"}', values: '0+9x240'}
      - {series: 'quorder_backups_total{job="daily", kind="log"}', values: '0+9x240'}
      - {series: 'quorder_backups_total{job="daily", kind="full"}', values: '0 1x239'}
      - {series: 'quorder_backup_full_period_seconds{job="daily"}', values: '86400x240'}
      - {series: 'quorder_backup_full_due{job="daily"}', values: '0x240'}
    promql_expr_test:
      - expr: 'group by (job) (count_over_time(ALERTS{alertname="QuorderBackupMissing"}[80h]))'
        eval_time: 80h
        exp_samples:
          - {labels: '{job="daily"}', value: 1}
      - expr: 'group by (job) (count_over_time(ALERTS{alertname="QuorderBackupMissing", alertstate="firing"}[120h]))'
        eval_time: 120h
        exp_samples:
          - {labels: '{job="daily"}', value: 1}
          - {labels: '{job="stops"}', value: 1}
          - {labels: '{job="unreported"}', value: 1}

  - name: an overdue full backup, and a backup that was down for four hours on the day before
    interval: 30m
    input_series:
      - {series: 'quorder_backups_total{job="stops", kind="full"}', values: '0 1x299'}
      - {series: 'quorder_backup_full_period_seconds{job="stops"}', values: '259200x160 0x7 259200x131'}
      - {series: 'quorder_backup_full_due{job="stops"}', values: '0x144 1x15 0x7 1x131'}
    promql_expr_test:
      - expr: 'count_over_time(ALERTS{alertname="QuorderBackupMissing", alertstate="firing"}[1229m])'
        eval_time: 120h
        exp_samples:
          - {labels: '{alertname="QuorderBackupMissing", alertstate="firing", job="stops", severity="ticket"}', value: 21}

  - name: members with cleaning periods of 12 and 48 hours, and one that reports none
    interval: 1h
    input_series:
      - {series: 'quorder_keep_unclean_seconds{instance="default"}', values: '0+3600x100'}
      - {series: 'quorder_keep_cleaning_period_seconds{instance="default"}', values: '43200x100'}
      - {series: 'quorder_keep_unclean_seconds{instance="long"}', values: '0+3600x100'}
      - {series: 'quorder_keep_cleaning_period_seconds{instance="long"}', values: '172800x100'}
      - {series: 'quorder_keep_unclean_seconds{instance="old"}', values: '0+3600x100'}
    promql_expr_test:
      # The hours for which each alert has been active.
      - expr: 'sum by (alertname, instance) (count_over_time(ALERTS{instance!=""}[100h]))'
        eval_time: 100h
        exp_samples:
          - {labels: '{alertname="QuorderCleaningLate", instance="default"}', value: 6}
          - {labels: '{alertname="QuorderCleaningLate", instance="old"}', value: 6}
          - {labels: '{alertname="QuorderCleaningLate", instance="long"}', value: 24}
          - {labels: '{alertname="QuorderUnclean", instance="default"}', value: 76}
          - {labels: '{alertname="QuorderUnclean", instance="old"}', value: 76}
          - {labels: '{alertname="QuorderUnclean", instance="long"}', value: 4}

  - name: drills that pass on changing nodes, never run, never pass, stop, and pass again
    interval: 1h
    input_series:
      - {series: 'up{job="quorder", cluster="passes"}', values: '1x360'}
      - {series: 'up{job="quorder", cluster="never-runs"}', values: '1x360'}
      - {series: 'up{job="quorder", cluster="never-passes"}', values: '1x360'}
      - {series: 'up{job="quorder", cluster="stops"}', values: '1x360'}
      - {series: 'up{job="quorder", cluster="returns"}', values: '1x360'}
      - {series: 'up{job="quorder", cluster="retired"}', values: '1x48'}
      # Each node restarts soon after a drill. On the second day, a failure precedes the success.
      - {series: 'quorder_backup_proven_timestamp_seconds{job="quorder", cluster="passes", instance="a"}', values: '_ 3600 stale'}
      - {series: 'quorder_backup_proven_timestamp_seconds{job="quorder", cluster="passes", instance="b"}', values: '_x25 0x4 108000 stale'}
      - {series: 'quorder_backup_proven_timestamp_seconds{job="quorder", cluster="passes", instance="c"}', values: '_x50 180000+3600x310'}
      - {series: 'quorder_backup_proven_timestamp_seconds{job="quorder", cluster="never-passes"}', values: '_ 0x359'}
      - {series: 'quorder_backup_proven_timestamp_seconds{job="quorder", cluster="stops"}', values: '_ 3600 stale'}
      - {series: 'quorder_backup_proven_timestamp_seconds{job="quorder", cluster="returns"}', values: '_ 3600 stale _x347 1260000x10'}
      - {series: 'quorder_backup_proven_timestamp_seconds{job="quorder", cluster="retired"}', values: '_ 3600x47'}
    promql_expr_test:
      - expr: 'group by (cluster) (ALERTS{alertname="QuorderBackupUnproven", alertstate="firing"})'
        eval_time: 36h
        exp_samples:
          - {labels: '{cluster="never-passes"}', value: 1}
      - expr: 'group by (cluster) (ALERTS{alertname="QuorderBackupUnproven", alertstate="firing"})'
        eval_time: 38h
        exp_samples:
          - {labels: '{cluster="never-passes"}', value: 1}
          - {labels: '{cluster="stops"}', value: 1}
          - {labels: '{cluster="returns"}', value: 1}
          - {labels: '{cluster="retired"}', value: 1}
      - expr: 'group by (cluster) (ALERTS{alertname="QuorderBackupUnproven", alertstate="firing"})'
        eval_time: 15d
        exp_samples:
          - {labels: '{cluster="never-passes"}', value: 1}
          - {labels: '{cluster="stops"}', value: 1}
      - expr: 'count_over_time(ALERTS{alertname="QuorderBackupUnproven", cluster=~"passes|never-runs"}[15d])'
        eval_time: 15d
        exp_samples: []
