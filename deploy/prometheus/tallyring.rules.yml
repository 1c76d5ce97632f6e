# For Prometheus. The runbook of each alert is a paragraph of docs/guides/operations.md.
groups:
  - name: tallyring
    rules:
      - record: tallyring:increments:rate1m
        expr: sum by (cluster) (rate(tallyring_increments_total[1m]))

      - record: tallyring:journal_append_seconds:p99
        expr: |
          histogram_quantile(0.99,
            sum by (cluster, shard, le) (rate(tallyring_journal_append_duration_seconds_bucket[5m])))

      - alert: TallyringDown
        expr: up{job=~"tallyring.*"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer Prometheus."
          runbook: docs/guides/operations.md#tallyringdown

      - alert: TallyringAnswersLackRanges
        expr: tallyring_collection_ranges_included < tallyring_collection_ranges
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Answers of {{ $labels.instance }} lack ranges."
          runbook: docs/guides/operations.md#tallyringanswerslackranges

      - alert: TallyringAnswersAreOld
        expr: tallyring_collection_staleness_seconds > 5
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} answers with counts {{ $value }} s old."
          runbook: docs/guides/operations.md#tallyringanswersareold

      - alert: TallyringRangesNotServed
        expr: |
          max by (cluster) (tallyring_collection_ranges)
            > on (cluster) sum by (cluster) (tallyring_ranges{state="serving"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Some ranges are served by no shard."
          runbook: docs/guides/operations.md#tallyringrangesnotserved

      - alert: TallyringWritesFail
        expr: max by (cluster) (tallyring_unserved_ranges) > 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} ranges of {{ $labels.cluster }} take no writes."
          runbook: docs/guides/operations.md#tallyringwritesfail

      - alert: TallyringOutOfTouch
        expr: tallyring_coordination_connected == 0
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.shard }} cannot reach ZooKeeper."
          runbook: docs/guides/operations.md#tallyringoutoftouch

      - alert: TallyringRangesLost
        expr: increase(tallyring_lost_ranges_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.shard }} has lost ranges."
          runbook: docs/guides/operations.md#tallyringrangeslost

      - alert: TallyringOverloaded
        expr: sum by (cluster, shard) (rate(tallyring_refused_increments_total{reason="OVERLOADED"}[5m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.shard }} refuses increments: producers are faster than bookies."
          runbook: docs/guides/operations.md#tallyringoverloaded

      - alert: TallyringProducerIsWrong
        expr: |
          sum by (cluster, shard, reason) (
            rate(tallyring_refused_increments_total{reason=~"BAD_.*|SESSION_EXPIRED|SEQUENCE_GAP"}[5m])
          ) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.shard }} refuses increments: {{ $labels.reason }}."
          runbook: docs/guides/operations.md#tallyringproduceriswrong

      - alert: TallyringJournalIsSlow
        expr: tallyring:journal_append_seconds:p99 > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "One append in a hundred to the journal of {{ $labels.shard }} takes more than 0.1 s."
          runbook: docs/guides/operations.md#tallyringjournalisslow

      - alert: TallyringSnapshotsFail
        expr: increase(tallyring_snapshot_duration_seconds_count{outcome="failed"}[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.shard }} could not store a snapshot."
          runbook: docs/guides/operations.md#tallyringsnapshotsfail

      - alert: TallyringWebhookFails
        expr: |
          sum by (cluster) (increase(tallyring_webhook_messages_total{outcome="failed"}[15m])) > 0
          unless sum by (cluster) (increase(tallyring_webhook_messages_total{outcome="delivered"}[15m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A webhook of {{ $labels.cluster }} takes no messages."
          runbook: docs/guides/operations.md#tallyringwebhookfails

      - alert: TallyringWebhookBacklog
        expr: sum by (cluster) (tallyring_webhook_backlog) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} webhook messages of {{ $labels.cluster }} wait."
          runbook: docs/guides/operations.md#tallyringwebhookbacklog

      - alert: TallyringStateIsWrong
        expr: increase(tallyring_verify_mismatch_total[1d]) > 0
        labels: {severity: critical}
        annotations:
          summary: "A state of {{ $labels.shard }} is not what its journal says."
          runbook: docs/guides/operations.md#tallyringstateiswrong

      - alert: TallyringMemoryRunsShort
        expr: tallyring_state_memory_used_bytes > 0.8 * tallyring_state_memory_limit_bytes
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} will soon refuse new keys."
          runbook: docs/guides/operations.md#tallyringmemoryrunsshort

      - alert: TallyringMemoryWillRunShort
        expr: predict_linear(tallyring_state_memory_used_bytes[6h], 7 * 86400) > tallyring_state_memory_limit_bytes
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "At this pace {{ $labels.instance }} will refuse new keys within a week."
          runbook: docs/guides/operations.md#tallyringmemorywillrunshort

      - alert: TallyringDiskRunsFull
        expr: tallyring_disk_free_bytes < 0.1 * tallyring_disk_total_bytes
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is nine tenths full."
          runbook: docs/guides/operations.md#tallyringdiskrunsfull

      - alert: TallyringCertificateExpiresSoon
        expr: tallyring_certificate_left_seconds < 21 * 86400
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The TLS certificate of {{ $labels.instance }} expires within 21 days."
          runbook: docs/guides/operations.md#tallyringcertificateexpiressoon

      - alert: TallyringClockIsWrong
        expr: abs(tallyring_clock_error_seconds) > 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.shard }} differs from those of the other shards."
          runbook: docs/guides/operations.md#tallyringclockiswrong

      - alert: TallyringEventsComeTooLate
        expr: sum by (cluster, namespace, metric) (rate(tallyring_beyond_retention_increments_total[1h])) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Events of {{ $labels.namespace }}/{{ $labels.metric }} come later than the finest buckets are kept."
          runbook: docs/guides/operations.md#tallyringeventscometoolate

      - alert: TallyringHistoryIsFailing
        expr: increase(tallyring_history_read_failures_total[10m]) > 0 or increase(tallyring_history_cache_failures_total[10m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot read or cache history files."
          runbook: docs/guides/operations.md#tallyringhistoryisfailing
