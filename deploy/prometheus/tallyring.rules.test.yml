# promtool test rules tallyring.rules.test.yml: each alert fires for its fault, and not for a healthy cluster.
rule_files:
  - tallyring.rules.yml
evaluation_interval: 15s

tests:
  - name: a healthy cluster
    interval: 15s
    input_series:
      - series: 'up{job="tallyring-shard",cluster="c",instance="a:1"}'
        values: '1x600'
      - series: 'tallyring_collection_ranges{cluster="c",instance="a:1"}'
        values: '64x600'
      - series: 'tallyring_collection_ranges_included{cluster="c",instance="a:1"}'
        values: '64x600'
      - series: 'tallyring_collection_staleness_seconds{cluster="c",instance="a:1"}'
        values: '0.3x600'
      - series: 'tallyring_ranges{cluster="c",shard="shard-1",state="serving"}'
        values: '64x600'
      - series: 'tallyring_coordination_connected{cluster="c",shard="shard-1"}'
        values: '1x600'
      - series: 'tallyring_lost_ranges_total{cluster="c",shard="shard-1"}'
        values: '3x600'
      - series: 'tallyring_increments_total{cluster="c",shard="shard-1"}'
        values: '0+15000x600'
      - series: 'tallyring_journal_append_duration_seconds_bucket{cluster="c",shard="shard-1",le="0.01"}'
        values: '0+100x600'
      - series: 'tallyring_journal_append_duration_seconds_bucket{cluster="c",shard="shard-1",le="0.1"}'
        values: '0+100x600'
      - series: 'tallyring_journal_append_duration_seconds_bucket{cluster="c",shard="shard-1",le="+Inf"}'
        values: '0+100x600'
      - series: 'tallyring_snapshot_duration_seconds_count{cluster="c",shard="shard-1",outcome="failed"}'
        values: '0x600'
      - series: 'tallyring_verify_mismatch_total{cluster="c",shard="shard-1"}'
        values: '0x600'
      - series: 'tallyring_webhook_messages_total{cluster="c",shard="shard-1",outcome="delivered"}'
        values: '0+1x600'
      - series: 'tallyring_webhook_messages_total{cluster="c",shard="shard-1",outcome="failed"}'
        values: '0+1x600'
      - series: 'tallyring_state_memory_used_bytes{cluster="c",instance="a:1"}'
        values: '100x600'
      - series: 'tallyring_state_memory_limit_bytes{cluster="c",instance="a:1"}'
        values: '1000x600'
      - series: 'tallyring_beyond_retention_increments_total{cluster="c",namespace="n",metric="m"}'
        values: '7x600'
    alert_rule_test:
      - {eval_time: 2h, alertname: TallyringDown, exp_alerts: []}
      - {eval_time: 2h, alertname: TallyringAnswersLackRanges, exp_alerts: []}
      - {eval_time: 2h, alertname: TallyringAnswersAreOld, exp_alerts: []}
      - {eval_time: 2h, alertname: TallyringRangesNotServed, exp_alerts: []}
      - {eval_time: 2h, alertname: TallyringOutOfTouch, exp_alerts: []}
      - {eval_time: 2h, alertname: TallyringRangesLost, exp_alerts: []}
      - {eval_time: 2h, alertname: TallyringOverloaded, exp_alerts: []}
      - {eval_time: 2h, alertname: TallyringProducerIsWrong, exp_alerts: []}
      - {eval_time: 2h, alertname: TallyringJournalIsSlow, exp_alerts: []}
      - {eval_time: 2h, alertname: TallyringSnapshotsFail, exp_alerts: []}
      - {eval_time: 2h, alertname: TallyringStateIsWrong, exp_alerts: []}
      - {eval_time: 2h, alertname: TallyringMemoryRunsShort, exp_alerts: []}
      - {eval_time: 2h, alertname: TallyringMemoryWillRunShort, exp_alerts: []}
      - {eval_time: 2h, alertname: TallyringEventsComeTooLate, exp_alerts: []}

  - name: TallyringDown
    interval: 15s
    input_series:
      - series: 'up{job="tallyring-shard",cluster="c",instance="a:1"}'
        values: '0x10'
    alert_rule_test:
      - eval_time: 2m
        alertname: TallyringDown
        exp_alerts:
          - exp_labels: {cluster: "c", instance: "a:1", job: "tallyring-shard", severity: "critical"}
            exp_annotations:
              summary: "a:1 cannot be scraped."
              runbook: docs/guides/runbooks.md#tallyringdown

  - name: TallyringAnswersLackRanges
    interval: 15s
    input_series:
      - series: 'tallyring_collection_ranges{cluster="c",instance="a:1"}'
        values: '64x600'
      - series: 'tallyring_collection_ranges_included{cluster="c",instance="a:1"}'
        values: '48x20'
    alert_rule_test:
      - eval_time: 2m
        alertname: TallyringAnswersLackRanges
        exp_alerts:
          - exp_labels: {cluster: "c", instance: "a:1", severity: "critical"}
            exp_annotations:
              summary: "Queries at a:1 fail: ranges are missing."
              runbook: docs/guides/runbooks.md#tallyringanswerslackranges

  - name: TallyringAnswersAreOld
    interval: 15s
    input_series:
      - series: 'tallyring_collection_staleness_seconds{cluster="c",instance="a:1"}'
        values: '9x20'
    alert_rule_test:
      - eval_time: 2m
        alertname: TallyringAnswersAreOld
        exp_alerts:
          - exp_labels: {cluster: "c", instance: "a:1", severity: "warning"}
            exp_annotations:
              summary: "Rankings from a:1 are 9 s stale."
              runbook: docs/guides/runbooks.md#tallyringanswersareold

  - name: TallyringRangesNotServed
    interval: 15s
    input_series:
      - series: 'tallyring_collection_ranges{cluster="c",instance="a:1"}'
        values: '64x600'
      - series: 'tallyring_ranges{cluster="c",shard="shard-1",state="serving"}'
        values: '48x20'
    alert_rule_test:
      - eval_time: 2m
        alertname: TallyringRangesNotServed
        exp_alerts:
          - exp_labels: {cluster: "c", severity: "critical"}
            exp_annotations:
              summary: "Some ranges are not served by any shard."
              runbook: docs/guides/runbooks.md#tallyringrangesnotserved

  - name: TallyringOutOfTouch
    interval: 15s
    input_series:
      - series: 'tallyring_coordination_connected{cluster="c",shard="shard-1"}'
        values: '0x20'
    alert_rule_test:
      - eval_time: 1m
        alertname: TallyringOutOfTouch
        exp_alerts:
          - exp_labels: {cluster: "c", shard: "shard-1", severity: "critical"}
            exp_annotations:
              summary: "shard-1 is disconnected from ZooKeeper."
              runbook: docs/guides/runbooks.md#tallyringoutoftouch

  - name: TallyringRangesLost
    interval: 15s
    input_series:
      - series: 'tallyring_lost_ranges_total{cluster="c",shard="shard-1"}'
        values: '3 3 3 3 5x20'
    alert_rule_test:
      - eval_time: 3m
        alertname: TallyringRangesLost
        exp_alerts:
          - exp_labels: {cluster: "c", shard: "shard-1", severity: "warning"}
            exp_annotations:
              summary: "shard-1 has lost ranges."
              runbook: docs/guides/runbooks.md#tallyringrangeslost

  - name: TallyringOverloaded
    interval: 15s
    input_series:
      - series: 'tallyring_refused_increments_total{cluster="c",shard="shard-1",reason="OVERLOADED"}'
        values: '0+10x60'
    alert_rule_test:
      - eval_time: 10m
        alertname: TallyringOverloaded
        exp_alerts:
          - exp_labels: {cluster: "c", shard: "shard-1", severity: "warning"}
            exp_annotations:
              summary: "shard-1 is overloaded and applies backpressure to producers."
              runbook: docs/guides/runbooks.md#tallyringoverloaded

  - name: TallyringOverloaded by a namespace, with less than two samples per minute
    interval: 70s
    input_series:
      - series: 'tallyring_shed_calls_total{cluster="c",instance="node-1",server="aggregator",namespace="shop"}'
        values: '0+10x60'
      - series: 'tallyring_increments_total{cluster="c",shard="shard-1"}'
        values: '0+70x60'
    promql_expr_test:
      - expr: round(tallyring:increments:rate1m)
        eval_time: 10m
        exp_samples:
          - {labels: '{cluster="c"}', value: 1}
    alert_rule_test:
      - eval_time: 10m
        alertname: TallyringOverloaded
        exp_alerts:
          - exp_labels: {cluster: "c", instance: "node-1", namespace: "shop", severity: "warning"}
            exp_annotations:
              summary: "node-1 is overloaded and rejects calls of namespace shop."
              runbook: docs/guides/runbooks.md#tallyringoverloaded

  - name: TallyringProducerIsWrong
    interval: 15s
    input_series:
      - series: 'tallyring_refused_increments_total{cluster="c",shard="shard-1",reason="BAD_KEY"}'
        values: '0+10x60'
      - series: 'tallyring_refused_increments_total{cluster="c",shard="shard-1",reason="METRIC_NOT_FOUND"}'
        values: '0+1x60'
    alert_rule_test:
      - eval_time: 10m
        alertname: TallyringProducerIsWrong
        exp_alerts:
          - exp_labels: {cluster: "c", shard: "shard-1", reason: "BAD_KEY", severity: "warning"}
            exp_annotations:
              summary: "shard-1 rejects invalid increments: BAD_KEY."
              runbook: docs/guides/runbooks.md#tallyringproduceriswrong
          - exp_labels: {cluster: "c", shard: "shard-1", reason: "METRIC_NOT_FOUND", severity: "warning"}
            exp_annotations:
              summary: "shard-1 rejects invalid increments: METRIC_NOT_FOUND."
              runbook: docs/guides/runbooks.md#tallyringproduceriswrong

  - name: TallyringJournalIsSlow
    interval: 15s
    input_series:
      - series: 'tallyring_journal_append_duration_seconds_bucket{cluster="c",shard="shard-1",le="0.01"}'
        values: '0+10x60'
      - series: 'tallyring_journal_append_duration_seconds_bucket{cluster="c",shard="shard-1",le="0.1"}'
        values: '0+20x60'
      - series: 'tallyring_journal_append_duration_seconds_bucket{cluster="c",shard="shard-1",le="0.5"}'
        values: '0+100x60'
      - series: 'tallyring_journal_append_duration_seconds_bucket{cluster="c",shard="shard-1",le="+Inf"}'
        values: '0+100x60'
    alert_rule_test:
      - eval_time: 12m
        alertname: TallyringJournalIsSlow
        exp_alerts:
          - exp_labels: {cluster: "c", shard: "shard-1", severity: "warning"}
            exp_annotations:
              summary: "The p99 latency of journal appends on shard-1 exceeds 100 ms."
              runbook: docs/guides/runbooks.md#tallyringjournalisslow

  - name: TallyringSnapshotsFail
    interval: 15s
    input_series:
      - series: 'tallyring_snapshot_duration_seconds_count{cluster="c",shard="shard-1",outcome="failed"}'
        values: '0 0 0 1x20'
    alert_rule_test:
      - eval_time: 3m
        alertname: TallyringSnapshotsFail
        exp_alerts:
          - exp_labels: {cluster: "c", shard: "shard-1", outcome: "failed", severity: "warning"}
            exp_annotations:
              summary: "shard-1 failed to store a range snapshot."
              runbook: docs/guides/runbooks.md#tallyringsnapshotsfail

  - name: TallyringStateIsWrong
    interval: 15s
    input_series:
      - series: 'tallyring_verify_mismatch_total{cluster="c",shard="shard-1"}'
        values: '0 0 0 2x20'
    alert_rule_test:
      - eval_time: 3m
        alertname: TallyringStateIsWrong
        exp_alerts:
          - exp_labels: {cluster: "c", shard: "shard-1", severity: "critical"}
            exp_annotations:
              summary: "Verification found a range on shard-1 whose state differs from its journal."
              runbook: docs/guides/runbooks.md#tallyringstateiswrong

  - name: TallyringMemoryRunsShort
    interval: 15s
    input_series:
      - series: 'tallyring_state_memory_used_bytes{cluster="c",instance="a:1"}'
        values: '810x60'
      - series: 'tallyring_state_memory_limit_bytes{cluster="c",instance="a:1"}'
        values: '1000x600'
    alert_rule_test:
      - eval_time: 10m
        alertname: TallyringMemoryRunsShort
        exp_alerts:
          - exp_labels: {cluster: "c", instance: "a:1", severity: "warning"}
            exp_annotations:
              summary: "a:1 uses more than 80% of its memory budget and will soon reject new keys."
              runbook: docs/guides/runbooks.md#tallyringmemoryrunsshort

  - name: TallyringCannotAbsorbShardLoss and TallyringCannotAbsorbZoneLoss
    interval: 1m
    input_series:
      - {series: 'tallyring_state_memory_used_bytes{cluster="one-zone",instance="s:1"}', values: '51x20'}
      - {series: 'tallyring_state_memory_limit_bytes{cluster="one-zone",instance="s:1"}', values: '100x20'}
      - {series: 'tallyring_shard_zone{cluster="one-zone",instance="s:1",zone="a"}', values: '1x20'}
      - {series: 'tallyring_state_memory_used_bytes{cluster="one-zone",instance="s:2"}', values: '51x20'}
      - {series: 'tallyring_state_memory_limit_bytes{cluster="one-zone",instance="s:2"}', values: '100x20'}
      - {series: 'tallyring_shard_zone{cluster="one-zone",instance="s:2",zone="a"}', values: '1x20'}
      - {series: 'tallyring_state_memory_used_bytes{cluster="uneven",instance="s:1"}', values: '40x20'}
      - {series: 'tallyring_state_memory_limit_bytes{cluster="uneven",instance="s:1"}', values: '100x20'}
      - {series: 'tallyring_shard_zone{cluster="uneven",instance="s:1",zone="a"}', values: '1x20'}
      - {series: 'tallyring_state_memory_used_bytes{cluster="uneven",instance="s:2"}', values: '40x20'}
      - {series: 'tallyring_state_memory_limit_bytes{cluster="uneven",instance="s:2"}', values: '100x20'}
      - {series: 'tallyring_shard_zone{cluster="uneven",instance="s:2",zone="a"}', values: '1x20'}
      - {series: 'tallyring_state_memory_used_bytes{cluster="uneven",instance="s:3"}', values: '40x20'}
      - {series: 'tallyring_state_memory_limit_bytes{cluster="uneven",instance="s:3"}', values: '100x20'}
      - {series: 'tallyring_shard_zone{cluster="uneven",instance="s:3",zone="b"}', values: '1x20'}
      - {series: 'tallyring_state_memory_used_bytes{cluster="roomy",instance="s:1"}', values: '49x20'}
      - {series: 'tallyring_state_memory_limit_bytes{cluster="roomy",instance="s:1"}', values: '100x20'}
      - {series: 'tallyring_shard_zone{cluster="roomy",instance="s:1",zone="a"}', values: '1x20'}
      - {series: 'tallyring_state_memory_used_bytes{cluster="roomy",instance="s:2"}', values: '49x20'}
      - {series: 'tallyring_state_memory_limit_bytes{cluster="roomy",instance="s:2"}', values: '100x20'}
      - {series: 'tallyring_shard_zone{cluster="roomy",instance="s:2",zone="b"}', values: '1x20'}
      - {series: 'tallyring_state_memory_used_bytes{cluster="single",instance="s:1"}', values: '90x20'}
      - {series: 'tallyring_state_memory_limit_bytes{cluster="single",instance="s:1"}', values: '100x20'}
      - {series: 'tallyring_shard_zone{cluster="single",instance="s:1",zone="a"}', values: '1x20'}
    alert_rule_test:
      - eval_time: 20m
        alertname: TallyringCannotAbsorbShardLoss
        exp_alerts:
          - exp_labels: {cluster: "one-zone", severity: "warning"}
            exp_annotations:
              summary: "If one-zone loses a shard, the others lack the memory for its ranges."
              runbook: docs/guides/runbooks.md#tallyringcannotabsorbshardloss
      - eval_time: 20m
        alertname: TallyringCannotAbsorbZoneLoss
        exp_alerts:
          - exp_labels: {cluster: "uneven", severity: "warning"}
            exp_annotations:
              summary: "If uneven loses a zone, the others lack the memory for its ranges."
              runbook: docs/guides/runbooks.md#tallyringcannotabsorbzoneloss

  - name: TallyringDiskWillRunFull
    interval: 1m
    input_series:
      - {series: 'tallyring_disk_free_bytes{cluster="c",instance="a:1"}', values: '9000-1x70'}
      - {series: 'tallyring_disk_total_bytes{cluster="c",instance="a:1"}', values: '20000x70'}
      - {series: 'tallyring_disk_free_bytes{cluster="c",instance="b:1"}', values: '12000-1x70'}
      - {series: 'tallyring_disk_total_bytes{cluster="c",instance="b:1"}', values: '20000x70'}
    alert_rule_test:
      - eval_time: 70m
        alertname: TallyringDiskWillRunFull
        exp_alerts:
          - exp_labels: {cluster: "c", instance: "a:1", severity: "warning"}
            exp_annotations:
              summary: "At its current growth rate, the disk of a:1 will be full within 7 days."
              runbook: docs/guides/runbooks.md#tallyringdiskwillrunfull

  - name: TallyringMemoryWillRunShort
    interval: 15s
    input_series:
      - series: 'tallyring_state_memory_used_bytes{cluster="c",instance="a:1"}'
        values: '100+0.1x600'
      - series: 'tallyring_state_memory_limit_bytes{cluster="c",instance="a:1"}'
        values: '1000x600'
    alert_rule_test:
      - eval_time: 2h
        alertname: TallyringMemoryWillRunShort
        exp_alerts:
          - exp_labels: {cluster: "c", instance: "a:1", severity: "warning"}
            exp_annotations:
              summary: "At its current growth rate, a:1 will reject new keys within 7 days."
              runbook: docs/guides/runbooks.md#tallyringmemorywillrunshort

  - name: TallyringWritesFail
    interval: 15s
    input_series:
      - series: 'tallyring_unserved_ranges{cluster="c",shard="shard-1"}'
        values: '0x20 64x20'
    alert_rule_test:
      - {eval_time: 2m, alertname: TallyringWritesFail, exp_alerts: []}
      - eval_time: 6m
        alertname: TallyringWritesFail
        exp_alerts:
          - exp_labels: {cluster: "c", severity: "critical"}
            exp_annotations:
              summary: "64 ranges of c accept no writes."
              runbook: docs/guides/runbooks.md#tallyringwritesfail

  - name: TallyringWebhookBacklog
    interval: 15s
    input_series:
      - series: 'tallyring_webhook_backlog{cluster="c",shard="shard-1"}'
        values: '3x100'
    alert_rule_test:
      - {eval_time: 2m, alertname: TallyringWebhookBacklog, exp_alerts: []}
      - eval_time: 20m
        alertname: TallyringWebhookBacklog
        exp_alerts:
          - exp_labels: {cluster: "c", severity: "warning"}
            exp_annotations:
              summary: "3 webhook messages of c are waiting for delivery."
              runbook: docs/guides/runbooks.md#tallyringwebhookbacklog

  - name: TallyringWebhookFails
    interval: 15s
    input_series:
      - series: 'tallyring_webhook_messages_total{cluster="c",shard="shard-1",outcome="delivered"}'
        values: '7x600'
      - series: 'tallyring_webhook_messages_total{cluster="c",shard="shard-1",outcome="failed"}'
        values: '0+1x600'
    alert_rule_test:
      - eval_time: 40m
        alertname: TallyringWebhookFails
        exp_alerts:
          - exp_labels: {cluster: "c", severity: "warning"}
            exp_annotations:
              summary: "Webhook deliveries from c are failing."
              runbook: docs/guides/runbooks.md#tallyringwebhookfails

  - name: TallyringCertificateExpiresSoon
    interval: 15s
    input_series:
      - {series: 'tallyring_certificate_left_seconds{instance="a"}', values: '1728000-15x200'}
      - {series: 'tallyring_certificate_left_seconds{instance="b"}', values: '2678400-15x200'}
    alert_rule_test:
      - eval_time: 30m
        alertname: TallyringCertificateExpiresSoon
        exp_alerts:
          - exp_labels: {instance: "a", severity: "warning"}
            exp_annotations:
              summary: "The TLS certificate of a expires within 30 days."
              runbook: docs/guides/runbooks.md#tallyringcertificateexpiressoon

  - name: TallyringDiskRunsFull
    interval: 15s
    input_series:
      - series: 'tallyring_disk_free_bytes{instance="b"}'
        values: '9x60'
      - series: 'tallyring_disk_total_bytes{instance="b"}'
        values: '100x60'
    alert_rule_test:
      - eval_time: 10m
        alertname: TallyringDiskRunsFull
        exp_alerts:
          - exp_labels: {instance: "b", severity: "warning"}
            exp_annotations:
              summary: "The disk of b is more than 90% full."
              runbook: docs/guides/runbooks.md#tallyringdiskrunsfull

  - name: TallyringClockIsWrong
    interval: 15s
    input_series:
      - series: 'tallyring_clock_error_seconds{shard="shard-1"}'
        values: '-2x60'
      - series: 'tallyring_clock_error_seconds{shard="shard-2"}'
        values: '0.5x60'
    alert_rule_test:
      - eval_time: 5m
        alertname: TallyringClockIsWrong
        exp_alerts:
          - exp_labels: {shard: "shard-1", severity: "warning"}
            exp_annotations:
              summary: "The clock of shard-1 is more than 1 s off from the other shards."
              runbook: docs/guides/runbooks.md#tallyringclockiswrong

  - name: TallyringEventsComeTooLate
    interval: 15s
    input_series:
      - series: 'tallyring_beyond_retention_increments_total{cluster="c",namespace="n",metric="m"}'
        values: '0+1x600'
    alert_rule_test:
      - eval_time: 2h
        alertname: TallyringEventsComeTooLate
        exp_alerts:
          - exp_labels: {cluster: "c", namespace: "n", metric: "m", severity: "warning"}
            exp_annotations:
              summary: "Increments of n/m arrive later than the retention of the base resolution."
              runbook: docs/guides/runbooks.md#tallyringeventscometoolate

  - name: TallyringHistoryIsFailing
    interval: 15s
    input_series:
      - series: 'tallyring_history_cache_failures_total{instance="a"}'
        values: '0+1x200'
      - series: 'tallyring_history_read_failures_total{instance="b"}'
        values: '0 1x200'
    alert_rule_test:
      - eval_time: 30m
        alertname: TallyringHistoryIsFailing
        exp_alerts:
          - exp_labels: {instance: "a", severity: "warning"}
            exp_annotations:
              summary: "a cannot read or cache history files."
              runbook: docs/guides/runbooks.md#tallyringhistoryisfailing

  - name: TallyringDataIsUnderReplicated
    interval: 15s
    input_series:
      - series: 'tallyring_under_replicated_ledgers{cluster="c",shard="shard-1"}'
        values: '64x100'
      - series: 'tallyring_under_replicated_ledgers{cluster="c",shard="shard-2"}'
        values: '64x100'
      - series: 'tallyring_under_replicated_ledgers{cluster="repaired",shard="shard-1"}'
        values: '64x60 0x40'
    alert_rule_test:
      - eval_time: 20m
        alertname: TallyringDataIsUnderReplicated
        exp_alerts:
          - exp_labels: {cluster: "c", severity: "warning"}
            exp_annotations:
              summary: "64 ledgers of c have too few replicas."
              runbook: docs/guides/runbooks.md#tallyringdataisunderreplicated

  - name: TallyringReplicasAreUnknown
    interval: 4m
    input_series:
      - series: 'tallyring_under_replicated_ledgers{cluster="c",shard="shard-1"}'
        values: '0 NaN NaN NaN NaN NaN'
      - series: 'tallyring_under_replicated_ledgers{cluster="started",shard="shard-1"}'
        values: 'NaN 0 0 0 0 0'
    alert_rule_test:
      - eval_time: 20m
        alertname: TallyringReplicasAreUnknown
        exp_alerts:
          - exp_labels: {cluster: "c", severity: "warning"}
            exp_annotations:
              summary: "The replicas of the stored data of c cannot be counted."
              runbook: docs/guides/runbooks.md#tallyringreplicasareunknown

  - name: TallyringBookieDiskIsDamaged
    interval: 1m
    input_series:
      - series: 'tallyring_bookie_disk_faults_total{instance="repaired"}'
        values: '1x90'
      - series: 'tallyring_bookie_replica_problem{instance="waiting"}'
        values: '0x30 1x60'
    alert_rule_test:
      - eval_time: 20m
        alertname: TallyringBookieDiskIsDamaged
        exp_alerts:
          - exp_labels: {instance: "repaired", severity: "warning"}
            exp_annotations:
              summary: "The bookie at repaired has found stale, damaged or lost data."
              runbook: docs/guides/runbooks.md#tallyringbookiediskisdamaged
      - eval_time: 80m
        alertname: TallyringBookieDiskIsDamaged
        exp_alerts:
          - exp_labels: {instance: "waiting", severity: "warning"}
            exp_annotations:
              summary: "The bookie at waiting has found stale, damaged or lost data."
              runbook: docs/guides/runbooks.md#tallyringbookiediskisdamaged

  - name: TallyringDiskIsSlow
    interval: 1m
    input_series:
      - series: 'tallyring_bookie_fsync_seconds{instance="b"}'
        values: '0.01 2 0.15x8 1.2x10'
    alert_rule_test:
      - eval_time: 9m
        alertname: TallyringDiskIsSlow
        exp_alerts: []
      - eval_time: 16m
        alertname: TallyringDiskIsSlow
        exp_alerts:
          - exp_labels: {instance: "b", severity: "warning"}
            exp_annotations:
              summary: "The disk of the bookie at b is slow or hangs."
              runbook: docs/guides/runbooks.md#tallyringdiskisslow

  - name: TallyringLinkIsBroken
    interval: 1m
    input_series:
      - series: 'tallyring_broken_links{cluster="c",shard="shard-1"}'
        values: '0 1 0x8 1x10'
    alert_rule_test:
      - eval_time: 3m
        alertname: TallyringLinkIsBroken
        exp_alerts: []
      - eval_time: 16m
        alertname: TallyringLinkIsBroken
        exp_alerts:
          - exp_labels: {cluster: "c", severity: "warning"}
            exp_annotations:
              summary: "Some shards of c cannot work with each other."
              runbook: docs/guides/runbooks.md#tallyringlinkisbroken

  - name: TallyringShardIsFlapping
    interval: 1m
    input_series:
      - series: 'tallyring_probation_shards{cluster="c",shard="shard-1"}'
        values: '0 1 0x20 1 0 0 1 0 0 1 0 0 1 0 0 1 0 0'
    alert_rule_test:
      - eval_time: 12m
        alertname: TallyringShardIsFlapping
        exp_alerts: []
      - eval_time: 36m
        alertname: TallyringShardIsFlapping
        exp_alerts:
          - exp_labels: {cluster: "c", severity: "warning"}
            exp_annotations:
              summary: "A shard of c keeps failing and returning."
              runbook: docs/guides/runbooks.md#tallyringshardisflapping

  - name: TallyringWritesAreSlow
    interval: 15s
    input_series:
      - series: 'tallyring_record_duration_seconds_bucket{cluster="c",shard="shard-1",outcome="applied",le="0.2"}'
        values: '0+950x100'
      - series: 'tallyring_record_duration_seconds_bucket{cluster="c",shard="shard-1",outcome="applied",le="0.5"}'
        values: '0+1000x100'
      - series: 'tallyring_record_duration_seconds_bucket{cluster="c",shard="shard-1",outcome="applied",le="+Inf"}'
        values: '0+1000x100'
      - series: 'tallyring_record_duration_seconds_bucket{cluster="c",shard="shard-2",outcome="applied",le="0.2"}'
        values: '0+995x100'
      - series: 'tallyring_record_duration_seconds_bucket{cluster="c",shard="shard-2",outcome="applied",le="0.5"}'
        values: '0+1000x100'
      - series: 'tallyring_record_duration_seconds_bucket{cluster="c",shard="shard-2",outcome="applied",le="+Inf"}'
        values: '0+1000x100'
    alert_rule_test:
      - eval_time: 20m
        alertname: TallyringWritesAreSlow
        exp_alerts:
          - exp_labels: {cluster: "c", shard: "shard-1", severity: "warning"}
            exp_annotations:
              summary: "The p99 write latency on shard-1 exceeds 200 ms."
              runbook: docs/guides/runbooks.md#tallyringwritesareslow

  - name: TallyringReadsAreSlow
    interval: 15s
    input_series:
      - series: 'tallyring_topk_request_duration_seconds_bucket{cluster="c",outcome="ok",le="0.05"}'
        values: '0+95x100'
      - series: 'tallyring_topk_request_duration_seconds_bucket{cluster="c",outcome="ok",le="0.1"}'
        values: '0+100x100'
      - series: 'tallyring_topk_request_duration_seconds_bucket{cluster="c",outcome="ok",le="+Inf"}'
        values: '0+100x100'
      - series: 'tallyring_topk_request_duration_seconds_count{cluster="c",outcome="ok"}'
        values: '0+100x100'
      - series: 'tallyring_topk_request_duration_seconds_bucket{cluster="fast",outcome="ok",le="0.05"}'
        values: '0+100x100'
      - series: 'tallyring_topk_request_duration_seconds_bucket{cluster="fast",outcome="ok",le="0.1"}'
        values: '0+100x100'
      - series: 'tallyring_topk_request_duration_seconds_bucket{cluster="fast",outcome="ok",le="+Inf"}'
        values: '0+100x100'
      - series: 'tallyring_topk_request_duration_seconds_count{cluster="fast",outcome="ok"}'
        values: '0+100x100'
      - series: 'tallyring_topk_request_duration_seconds_bucket{cluster="idle",outcome="ok",le="0.05"}'
        values: '0+0x100'
      - series: 'tallyring_topk_request_duration_seconds_bucket{cluster="idle",outcome="ok",le="0.1"}'
        values: '0+1x100'
      - series: 'tallyring_topk_request_duration_seconds_bucket{cluster="idle",outcome="ok",le="+Inf"}'
        values: '0+1x100'
      - series: 'tallyring_topk_request_duration_seconds_count{cluster="idle",outcome="ok"}'
        values: '0+1x100'
    alert_rule_test:
      - eval_time: 20m
        alertname: TallyringReadsAreSlow
        exp_alerts:
          - exp_labels: {cluster: "c", severity: "warning"}
            exp_annotations:
              summary: "The p99 latency of rankings in c exceeds 50 ms."
              runbook: docs/guides/runbooks.md#tallyringreadsareslow

  - name: TallyringReadsFail
    interval: 15s
    input_series:
      - series: 'tallyring_topk_request_duration_seconds_count{cluster="c",outcome="ok"}'
        values: '0+980x100'
      - series: 'tallyring_topk_request_duration_seconds_count{cluster="c",outcome="unavailable"}'
        values: '0+20x100'
      - series: 'tallyring_topk_request_duration_seconds_count{cluster="misused",outcome="ok"}'
        values: '0+500x100'
      - series: 'tallyring_topk_request_duration_seconds_count{cluster="misused",outcome="invalid_argument"}'
        values: '0+499x100'
      - series: 'tallyring_topk_request_duration_seconds_count{cluster="misused",outcome="unavailable"}'
        values: '0+1x100'
    alert_rule_test:
      - eval_time: 20m
        alertname: TallyringReadsFail
        exp_alerts:
          - exp_labels: {cluster: "c", severity: "warning"}
            exp_annotations:
              summary: "More than 1% of the rankings in c fail."
              runbook: docs/guides/runbooks.md#tallyringreadsfail

  - name: TallyringCacheMissesOften
    interval: 15s
    input_series:
      - series: 'tallyring_answer_cache_requests_total{cluster="c",outcome="hit"}'
        values: '0+2900x100'
      - series: 'tallyring_answer_cache_requests_total{cluster="c",outcome="miss"}'
        values: '0+100x100'
      - series: 'tallyring_answer_cache_requests_total{cluster="cached",outcome="hit"}'
        values: '0+2970x100'
      - series: 'tallyring_answer_cache_requests_total{cluster="cached",outcome="miss"}'
        values: '0+30x100'
      - series: 'tallyring_answer_cache_requests_total{cluster="idle",outcome="hit"}'
        values: '0+10x100'
      - series: 'tallyring_answer_cache_requests_total{cluster="idle",outcome="miss"}'
        values: '0+10x100'
    alert_rule_test:
      - eval_time: 20m
        alertname: TallyringCacheMissesOften
        exp_alerts:
          - exp_labels: {cluster: "c", severity: "warning"}
            exp_annotations:
              summary: "The cache hit rate of c is below 98%."
              runbook: docs/guides/runbooks.md#tallyringcachemissesoften

  - name: TallyringWatermarkIsDelayed
    interval: 15s
    input_series:
      - series: 'tallyring_watermark_timestamp_seconds{cluster="c",namespace="n"}'
        values: '0+1x100'
      - series: 'tallyring_metric_hits_total{cluster="c",namespace="n",metric="m"}'
        values: '0+10x100'
      - series: 'tallyring_watermark_timestamp_seconds{cluster="c",namespace="current"}'
        values: '0+15x100'
      - series: 'tallyring_metric_hits_total{cluster="c",namespace="current",metric="m"}'
        values: '0+10x100'
      - series: 'tallyring_watermark_timestamp_seconds{cluster="c",namespace="idle"}'
        values: '0x100'
      - series: 'tallyring_metric_hits_total{cluster="c",namespace="idle",metric="m"}'
        values: '10x100'
    alert_rule_test:
      - eval_time: 20m
        alertname: TallyringWatermarkIsDelayed
        exp_alerts:
          - exp_labels: {cluster: "c", namespace: "n", severity: "warning"}
            exp_annotations:
              summary: "The newest event time in n is more than 5 minutes old."
              runbook: docs/guides/runbooks.md#tallyringwatermarkisdelayed

  - name: TallyringBackupIsOld
    interval: 15s
    input_series:
      - series: 'tallyring_task_success_age_seconds{cluster="c",task="backup"}'
        values: '130000+15x100'
      - series: 'tallyring_task_success_age_seconds{cluster="recent",task="backup"}'
        values: '121000+15x100'
    alert_rule_test:
      - eval_time: 20m
        alertname: TallyringBackupIsOld
        exp_alerts:
          - exp_labels: {cluster: "c", severity: "warning"}
            exp_annotations:
              summary: "The last successful backup of c is more than 36 hours old."
              runbook: docs/guides/runbooks.md#tallyringbackupisold

  - name: TallyringArchiveLags
    interval: 15s
    input_series:
      - series: 'tallyring_archive_retention_used_ratio{cluster="c"}'
        values: '0.6x100'
      - series: 'tallyring_archive_retention_used_ratio{cluster="daily"}'
        values: '0.34x100'
    alert_rule_test:
      - eval_time: 20m
        alertname: TallyringArchiveLags
        exp_alerts:
          - exp_labels: {cluster: "c", severity: "warning"}
            exp_annotations:
              summary: "An event archive of c has used half of its journal retention."
              runbook: docs/guides/runbooks.md#tallyringarchivelags

  - name: TallyringVerificationIsOld
    interval: 15s
    input_series:
      - series: 'tallyring_task_success_age_seconds{cluster="c",task="verify"}'
        values: '700000+15x100'
      - series: 'tallyring_task_success_age_seconds{cluster="recent",task="verify"}'
        values: '680000+15x100'
    alert_rule_test:
      - eval_time: 20m
        alertname: TallyringVerificationIsOld
        exp_alerts:
          - exp_labels: {cluster: "c", severity: "warning"}
            exp_annotations:
              summary: "The last successful verification of c is more than 8 days old."
              runbook: docs/guides/runbooks.md#tallyringverificationisold
