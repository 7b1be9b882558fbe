# prometheus-alerts.yml

groups:
  - name: lattice
    interval: 10s
    rules:
      - alert: LatticeNodeDown
        expr: up{job="lattice"} == 0
        for: 1m
        annotations:
          summary: "Lattice node is down"
          
      - alert: LatticeLostQuorum
        expr: lattice_cluster_quorum < 0.5
        for: 30s
        annotations:
          summary: "Lattice lost quorum"
          
      - alert: LatticeStateDivergence
        expr: increase(lattice_errors_divergences[1m]) > 0
        annotations:
          summary: "STATE DIVERGENCE DETECTED - CRITICAL"
          
      - alert: LatticeHighLatency
        expr: lattice_verification_latency_p99_us > 2000
        for: 5m
        annotations:
          summary: "Verification latency is high"

  # runbook_url is a path in the Lattice repository. That page also describes the four alerts above.
  - name: lattice-thresholds
    interval: 10s
    rules:
      - alert: LatticeErrorRate
        expr: sum(rate(lattice_request_errors_total[1m])) / sum(rate(lattice_requests_total[1m])) > 0.001
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests are not done"
          runbook_url: docs/operations/alerts.md#latticeerrorrate

      - alert: LatticeElectionFailures
        expr: sum(increase(lattice_elections_failed_total[2m])) > 10
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "Leader elections fail: {{ $value | humanize }} in two minutes"
          runbook_url: docs/operations/alerts.md#latticeelectionfailures

      - alert: LatticeNoLeader
        expr: max by (group) (lattice_group_has_leader) == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "Group {{ $labels.group }} has no leader: its keys are not served"
          runbook_url: docs/operations/alerts.md#latticenoleader

      - alert: LatticeUnverified
        expr: lattice_group_verified == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "The state of group {{ $labels.group }} on {{ $labels.instance }} differs from the other replicas', or could not be compared"
          runbook_url: docs/operations/alerts.md#latticeunverified

      # Demand: on average more than 64 requests are being worked at. A cluster with little load is not slow.
      - alert: LatticeLowThroughput
        expr: sum(lattice_throughput_requests_per_second) < 5000 and sum(avg_over_time(lattice_requests_in_flight[5m])) > 64
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Only {{ $value | humanize }} requests a second are done, and many wait"
          runbook_url: docs/operations/alerts.md#latticelowthroughput

      - alert: LatticeDiskUsage
        expr: lattice_disk_used_ratio > 0.8
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The volume of {{ $labels.instance }} is {{ $value | humanizePercentage }} full"
          runbook_url: docs/operations/alerts.md#latticediskusage

      - alert: LatticeDiskFull
        expr: lattice_disk_writes_refused == 1
        for: 10s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has no room and refuses writes"
          runbook_url: docs/operations/alerts.md#latticediskfull

      - alert: LatticeNetworkErrors
        expr: sum by (instance) (increase(lattice_network_errors_total[1m])) > 100
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot deliver {{ $value | humanize }} messages a minute to its peers"
          runbook_url: docs/operations/alerts.md#latticenetworkerrors

      # The metric counts only backups that have all groups, so the newest on any node is enough.
      - alert: LatticeNoBackup
        expr: time() - max(max_over_time(lattice_backup_last_success_timestamp_seconds[1d])) > 8 * 86400
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The last backup is {{ $value | humanizeDuration }} old"
          runbook_url: docs/operations/alerts.md#latticenobackup

      - alert: LatticeNodeRebuilt
        expr: lattice_rebuild_unacknowledged > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} diverged and has replaced its data"
          runbook_url: docs/operations/alerts.md#latticenoderebuilt

      # A node that is cut off knows only an older moment, so the newest of all counts.
      - alert: LatticeArchiveBehind
        expr: min(lattice_archive_age_seconds) > 300
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The newest moment in the archive is {{ $value | humanizeDuration }} old"
          runbook_url: docs/operations/alerts.md#latticearchivebehind

      - alert: LatticeArchiveFailing
        expr: lattice_archive_failing == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} reports a failure of the archive"
          runbook_url: docs/operations/alerts.md#latticearchivefailing

      - alert: LatticeArchiveUnverified
        expr: min(lattice_archive_verification_age_seconds) > 2 * 86400
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The archive was not verified for two days"
          runbook_url: docs/operations/alerts.md#latticearchiveunverified

      - alert: LatticeStandbyBehind
        expr: lattice_standby_digest_age_seconds - lattice_standby_delay_seconds > 300
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The standby {{ $labels.instance }} is {{ $value | humanizeDuration }} behind"
          runbook_url: docs/operations/alerts.md#latticestandbybehind

      - alert: LatticeStandbyFailing
        expr: lattice_standby_failing == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The standby {{ $labels.instance }} reports a problem"
          runbook_url: docs/operations/alerts.md#latticestandbyfailing

      - alert: LatticeNeverBackedUp
        expr: absent(lattice_backup_last_success_timestamp_seconds) and on () (up{job="lattice"} == 1 unless on (instance) lattice_standby_failing)
        for: 2h
        labels:
          severity: warning
        annotations:
          summary: "No node knows of a backup"
          runbook_url: docs/operations/alerts.md#latticeneverbackedup

      - alert: LatticeMembershipDatabaseDown
        expr: lattice_membership_database_up == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} does not reach its membership database: a node that stops cannot start again"
          runbook_url: docs/operations/alerts.md#latticemembershipdatabasedown

      - alert: LatticeCredentialExpires
        expr: lattice_credential_expiry_timestamp_seconds - time() < 30 * 86400
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A {{ $labels.kind }} of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}"
          runbook_url: docs/operations/alerts.md#latticecredentialexpires

      - alert: LatticeEtcdSpaceLow
        expr: max(lattice_etcd_size_bytes / lattice_etcd_quota_bytes) > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "etcd's key space is {{ $value | humanizePercentage }} full"
          runbook_url: docs/operations/alerts.md#latticeetcdspacelow

      - alert: LatticeQuotaNearlyFull
        expr: >-
          max by (token) (lattice_application_size_bytes / lattice_application_quota_bytes) > 0.9
          or max by (token) (lattice_application_etcd_size_bytes / lattice_application_quota_bytes) > 0.9
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The token {{ $labels.token }} uses {{ $value | humanizePercentage }} of its quota of bytes"
          runbook_url: docs/operations/alerts.md#latticequotanearlyfull

      - alert: LatticeQuotaRejects
        expr: sum by (token) (rate(lattice_application_rejected_total[2m])) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "A quota rejects requests of the token {{ $labels.token }}"
          runbook_url: docs/operations/alerts.md#latticequotarejects

      - alert: LatticeDeadLetters
        expr: max by (service_id, provider) (lattice_orleans_dead_letters) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The stream provider {{ $labels.provider }} of {{ $labels.service_id }} has {{ $value }} dead letters"
          runbook_url: docs/operations/alerts.md#latticedeadletters

      - alert: LatticeMirrorBehind
        expr: max by (mirror) (lattice_mirror_lag_seconds) > 300
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The mirror {{ $labels.mirror }} lacks the writes of more than five minutes"
          runbook_url: docs/operations/alerts.md#latticemirrorbehind

      - alert: LatticeMirrorDiffers
        expr: >-
          max by (mirror) (lattice_mirror_differences) > 0
          or max by (mirror) (lattice_mirror_match_age_seconds) > 86400
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The mirror {{ $labels.mirror }} had wrong rows, or has not matched the cluster for a day"
          runbook_url: docs/operations/alerts.md#latticemirrordiffers

      - alert: LatticeApplicationStalled
        expr: >-
          max by (service_id, provider) (lattice_orleans_oldest_event_age_seconds) > 300
          or max by (service_id, index) (lattice_orleans_index_complete) == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "In {{ $labels.service_id }}, {{ with $labels.index }}the index {{ . }} is incomplete{{ else }}events of {{ $labels.provider }} are not delivered{{ end }}"
          runbook_url: docs/operations/alerts.md#latticeapplicationstalled
