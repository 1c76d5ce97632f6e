# Prometheus alert rules. Each alert has a runbook in docs/guides/runbooks.md.
groups:
  - name: tallyring
    rules:
      # A rate needs two samples, so a scrape interval of one minute needs the longer range.
      - record: tallyring:increments:rate1m
        expr: |
          sum by (cluster) (rate(tallyring_increments_total[1m]))
          or sum by (cluster) (rate(tallyring_increments_total[3m]))

      - record: tallyring:journal_append_seconds:p99
        expr: |
          histogram_quantile(0.99,
            sum by (cluster, shard, le) (rate(tallyring_journal_append_duration_seconds_bucket[5m])))

      - alert: TallyringDown
        expr: up{job=~"tallyring.*"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped."
          runbook: docs/guides/runbooks.md#tallyringdown

      - alert: TallyringAnswersLackRanges
        expr: tallyring_collection_ranges_included < tallyring_collection_ranges
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Queries at {{ $labels.instance }} fail: ranges are missing."
          runbook: docs/guides/runbooks.md#tallyringanswerslackranges

      - alert: TallyringAnswersAreOld
        expr: tallyring_collection_staleness_seconds > 5
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "Rankings from {{ $labels.instance }} are {{ $value }} s stale."
          runbook: docs/guides/runbooks.md#tallyringanswersareold

      - alert: TallyringRangesNotServed
        expr: |
          max by (cluster) (tallyring_collection_ranges)
            > on (cluster) sum by (cluster) (tallyring_ranges{state="serving"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Some ranges are not served by any shard."
          runbook: docs/guides/runbooks.md#tallyringrangesnotserved

      - alert: TallyringWritesFail
        expr: max by (cluster) (tallyring_unserved_ranges) > 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} ranges of {{ $labels.cluster }} accept no writes."
          runbook: docs/guides/runbooks.md#tallyringwritesfail

      - alert: TallyringOutOfTouch
        expr: tallyring_coordination_connected == 0
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.shard }} is disconnected from ZooKeeper."
          runbook: docs/guides/runbooks.md#tallyringoutoftouch

      - alert: TallyringRangesLost
        expr: increase(tallyring_lost_ranges_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.shard }} has lost ranges."
          runbook: docs/guides/runbooks.md#tallyringrangeslost

      - alert: TallyringOverloaded
        expr: |
          sum by (cluster, shard) (rate(tallyring_refused_increments_total{reason="OVERLOADED"}[5m])) > 0
          or sum by (cluster, instance, namespace) (
            rate(tallyring_shed_calls_total[1m]) or rate(tallyring_shed_calls_total[3m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ if $labels.namespace }}{{ $labels.instance }} is overloaded and rejects calls of namespace {{ $labels.namespace }}.
            {{- else }}{{ $labels.shard }} is overloaded and applies backpressure to producers.{{ end }}
          runbook: docs/guides/runbooks.md#tallyringoverloaded

      - alert: TallyringProducerIsWrong
        expr: |
          sum by (cluster, shard, reason) (
            rate(tallyring_refused_increments_total{reason=~"BAD_.*|METRIC_NOT_FOUND|NAMESPACE_NOT_FOUND|USER_REQUIRED|SESSION_EXPIRED|SEQUENCE_GAP"}[5m])
          ) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.shard }} rejects invalid increments: {{ $labels.reason }}."
          runbook: docs/guides/runbooks.md#tallyringproduceriswrong

      - alert: TallyringJournalIsSlow
        expr: tallyring:journal_append_seconds:p99 > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The p99 latency of journal appends on {{ $labels.shard }} exceeds 100 ms."
          runbook: docs/guides/runbooks.md#tallyringjournalisslow

      - alert: TallyringSnapshotsFail
        expr: increase(tallyring_snapshot_duration_seconds_count{outcome="failed"}[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.shard }} failed to store a range snapshot."
          runbook: docs/guides/runbooks.md#tallyringsnapshotsfail

      - alert: TallyringWebhookFails
        expr: |
          sum by (cluster) (increase(tallyring_webhook_messages_total{outcome="failed"}[15m])) > 0
          unless sum by (cluster) (increase(tallyring_webhook_messages_total{outcome="delivered"}[15m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Webhook deliveries from {{ $labels.cluster }} are failing."
          runbook: docs/guides/runbooks.md#tallyringwebhookfails

      - alert: TallyringWebhookBacklog
        expr: sum by (cluster) (tallyring_webhook_backlog) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} webhook messages of {{ $labels.cluster }} are waiting for delivery."
          runbook: docs/guides/runbooks.md#tallyringwebhookbacklog

      - alert: TallyringStateIsWrong
        expr: increase(tallyring_verify_mismatch_total[1d]) > 0
        labels: {severity: critical}
        annotations:
          summary: "Verification found a range on {{ $labels.shard }} whose state differs from its journal."
          runbook: docs/guides/runbooks.md#tallyringstateiswrong

      - alert: TallyringMemoryRunsShort
        expr: tallyring_state_memory_used_bytes > 0.8 * tallyring_state_memory_limit_bytes
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses more than 80% of its memory budget and will soon reject new keys."
          runbook: docs/guides/runbooks.md#tallyringmemoryrunsshort

      - alert: TallyringMemoryWillRunShort
        expr: predict_linear(tallyring_state_memory_used_bytes[6h], 7 * 86400) > tallyring_state_memory_limit_bytes
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "At its current growth rate, {{ $labels.instance }} will reject new keys within 7 days."
          runbook: docs/guides/runbooks.md#tallyringmemorywillrunshort

      - alert: TallyringCannotAbsorbShardLoss
        expr: |
          sum by (cluster) (tallyring_state_memory_limit_bytes - tallyring_state_memory_used_bytes)
            < max by (cluster) (tallyring_state_memory_limit_bytes)
          and count by (cluster) (tallyring_state_memory_limit_bytes) > 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "If {{ $labels.cluster }} loses a shard, the others lack the memory for its ranges."
          runbook: docs/guides/runbooks.md#tallyringcannotabsorbshardloss

      - alert: TallyringCannotAbsorbZoneLoss
        expr: |
          sum by (cluster) (tallyring_state_memory_limit_bytes - tallyring_state_memory_used_bytes)
            < max by (cluster) (sum by (cluster, zone) (
                tallyring_shard_zone{zone!=""} * on (cluster, instance) group_left tallyring_state_memory_limit_bytes))
          and count by (cluster) (count by (cluster, zone) (tallyring_shard_zone)) > 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "If {{ $labels.cluster }} loses a zone, the others lack the memory for its ranges."
          runbook: docs/guides/runbooks.md#tallyringcannotabsorbzoneloss

      - alert: TallyringDiskWillRunFull
        expr: predict_linear(tallyring_disk_free_bytes[1d], 7 * 86400) < 0.02 * tallyring_disk_total_bytes
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "At its current growth rate, the disk of {{ $labels.instance }} will be full within 7 days."
          runbook: docs/guides/runbooks.md#tallyringdiskwillrunfull

      - alert: TallyringDiskRunsFull
        expr: tallyring_disk_free_bytes < 0.1 * tallyring_disk_total_bytes
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is more than 90% full."
          runbook: docs/guides/runbooks.md#tallyringdiskrunsfull

      - alert: TallyringCertificateExpiresSoon
        expr: tallyring_certificate_left_seconds < 30 * 86400
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The TLS certificate of {{ $labels.instance }} expires within 30 days."
          runbook: docs/guides/runbooks.md#tallyringcertificateexpiressoon

      - alert: TallyringClockIsWrong
        expr: abs(tallyring_clock_error_seconds) > 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.shard }} is more than 1 s off from the other shards."
          runbook: docs/guides/runbooks.md#tallyringclockiswrong

      - alert: TallyringEventsComeTooLate
        expr: sum by (cluster, namespace, metric) (rate(tallyring_beyond_retention_increments_total[1h])) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Increments of {{ $labels.namespace }}/{{ $labels.metric }} arrive later than the retention of the base resolution."
          runbook: docs/guides/runbooks.md#tallyringeventscometoolate

      - alert: TallyringHistoryIsFailing
        expr: increase(tallyring_history_read_failures_total[10m]) > 0 or increase(tallyring_history_cache_failures_total[10m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot read or cache history files."
          runbook: docs/guides/runbooks.md#tallyringhistoryisfailing

      - alert: TallyringDataIsUnderReplicated
        expr: max by (cluster) (tallyring_under_replicated_ledgers) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} ledgers of {{ $labels.cluster }} have too few replicas."
          runbook: docs/guides/runbooks.md#tallyringdataisunderreplicated

      - alert: TallyringReplicasAreUnknown
        # Only NaN differs from itself.
        expr: count by (cluster) (tallyring_under_replicated_ledgers != tallyring_under_replicated_ledgers) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The replicas of the stored data of {{ $labels.cluster }} cannot be counted."
          runbook: docs/guides/runbooks.md#tallyringreplicasareunknown

      - alert: TallyringBookieDiskIsDamaged
        # A fault is mostly found before the first scrape, so increase() would miss it.
        expr: |
          tallyring_bookie_replica_problem > 0
          or (tallyring_bookie_disk_faults_total > 0
            unless tallyring_bookie_disk_faults_total == tallyring_bookie_disk_faults_total offset 1h)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The bookie at {{ $labels.instance }} has found stale, damaged or lost data."
          runbook: docs/guides/runbooks.md#tallyringbookiediskisdamaged

      - alert: TallyringDiskIsSlow
        expr: tallyring_bookie_fsync_seconds > 0.5
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The disk of the bookie at {{ $labels.instance }} is slow or hangs."
          runbook: docs/guides/runbooks.md#tallyringdiskisslow

      - alert: TallyringLinkIsBroken
        expr: max by (cluster) (tallyring_broken_links) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Some shards of {{ $labels.cluster }} cannot work with each other."
          runbook: docs/guides/runbooks.md#tallyringlinkisbroken

      - alert: TallyringShardIsFlapping
        # One probation is shorter than a minute, so a single failure cannot hold this for long.
        expr: max by (cluster) (max_over_time(tallyring_probation_shards[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A shard of {{ $labels.cluster }} keeps failing and returning."
          runbook: docs/guides/runbooks.md#tallyringshardisflapping

      - alert: TallyringWritesAreSlow
        expr: |
          histogram_quantile(0.99,
            sum by (cluster, shard, le) (rate(tallyring_record_duration_seconds_bucket{outcome="applied"}[5m]))
          ) > 0.2
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The p99 write latency on {{ $labels.shard }} exceeds 200 ms."
          runbook: docs/guides/runbooks.md#tallyringwritesareslow

      - alert: TallyringReadsAreSlow
        expr: |
          histogram_quantile(0.99,
            sum by (cluster, le) (rate(tallyring_topk_request_duration_seconds_bucket{outcome="ok"}[5m]))
          ) > 0.05
          and sum by (cluster) (rate(tallyring_topk_request_duration_seconds_count[5m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The p99 latency of rankings in {{ $labels.cluster }} exceeds 50 ms."
          runbook: docs/guides/runbooks.md#tallyringreadsareslow

      - alert: TallyringReadsFail
        expr: |
          sum by (cluster) (
            rate(tallyring_topk_request_duration_seconds_count{outcome=~"unavailable|deadline_exceeded|resource_exhausted|internal|unknown|data_loss"}[5m])
          ) > 0.01 * sum by (cluster) (rate(tallyring_topk_request_duration_seconds_count[5m]))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More than 1% of the rankings in {{ $labels.cluster }} fail."
          runbook: docs/guides/runbooks.md#tallyringreadsfail

      - alert: TallyringCacheMissesOften
        expr: |
          sum by (cluster) (rate(tallyring_answer_cache_requests_total{outcome="hit"}[5m]))
            / (sum by (cluster) (rate(tallyring_answer_cache_requests_total[5m])) > 100) < 0.98
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The cache hit rate of {{ $labels.cluster }} is below 98%."
          runbook: docs/guides/runbooks.md#tallyringcachemissesoften

      - alert: TallyringWatermarkIsDelayed
        expr: |
          time() - max by (cluster, namespace) (tallyring_watermark_timestamp_seconds) > 300
          and sum by (cluster, namespace) (rate(tallyring_metric_hits_total[3m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The newest event time in {{ $labels.namespace }} is more than 5 minutes old."
          runbook: docs/guides/runbooks.md#tallyringwatermarkisdelayed

      - alert: TallyringBackupIsOld
        expr: min by (cluster) (tallyring_task_success_age_seconds{task="backup"}) > 36 * 3600
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The last successful backup of {{ $labels.cluster }} is more than 36 hours old."
          runbook: docs/guides/runbooks.md#tallyringbackupisold

      - alert: TallyringArchiveLags
        expr: max by (cluster) (tallyring_archive_retention_used_ratio) > 0.5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "An event archive of {{ $labels.cluster }} has used half of its journal retention."
          runbook: docs/guides/runbooks.md#tallyringarchivelags

      - alert: TallyringVerificationIsOld
        expr: min by (cluster) (tallyring_task_success_age_seconds{task="verify"}) > 8 * 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The last successful verification of {{ $labels.cluster }} is more than 8 days old."
          runbook: docs/guides/runbooks.md#tallyringverificationisold
