# Prometheus alerts for Trireme. docs/operate/monitoring.md says what to do.
groups:
  - name: trireme
    rules:
      - alert: TriremeNodeDown
        expr: up{job="trireme"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Prometheus cannot scrape {{ $labels.instance }}; check that the node is running'
      - alert: TriremeGroupWithoutLeader
        expr: max(trireme_groups_without_leader) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: '{{ $value }} replication groups have no leader, so writes to their shards fail; run `trireme cluster status`'
      - alert: TriremeReplicaBehind
        expr: max by (zone) (trireme_replica_lag_entries) > 100000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'A replica in {{ $labels.zone }} lags by {{ $value }} log entries; check its disk and network'
      - alert: TriremeDiskFull
        expr: trireme_disk_has_room == 0
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} has too little free disk space to lead replication groups; free some space'
      - alert: TriremeDiskFillsUp
        expr: predict_linear(trireme_disk_free_bytes[6h], 86400) < 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: 'The disk of {{ $labels.instance }} will be full within a day at the current rate; add space or lower the retention'
      - alert: TriremeReclaimBlocked
        expr: trireme_disk_reclaim_blocked_seconds > 6 * 3600
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has been unable to free disk space for {{ $value | humanizeDuration }}; see its log for the cause'
      - alert: TriremeClockSkew
        expr: abs(trireme_clock_offset_seconds) > 30
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The clock of {{ $labels.instance }} is off by {{ $value | humanizeDuration }}; check NTP on all nodes'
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
      # The second part finds a series that began with a skip.
      - alert: TriremeReadersSkippedRecords
        expr: >
          sum by (stream) (
            increase(trireme_stream_expired_skips_total[1h]) > 0
            or (trireme_stream_expired_skips_total > 0
              unless last_over_time(trireme_stream_expired_skips_total[1d] offset 1h)))
        labels: {severity: critical}
        annotations:
          summary: 'Records of stream {{ $labels.stream }} expired or were trimmed before a reader got them; raise the retention or the size limit'
      - alert: TriremeMasterKeyMissing
        expr: trireme_data_keys_without_master_key > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} lacks a master key, so puts and reads of encrypted streams fail on it; add the key to master_keys'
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
        expr: increase(trireme_read_gaps_total[10m]) > 0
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
        expr: max by (channel) (trireme_channel_behind_seconds) > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Channel {{ $labels.channel }} misses its freshness by {{ $value | humanizeDuration }}; run `trireme channel list` for the cause'
      - alert: TriremeChannelFailing
        expr: max by (channel) (trireme_channel_failing) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Channel {{ $labels.channel }} cannot deliver; run `trireme channel list` for the cause'
      - alert: TriremeChannelRejectsRecords
        expr: sum by (channel) (increase(trireme_channel_records_total{outcome="refused"}[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: 'Channel {{ $labels.channel }} is rejecting records; see its error objects for the cause'
      - alert: TriremeChannelLostRecords
        expr: sum by (channel) (increase(trireme_channel_records_total{outcome="expired"}[1h])) > 0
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
        expr: trireme_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: 'The certificate {{ $labels.certificate }} of {{ $labels.instance }} expires within 14 days'
      - alert: TriremeCertificateExpiring
        expr: trireme_certificate_expiry_timestamp_seconds - time() < 86400
        labels: {severity: critical}
        annotations:
          summary: 'The certificate {{ $labels.certificate }} of {{ $labels.instance }} has expired or expires within a day'
      - alert: TriremeAccessSecretsLocked
        expr: max by (node) (trireme_node_locked_secrets) > 0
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
            increase(trireme_function_discarded_records_total[1h])) > 0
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
