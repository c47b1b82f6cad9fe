# Prometheus alert rules for Stratalog. They expect a scrape job named "stratalog".
# Each runbook_url is a path in the repository. Put the address of your copy in front of it.
groups:
  - name: stratalog
    rules:
      - alert: StratalogBrokerAway
        expr: up{job="stratalog"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: A broker is down
          description: "Prometheus cannot scrape {{ $labels.instance }}."
          runbook_url: docs/operations/monitoring.md#stratalogbrokeraway
      - alert: StratalogUnderReplicated
        expr: stratalog_under_replicated_partitions > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Partitions are under-replicated
          description: "{{ $value }} partitions led by {{ $labels.instance }} have a replica that is out of sync."
          runbook_url: docs/operations/monitoring.md#stratalogunderreplicated
      - alert: StratalogDamagedReplicas
        expr: stratalog_damaged_replicas > 0
        labels: { severity: warning }
        annotations:
          summary: Replicas are damaged
          description: "{{ $labels.instance }} has closed {{ $value }} damaged replicas. Check its disk."
          runbook_url: docs/operations/monitoring.md#stratalogdamagedreplicas
      - alert: StratalogDamagedRanges
        expr: stratalog_damaged_ranges > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Damaged records cannot be repaired
          description: "{{ $labels.instance }} has found no good copy of {{ $value }} ranges. strata cluster scrub names them."
          runbook_url: docs/operations/monitoring.md#stratalogdamagedranges
      - alert: StratalogScrubOverdue
        expr: stratalog_scrub_overdue > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: Files have not been verified for too long
          description: "The scrub of {{ $labels.instance }} was due more than a week ago and is not complete."
          runbook_url: docs/operations/monitoring.md#stratalogscruboverdue
      - alert: StratalogKeptReplicas
        expr: stratalog_kept_replicas > 0
        labels: { severity: critical }
        annotations:
          summary: Acknowledged writes may be lost
          description: "{{ $labels.instance }} keeps {{ $value }} replicas that may have writes which the cluster has lost."
          runbook_url: docs/operations/monitoring.md#stratalogkeptreplicas
      - alert: StratalogReplicasMissing
        # Only the controller reports this. Aggregating keeps the timer running when it changes.
        expr: max by (job) (max_over_time(stratalog_replicas_missing[1m])) > 0
        for: 60m
        labels: { severity: warning }
        annotations:
          summary: Replicas are missing
          description: "{{ $value }} replicas are down, damaged or not yet created."
          runbook_url: docs/operations/monitoring.md#stratalogreplicasmissing
      - alert: StratalogRepairBlocked
        expr: max by (job) (max_over_time(stratalog_repairs{state="blocked"}[1m])) > 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: A repair is blocked
          description: "{{ $value }} repairs or moves are blocked. Run strata cluster repairs."
          runbook_url: docs/operations/monitoring.md#stratalogrepairblocked
      - alert: StratalogDisk
        expr: stratalog_disk_free_bytes < 2 * stratalog_disk_reserve_bytes
        labels: { severity: critical }
        annotations:
          summary: A disk is almost full
          description: "{{ $labels.instance }} has {{ $value | humanize1024 }}B of disk space left."
          runbook_url: docs/operations/monitoring.md#stratalogdisk
      - alert: StratalogDiskFills
        expr: predict_linear(stratalog_disk_free_bytes[1d], 7 * 86400) < stratalog_disk_reserve_bytes
        for: 60m
        labels: { severity: warning }
        annotations:
          summary: A disk will be full within a week
          description: "At the rate of the last day, {{ $labels.instance }} runs out of disk space within a week."
          runbook_url: docs/operations/monitoring.md#stratalogdiskfills
      - alert: StratalogCompactionFails
        expr: stratalog_compaction_failing_logs > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Compaction is failing
          description: "{{ $labels.instance }} cannot compact {{ $value }} partitions. Its log says why."
          runbook_url: docs/operations/monitoring.md#stratalogcompactionfails
      - alert: StratalogCompactionStalled
        expr: stratalog_compaction_stalled_logs > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Compaction does not advance
          description: "{{ $value }} partitions wait on {{ $labels.instance }}. strata cluster health says why."
          runbook_url: docs/operations/monitoring.md#stratalogcompactionstalled
      - alert: StratalogErasureOverdue
        expr: stratalog_erasure_overdue_logs > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: An erasure has missed its deadline
          description: "{{ $value }} partitions on {{ $labels.instance }} still have erased records. strata cluster health says why."
          runbook_url: docs/operations/monitoring.md#stratalogerasureoverdue
      - alert: StratalogSlowSyncs
        expr: >-
          rate(stratalog_wal_sync_seconds_total[5m]) / rate(stratalog_wal_syncs_total[5m]) > 0.05
        labels: { severity: warning }
        annotations:
          summary: Disk writes are slow
          description: "An fsync on {{ $labels.instance }} takes {{ $value | humanizeDuration }} on average."
          runbook_url: docs/operations/monitoring.md#stratalogslowsyncs
      - alert: StratalogLeadersMove
        # Every broker counts all leader changes. Changes are expected while a broker is down or has
        # just started, and while replicas move.
        expr: >-
          max(rate(stratalog_raft_leader_changes_total[10m])) > 0
          and min(up{job="stratalog"}) == 1
          and min(time() - stratalog_process_start_time_seconds) > 900
          unless max(max_over_time(stratalog_repairs{state="moving"}[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: Leaders are changing unexpectedly
          description: "Partitions are electing new leaders although no broker was restarted."
          runbook_url: docs/operations/monitoring.md#stratalogleadersmove
      - alert: StratalogNoLeader
        expr: stratalog_cluster_partitions_leaderless > 0
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: Partitions have no leader
          description: "{{ $labels.instance }} knows of no leader for {{ $value }} partitions."
          runbook_url: docs/operations/monitoring.md#stratalognoleader
      - alert: StratalogStandsStill
        expr: stratalog_event_loop_delay_seconds > 0.5
        labels: { severity: warning }
        annotations:
          summary: A broker is stalling
          description: "The event loop of {{ $labels.instance }} was blocked for {{ $value | humanizeDuration }}."
          runbook_url: docs/operations/monitoring.md#stratalogstandsstill
      - alert: StratalogStalledClients
        expr: rate(stratalog_client_calls_stalled_total[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: Clients have stopped reading
          description: "{{ $labels.instance }} has ended calls whose clients stopped reading."
          runbook_url: docs/operations/monitoring.md#stratalogstalledclients
      - alert: StratalogLogLost
        expr: rate(stratalog_log_lines_dropped_total[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: Log lines are being dropped
          description: "{{ $labels.instance }} cannot write to its standard output."
          runbook_url: docs/operations/monitoring.md#stratalogloglost
      - alert: StratalogConnectionsRefused
        expr: rate(stratalog_client_connections_refused_total[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: Connections are being refused
          description: "{{ $labels.instance }} has refused connections. Its log says why."
          runbook_url: docs/operations/monitoring.md#stratalogconnectionsrefused
      - alert: StratalogLagGrows
        # Compares the lowest lag of the last five minutes with the highest lag 15 minutes earlier.
        # The margin ignores a backlog that a consumer clears at once.
        expr: >-
          min_over_time(stratalog_group_lag_records[5m])
          > 1000 + max_over_time(stratalog_group_lag_records[5m] offset 15m)
        labels: { severity: warning }
        annotations:
          summary: Consumer lag is growing
          description: "Group {{ $labels.group }} is {{ $value }} records behind on {{ $labels.topic }}."
          runbook_url: docs/operations/monitoring.md#strataloglaggrows
      - alert: StratalogRecordsMissed
        expr: stratalog_group_missed_records > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A consumer group has missed records
          description: "{{ $value }} records of {{ $labels.topic }} were deleted before group {{ $labels.group }} had read them."
          runbook_url: docs/operations/monitoring.md#stratalogrecordsmissed
      - alert: StratalogJobsWait
        # Aggregating by queue keeps the timer running when the partition gets a new leader.
        # A busy queue is below its limits for moments, so one sample in five minutes counts.
        expr: >-
          max by (job, queue, topic) (stratalog_queue_oldest_job_seconds) > 600
          unless on (job, queue, topic) max_over_time(stratalog_queue_throttled[5m])
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Jobs are waiting too long
          description: "A job in queue {{ $labels.queue }} has been waiting for {{ $value | humanizeDuration }}."
          runbook_url: docs/operations/monitoring.md#stratalogjobswait
      - alert: StratalogJobHangs
        # A hung job raises no other alert if it only stops its schedule, or uses up maxRunning.
        expr: max by (job, queue, topic) (stratalog_queue_oldest_lock_seconds) > 3600
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A job is running too long
          description: "A job in queue {{ $labels.queue }} has been running for {{ $value | humanizeDuration }}."
          runbook_url: docs/operations/monitoring.md#stratalogjobhangs
      - alert: StratalogJobsDead
        # Counts deaths and not dead jobs, which a queue may keep for weeks. A counter only appears
        # with its first death, which increase() does not see.
        expr: >-
          sum by (job, queue) (
          (stratalog_queue_job_events_total{event="dead"}
          unless stratalog_queue_job_events_total{event="dead"} offset 15m)
          or increase(stratalog_queue_job_events_total{event="dead"}[15m])
          ) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: Jobs have failed permanently
          description: "Queue {{ $labels.queue }} has new dead jobs."
          runbook_url: docs/operations/monitoring.md#stratalogjobsdead
      - alert: StratalogQueueAtBound
        expr: max by (job, queue, topic, bound) (stratalog_queue_at_bound) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: A queue has reached a limit
          description: "Queue {{ $labels.queue }} has reached its {{ $labels.bound }} limit."
          runbook_url: docs/operations/monitoring.md#stratalogqueueatbound
      - alert: StratalogScheduleFails
        # Aggregating over brokers keeps the timer running when a partition gets a new leader.
        expr: sum by (job, queue, topic) (stratalog_queue_schedules_failing) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A schedule cannot add its job
          description: "Queue {{ $labels.queue }} has a schedule that cannot add its job."
          runbook_url: docs/operations/monitoring.md#stratalogschedulefails
      - alert: StratalogTransactionOpen
        # Aggregating over brokers keeps the timer running when the coordinator changes.
        expr: max by (job) (stratalog_transactions_oldest_open_seconds) > 300
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: A transaction has been open too long
          description: "A transaction has been blocking readers for {{ $value | humanizeDuration }}."
          runbook_url: docs/operations/monitoring.md#stratalogtransactionopen
      - alert: StratalogManyAborts
        expr: max by (job, topic) (stratalog_transactions_aborted_ranges_max) > 500000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A partition is nearing its limit of aborted transactions
          description: "A partition of {{ $labels.topic }} tracks {{ $value | humanize }} aborted transactions, and refuses transactions at one million."
          runbook_url: docs/operations/monitoring.md#stratalogmanyaborts
      - alert: StratalogArchiveFails
        expr: stratalog_archive_store_failing > 0 or stratalog_archive_troubled_partitions > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Tiered storage is failing
          description: "{{ $labels.instance }} cannot use the object store, or one of its objects."
          runbook_url: docs/operations/monitoring.md#stratalogarchivefails
      - alert: StratalogArchiveBehind
        # Aggregating over brokers keeps the timer running when a partition gets a new leader.
        expr: sum by (job) (stratalog_archive_overdue_partitions) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Tiered storage uploads are overdue
          description: "{{ $value }} partitions have records that should have been uploaded by now."
          runbook_url: docs/operations/monitoring.md#stratalogarchivebehind
      - alert: StratalogLogInsFail
        expr: rate(stratalog_access_events_total{event="log-in-failed"}[5m]) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Authentication is failing
          description: "{{ $labels.instance }} rejects {{ $value | humanize }} authentication attempts per second."
          runbook_url: docs/operations/monitoring.md#stratalogloginsfail
      - alert: StratalogAccessOutdated
        expr: stratalog_access_age_seconds > 60 and stratalog_access_users > 0
        labels: { severity: warning }
        annotations:
          summary: Permissions may be outdated
          description: "The controller last confirmed the permissions on {{ $labels.instance }} {{ $value | humanizeDuration }} ago."
          runbook_url: docs/operations/monitoring.md#stratalogaccessoutdated
      - alert: StratalogPeerPortWeak
        expr: stratalog_access_peer_port_weak > 0
        labels: { severity: critical }
        annotations:
          summary: The peer port is not protected
          description: "A client could pose as a broker on the peer port of {{ $labels.instance }}."
          runbook_url: docs/operations/monitoring.md#stratalogpeerportweak
      - alert: StratalogTokenExpires
        expr: max by (job) (stratalog_access_tokens_expiring{lifetime="long"}) > 0
        labels: { severity: warning }
        annotations:
          summary: A token expires soon
          description: "Tokens without a successor that expire soon, or have expired: {{ $value }}. strata cluster health names them to an administrator."
          runbook_url: docs/operations/monitoring.md#stratalogtokenexpires
      - alert: StratalogCertificateExpires
        expr: stratalog_certificate_expiring > 0
        labels: { severity: warning }
        annotations:
          summary: A certificate expires soon
          description: "A certificate in {{ $labels.file }} on {{ $labels.instance }} expires soon, or has expired. strata cluster health has the date."
          runbook_url: docs/operations/monitoring.md#stratalogcertificateexpires
      - alert: StratalogRenewalRefused
        expr: stratalog_certificate_renewal_refused > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A renewed certificate is not usable
          description: "{{ $labels.instance }} still uses the previous contents of {{ $labels.file }}. strata cluster health says why."
          runbook_url: docs/operations/monitoring.md#stratalogrenewalrefused
