# Prometheus alerts for Trireme. docs/operate/monitoring.md says what to do.
#
# Every node reports the problems and the lag of the whole cluster, and an isolated
# node has a wrong view. Rules that it could mislead take the majority or the median.
#
# increase() misses the first value of a series. Rules for single events therefore
# also fire for a counter that is new, or that returns with another value.
groups:
  - name: trireme
    rules:
      - alert: TriremeNodeDown
        expr: up{job="trireme"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Prometheus cannot scrape {{ $labels.instance }}; check that the node is running'
      # TriremeNodeDown covers the unreachable nodes that are down.
      - alert: TriremeNodeUnreachable
        expr: >
          count(max by (node) (trireme_problems{kind="node_unreachable"}))
            > (count(up{job="trireme"} == 0) or vector(0))
          or count(trireme_problems{kind="connection_lost"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Some nodes cannot reach each other; run `trireme cluster status`'
      - alert: TriremeGroupWithoutLeader
        expr: >
          max(trireme_problems{kind="no_leader"})
          and count(trireme_problems{kind="no_leader"}) > count(trireme_cluster_healthy) / 2
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: '{{ $value }} replication groups have no leader, so writes to their shards fail; run `trireme cluster status`'
      - alert: TriremeReplicaBehind
        expr: >
          max by (node) (trireme_problems{kind=~"node_behind|replica_lag|replica_recovering"})
          unless on (node) trireme_problems{kind=~"disk_full|disk_stalled"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.node }} lags behind its leaders or is recovering; check its disk and network'
      - alert: TriremeDiskFull
        expr: max by (node) (trireme_problems{kind="disk_full"})
        labels: {severity: critical}
        annotations:
          summary: 'Node {{ $labels.node }} has too little free disk space to lead replication groups; free some space'
      - alert: TriremeDiskFailing
        expr: max by (node, kind) (trireme_problems{kind=~"disk_stalled|store_corrupt"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Node {{ $labels.node }} has the problem {{ $labels.kind }}; run `trireme cluster status`, and check its disk'
      - alert: TriremeDiskFillsUp
        expr: predict_linear(trireme_disk_free_bytes[6h], 86400) < 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: 'The disk of {{ $labels.instance }} will be full within a day at the current rate; add space or lower the retention'
      - alert: TriremeReclaimBlocked
        expr: max by (node) (trireme_problems{kind="reclaim_blocked"})
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.node }} has been unable to free disk space for hours; see its log for the cause'
      - alert: TriremeTierUnreadable
        expr: max by (node) (trireme_problems{kind="tier_unreadable"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Node {{ $labels.node }} cannot read some records from the tier; run `trireme cluster status`'
      - alert: TriremeTierFailing
        expr: max by (node) (trireme_problems{kind="tier_failing"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.node }} cannot upload or delete objects of the tier; run `trireme cluster status`'
      - alert: TriremeTierUploadLag
        expr: max by (node) (trireme_problems{kind="tier_upload_lag"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The uploads of node {{ $labels.node }} are more than an hour behind, so old records stay on the disks'
      - alert: TriremeClockSkew
        expr: max by (node) (trireme_problems{kind="clock_skew"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The clock of node {{ $labels.node }} differs from the time of the cluster; check NTP on all nodes'
      - alert: TriremeProducersRejected
        expr: max(trireme_problems{kind="producers_rejected"})
        labels: {severity: critical}
        annotations:
          summary: 'A shard rejects exactly-once puts, because it tracks too many producers; run `trireme cluster status`'
      # A stream that drops its oldest records reaches its limit only briefly.
      - alert: TriremeStreamFull
        expr: >
          max by (stream) (avg_over_time(
            (trireme_stream_size_bytes >= bool trireme_stream_size_limit_bytes)[5m:10s]))
          > 0.5
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'Stream {{ $labels.stream }} is at its size limit, so it rejects puts or cannot drop its oldest records; raise the limit or trim it'
      - alert: TriremeReadersSkippedRecords
        expr: >
          sum by (stream) (
            increase(trireme_stream_expired_skips_total[1h]) > 0
            or (trireme_stream_expired_skips_total > 0
              unless trireme_stream_expired_skips_total ==
                last_over_time(trireme_stream_expired_skips_total[1d] offset 1h)))
          or on () count(trireme_problems{kind="records_missed"})
            > count(trireme_cluster_healthy) / 2
        labels: {severity: critical}
        annotations:
          summary: 'Records{{ with $labels.stream }} of stream {{ . }}{{ end }} expired or were trimmed before a reader got them; raise the retention or the size limit'
      - alert: TriremeMasterKeyMissing
        expr: max by (node) (trireme_problems{kind="master_key_missing"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Node {{ $labels.node }} lacks a master key, so puts and reads of encrypted streams fail on it; add the key to master_keys'
      - alert: TriremeDataKeysUnprotected
        expr: max(trireme_problems{kind="data_keys_unprotected"})
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: 'The data keys of encrypted streams are stored in plaintext, and backups can fail; give all nodes the same master_keys'
      - alert: TriremeLogWritesSlow
        expr: >
          histogram_quantile(0.99,
            sum by (instance, le) (rate(trireme_log_write_seconds_bucket[5m])))
          > 0.5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The p99 latency of log writes on {{ $labels.instance }} is {{ $value | humanizeDuration }}; check its disk'
      - alert: TriremeReadersBehind
        expr: max by (stream) (trireme_stream_iterator_age_seconds) > 600
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'A reader of stream {{ $labels.stream }} lags by {{ $value | humanizeDuration }}'
      - alert: TriremeReadGap
        expr: >
          increase(trireme_read_gaps_total[10m]) > 0
          or (trireme_read_gaps_total > 0
            unless trireme_read_gaps_total ==
              last_over_time(trireme_read_gaps_total[1d] offset 10m))
        labels: {severity: critical}
        annotations:
          summary: 'Reads on {{ $labels.instance }} fail because a replica lacks unexpired records; run `trireme cluster verify`'
      - alert: TriremeReadsBlockedByLag
        expr: rate(trireme_reads_blocked_by_lag_total[2m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Reads on {{ $labels.instance }} are blocked by a replica that is not catching up'
      - alert: TriremeSubscribersEvicted
        expr: rate(trireme_subscribers_evicted_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is disconnecting subscribers that have stopped reading, to free memory'
      - alert: TriremeQueueUnserved
        expr: max by (queue) (trireme_queue_unserved) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'Queue {{ $labels.queue }} is unavailable because its node cannot take it over; see the log of that node'
      - alert: TriremeQueueBehind
        expr: max by (queue) (trireme_queue_oldest_record_age_seconds) > 600
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The oldest record of queue {{ $labels.queue }} is {{ $value | humanizeDuration }} old; check its workers'
      - alert: TriremeQueueDeadLetters
        expr: max by (queue) (trireme_queue_records{state="dead"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Queue {{ $labels.queue }} has {{ $value }} dead letters; restore or acknowledge them'
      - alert: TriremeChannelBehind
        expr: >
          max by (channel) (trireme_channel_behind_seconds) > 60
          unless on (channel) trireme_channel_failing > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Channel {{ $labels.channel }} misses its freshness by {{ $value | humanizeDuration }}; run `trireme channel list` for the cause'
      # The second part finds a delivery stream that cannot be set up or deleted.
      - alert: TriremeChannelFailing
        expr: >
          max by (channel) (trireme_channel_failing) > 0
          or (max(trireme_problems{kind="channel_failing"})
            unless on () trireme_channel_failing > 0
            unless on () trireme_channel_records_total{outcome="expired"} > 0)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ with $labels.channel }}Channel {{ . }}{{ else }}A channel{{ end }} cannot deliver; run `trireme channel list` for the cause'
      - alert: TriremeChannelRejectsRecords
        expr: >
          sum by (channel) (
            increase(trireme_channel_records_total{outcome="refused"}[15m]) > 0
            or (trireme_channel_records_total{outcome="refused"} > 0
              unless trireme_channel_records_total ==
                last_over_time(trireme_channel_records_total[1d] offset 15m)))
        labels: {severity: warning}
        annotations:
          summary: 'Channel {{ $labels.channel }} is rejecting records; see its error objects for the cause'
      - alert: TriremeChannelLostRecords
        expr: >
          sum by (channel) (
            increase(trireme_channel_records_total{outcome="expired"}[1h]) > 0
            or (trireme_channel_records_total{outcome="expired"} > 0
              unless trireme_channel_records_total ==
                last_over_time(trireme_channel_records_total[1d] offset 1h)))
        labels: {severity: critical}
        annotations:
          summary: 'Records expire before channel {{ $labels.channel }} delivers them; raise the retention'
      - alert: TriremeQuotaNearlyFull
        expr: max by (quota) (trireme_quota_used / trireme_quota_limit) > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The quota {{ $labels.quota }} is {{ $value | humanizePercentage }} full'
      - alert: TriremeCertificateExpiresSoon
        expr: max by (node) (trireme_problems{kind="certificate_expiring"})
        labels: {severity: warning}
        annotations:
          summary: 'A certificate of node {{ $labels.node }} expires soon; run `trireme cluster status` for its name'
      - alert: TriremeCertificateExpiring
        expr: >
          (trireme_certificate_expiry_timestamp_seconds - time() > 0) < 86400
          or max by (node) (trireme_problems{kind="certificate_expired"})
        labels: {severity: critical}
        annotations:
          summary: 'A certificate of node {{ or $labels.instance $labels.node }} has expired or expires within a day; run `trireme cluster status` for its name'
      - alert: TriremeAccessSecretsLocked
        expr: max by (node) (trireme_problems{kind="secrets_locked"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Node {{ $labels.node }} rejects valid access keys, because it lacks their master key'
      - alert: TriremeIssuerKeysFailing
        expr: trireme_issuer_keys_failing > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} cannot load the public keys of {{ $labels.issuer }}; see its log for the cause'
      - alert: TriremeBackupTooOld
        expr: time() - (max(trireme_last_backup_timestamp_seconds) > 0) > 26 * 3600
        labels: {severity: warning}
        annotations:
          summary: 'The last successful backup is more than 26 hours old'
      - alert: TriremeNoBackup
        expr: max(trireme_last_backup_timestamp_seconds) == 0 and max(trireme_streams) > 0
        for: 26h
        labels: {severity: warning}
        annotations:
          summary: 'The cluster has streams but has never been backed up; run `trireme backup create`'
      - alert: TriremeGroupBehind
        expr: max by (stream, group) (trireme_consumer_group_behind_seconds) > 600
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Consumer group {{ $labels.group }} of stream {{ $labels.stream }} lags by {{ $value | humanizeDuration }}; check its workers'
      - alert: TriremeWorkerStalled
        expr: max(trireme_problems{kind="worker_stalled"})
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'A worker of a consumer group makes no progress; `trireme cluster status` names it'
      - alert: TriremeKclApplicationBehind
        expr: quantile by (stream, name) (0.5, trireme_lag_seconds{kind="kcl_application"}) > 600
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'KCL application {{ $labels.name }} of stream {{ $labels.stream }} lags by {{ $value | humanizeDuration }}; check its workers'
      - alert: TriremeLagUnknown
        expr: >
          count(trireme_problems{kind="lag_unknown"}) > count(trireme_cluster_healthy) / 2
          unless count(trireme_problems{kind="no_leader"}) > count(trireme_cluster_healthy) / 2
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The lag of some readers is unknown, so their alerts cannot fire; run `trireme cluster status`'
      - alert: TriremeFunctionStuck
        expr: max by (stream, group, shard) (trireme_function_stuck_seconds) > 300
        labels: {severity: critical}
        annotations:
          summary: 'The handler of group {{ $labels.group }} keeps failing on {{ $labels.shard }} of stream {{ $labels.stream }}; see the log of its worker'
      - alert: TriremeFunctionBehind
        expr: max by (stream, group) (trireme_function_iterator_age_seconds) > 600
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The handler of group {{ $labels.group }} lags behind stream {{ $labels.stream }} by {{ $value | humanizeDuration }}; raise its concurrency or add workers'
      - alert: TriremeFunctionDiscardsRecords
        expr: >
          sum by (stream, group) (
            increase(trireme_function_discarded_records_total[1h]) > 0
            or (trireme_function_discarded_records_total > 0
              unless trireme_function_discarded_records_total ==
                last_over_time(trireme_function_discarded_records_total[1d] offset 1h)))
        labels: {severity: warning}
        annotations:
          summary: 'The handler of group {{ $labels.group }} discarded records of stream {{ $labels.stream }}; check its on-failure destination'
      - alert: TriremeThrottled
        expr: >
          sum by (stream) (
            rate(trireme_stream_write_throttled_records_total[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Puts to stream {{ $labels.stream }} are throttled; add shards or spread the partition keys'
      - alert: TriremeCallsFail
        expr: >
          sum(rate(trireme_call_errors_total{error=~"InternalFailure.*|INTERNAL|DATA_LOSS"}[5m]))
          > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Calls are failing with internal errors; see the logs of the nodes'
