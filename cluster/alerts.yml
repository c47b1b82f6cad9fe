# The alarms of docs/operations/running.md, which says what each means and what to do. A summary is the alarm's
# name there.
groups:
  - name: stratalog
    rules:
      - alert: StratalogBrokerAway
        expr: up{job="stratalog"} == 0
        for: 1m
        annotations:
          summary: a broker is away
          description: "{{ $labels.instance }} does not answer."
      - alert: StratalogUnderReplicated
        expr: stratalog_under_replicated_partitions > 0
        for: 5m
        annotations:
          summary: under-replicated
          description: "{{ $value }} partitions that {{ $labels.instance }} leads have a replica out of sync."
      - alert: StratalogDamagedReplicas
        expr: stratalog_damaged_replicas > 0
        annotations:
          summary: damaged replicas
          description: "{{ $labels.instance }} keeps {{ $value }} damaged replicas closed."
      - alert: StratalogReplicasMissing
        # Only the controller counts, and the time must go on when another broker becomes it.
        expr: max by (job) (max_over_time(stratalog_replicas_missing[1m])) > 0
        for: 60m
        annotations:
          summary: replicas are missing
          description: "{{ $value }} replicas are away, damaged or still to be made."
      - alert: StratalogRepairBlocked
        expr: max by (job) (max_over_time(stratalog_repairs{state="blocked"}[1m])) > 0
        for: 10m
        annotations:
          summary: a repair is blocked
          description: "{{ $value }} changes of replicas need an operator."
      - alert: StratalogDisk
        expr: stratalog_disk_free_bytes < 2 * stratalog_disk_reserve_bytes
        annotations:
          summary: disk
          description: "{{ $labels.instance }} has {{ $value | humanize1024 }}B left."
      - alert: StratalogCompactionFails
        expr: stratalog_compaction_failing_logs > 0
        for: 10m
        annotations:
          summary: compaction fails
          description: "{{ $labels.instance }} cannot compact {{ $value }} logs."
      - alert: StratalogSlowSyncs
        expr: >-
          rate(stratalog_wal_sync_seconds_total[5m]) / rate(stratalog_wal_syncs_total[5m]) > 0.05
        annotations:
          summary: slow syncs
          description: "A sync of {{ $labels.instance }} takes {{ $value | humanizeDuration }}."
      - alert: StratalogLeadersMove
        # Every broker hears of all new leaders. They are meant to move with a broker away or young,
        # and with their replicas.
        expr: >-
          max(rate(stratalog_raft_leader_changes_total[10m])) > 0
          and min(up{job="stratalog"}) == 1
          and min(time() - stratalog_process_start_time_seconds) > 900
          unless max(max_over_time(stratalog_repairs{state="moving"}[15m])) > 0
        annotations:
          summary: leaders move
          description: Partitions get new leaders although no broker was started.
      - alert: StratalogNoLeader
        expr: stratalog_partitions_leaderless > 0
        for: 10s
        annotations:
          summary: no leader
          description: "{{ $labels.instance }} knows no leader of {{ $value }} partitions."
      - alert: StratalogStandsStill
        expr: stratalog_event_loop_delay_seconds > 0.5
        annotations:
          summary: the broker stands still
          description: "{{ $labels.instance }} did nothing for {{ $value | humanizeDuration }}."
      - alert: StratalogStalledClients
        expr: rate(stratalog_client_calls_stalled_total[10m]) > 0
        annotations:
          summary: clients do not read
          description: "{{ $labels.instance }} ended calls whose clients took nothing."
      - alert: StratalogLogLost
        expr: rate(stratalog_log_lines_dropped_total[10m]) > 0
        annotations:
          summary: the log is lost
          description: "{{ $labels.instance }} cannot write its log."
      - alert: StratalogConnectionsRefused
        expr: rate(stratalog_client_connections_refused_total[10m]) > 0
        annotations:
          summary: connections turned away
          description: "{{ $labels.instance }} turned connections away."
      - alert: StratalogLagGrows
        # All of the last five minutes is above all of those a quarter of an hour before, by more than
        # a consumer catches up with at once.
        expr: >-
          min_over_time(stratalog_group_lag_records[5m])
          > 1000 + max_over_time(stratalog_group_lag_records[5m] offset 15m)
        annotations:
          summary: lag grows
          description: "Group {{ $labels.group }} lacks {{ $value }} records of {{ $labels.topic }}."
      - alert: StratalogJobsWait
        # By queue, so that the time goes on when another broker leads the partition.
        expr: max by (job, queue, topic) (stratalog_queue_oldest_job_seconds) > 600
        for: 5m
        annotations:
          summary: jobs wait
          description: "A job of queue {{ $labels.queue }} has waited for {{ $value | humanizeDuration }}."
      - alert: StratalogQueueAtBound
        expr: max by (job, queue, topic, bound) (stratalog_queue_at_bound) > 0
        for: 1m
        annotations:
          summary: a queue is at a bound
          description: "Queue {{ $labels.queue }} is at its bound of {{ $labels.bound }}."
      - alert: StratalogTransactionOpen
        # Over all brokers, so that the time goes on when another becomes the coordinator.
        expr: max by (job) (stratalog_transactions_oldest_open_seconds) > 300
        for: 1m
        annotations:
          summary: a transaction stays open
          description: "Readers have waited for a transaction for {{ $value | humanizeDuration }}."
      - alert: StratalogArchiveFails
        expr: stratalog_archive_store_failing > 0 or stratalog_archive_troubled_partitions > 0
        for: 5m
        annotations:
          summary: the archive fails
          description: "{{ $labels.instance }} cannot use the object store, or an object in it."
      - alert: StratalogArchiveBehind
        # Over all brokers, so that the time goes on when another leads the partition.
        expr: sum by (job) (stratalog_archive_overdue_partitions) > 0
        for: 10m
        annotations:
          summary: the archive is behind
          description: "{{ $value }} partitions have records that should be in the archive by now."
      - alert: StratalogLogInsFail
        expr: rate(stratalog_access_events_total{event="log-in-failed"}[5m]) > 0.1
        for: 10m
        annotations:
          summary: log-ins fail
          description: "{{ $labels.instance }} refuses {{ $value | humanize }} log-ins a second."
      - alert: StratalogAccessOutdated
        expr: stratalog_access_age_seconds > 60 and stratalog_access_users > 0
        annotations:
          summary: rights may be outdated
          description: "{{ $labels.instance }} last had its rights confirmed {{ $value | humanizeDuration }} ago."
      - alert: StratalogPeerPortWeak
        expr: stratalog_access_peer_port_weak > 0
        annotations:
          summary: the peer port is weak
          description: "A client could pose as a broker to {{ $labels.instance }}."
