# Each alert with one case in which it fires and one in which it does not. Run with: promtool test rules alert-rules-test.yml
rule_files:
  - ../../../deploy/prometheus/prometheus-alerts.yml

evaluation_interval: 10s

tests:
  # A node does not answer for a minute.
  - interval: 10s
    input_series:
      - series: 'up{job="lattice", instance="n1"}'
        values: '1 1 0x20'
      - series: 'up{job="lattice", instance="n2"}'
        values: '1x22'
    alert_rule_test:
      - eval_time: 1m10s
        alertname: LatticeNodeDown
      - eval_time: 1m30s
        alertname: LatticeNodeDown
        exp_alerts:
          - exp_labels: {instance: "n1", job: "lattice"}
            exp_annotations:
              summary: 'Lattice node is down'

  # A node restarts.
  - interval: 10s
    input_series:
      - series: 'up{job="lattice", instance="n1"}'
        values: '1 1 0x4 1x20'
    alert_rule_test:
      - eval_time: 3m
        alertname: LatticeNodeDown

  # No majority for half a minute.
  - interval: 10s
    input_series:
      - series: 'lattice_cluster_quorum{instance="n1", job="lattice"}'
        values: '1 1 0x10'
    alert_rule_test:
      - eval_time: 40s
        alertname: LatticeLostQuorum
      - eval_time: 1m
        alertname: LatticeLostQuorum
        exp_alerts:
          - exp_labels: {instance: "n1", job: "lattice"}
            exp_annotations:
              summary: 'Lattice lost quorum'

  # One of three nodes is down: there is a majority.
  - interval: 10s
    input_series:
      - series: 'lattice_cluster_quorum{instance="n1", job="lattice"}'
        values: '0.6666x30'
    alert_rule_test:
      - eval_time: 5m
        alertname: LatticeLostQuorum

  # A replica diverges.
  - interval: 10s
    input_series:
      - series: 'lattice_errors_divergences{instance="n1", job="lattice"}'
        values: '0x6 1x20'
    alert_rule_test:
      - eval_time: 1m20s
        alertname: LatticeStateDivergence
        exp_alerts:
          - exp_labels: {instance: "n1", job: "lattice"}
            exp_annotations:
              summary: 'STATE DIVERGENCE DETECTED - CRITICAL'
      - eval_time: 3m
        alertname: LatticeStateDivergence

  # An old divergence, which the counter still includes.
  - interval: 10s
    input_series:
      - series: 'lattice_errors_divergences{instance="n1", job="lattice"}'
        values: '3x40'
    alert_rule_test:
      - eval_time: 5m
        alertname: LatticeStateDivergence

  # The verification of a batch takes more than 2 ms for five minutes.
  - interval: 10s
    input_series:
      - series: 'lattice_verification_latency_p99_us{instance="n1", job="lattice"}'
        values: '2500x40'
    alert_rule_test:
      - eval_time: 4m
        alertname: LatticeHighLatency
      - eval_time: 6m
        alertname: LatticeHighLatency
        exp_alerts:
          - exp_labels: {instance: "n1", job: "lattice"}
            exp_annotations:
              summary: 'Verification latency is high'

  # It is slow for a short time only.
  - interval: 10s
    input_series:
      - series: 'lattice_verification_latency_p99_us{instance="n1", job="lattice"}'
        values: '180x10 2500x12 180x20'
    alert_rule_test:
      - eval_time: 6m
        alertname: LatticeHighLatency

  # One of a hundred requests fails.
  - interval: 10s
    input_series:
      - series: 'lattice_requests_total{kind="write", result="ok", instance="n1", job="lattice"}'
        values: '0+990x30'
      - series: 'lattice_requests_total{kind="write", result="unavailable", instance="n1", job="lattice"}'
        values: '0+10x30'
      - series: 'lattice_request_errors_total{kind="write", instance="n1", job="lattice"}'
        values: '0+10x30'
    alert_rule_test:
      - eval_time: 50s
        alertname: LatticeErrorRate
      - eval_time: 3m
        alertname: LatticeErrorRate
        exp_alerts:
          - exp_labels: {severity: "critical"}
            exp_annotations:
              summary: '1% of the requests are not done'
              runbook_url: docs/operations/alerts.md#latticeerrorrate

  # One of ten thousand requests fails.
  - interval: 10s
    input_series:
      - series: 'lattice_requests_total{kind="write", result="ok", instance="n1", job="lattice"}'
        values: '0+9999x30'
      - series: 'lattice_requests_total{kind="write", result="unavailable", instance="n1", job="lattice"}'
        values: '0+1x30'
      - series: 'lattice_request_errors_total{kind="write", instance="n1", job="lattice"}'
        values: '0+1x30'
    alert_rule_test:
      - eval_time: 4m
        alertname: LatticeErrorRate

  # No requests.
  - interval: 10s
    input_series:
      - series: 'lattice_requests_total{kind="write", result="ok", instance="n1", job="lattice"}'
        values: '5x30'
      - series: 'lattice_request_errors_total{kind="write", instance="n1", job="lattice"}'
        values: '2x30'
    alert_rule_test:
      - eval_time: 4m
        alertname: LatticeErrorRate

  # Elections fail repeatedly.
  - interval: 10s
    input_series:
      - series: 'lattice_elections_failed_total{group="0", instance="n1", job="lattice"}'
        values: '0+2x30'
      - series: 'lattice_elections_failed_total{group="1", instance="n1", job="lattice"}'
        values: '0+2x30'
    alert_rule_test:
      - eval_time: 3m
        alertname: LatticeElectionFailures
        exp_alerts:
          - exp_labels: {severity: "critical"}
            exp_annotations:
              summary: 'Leader elections fail: 48 in two minutes'
              runbook_url: docs/operations/alerts.md#latticeelectionfailures

  # After the loss of a leader two elections fail before one succeeds.
  - interval: 10s
    input_series:
      - series: 'lattice_elections_failed_total{group="0", instance="n1", job="lattice"}'
        values: '0 0 2x30'
    alert_rule_test:
      - eval_time: 1m
        alertname: LatticeElectionFailures
      - eval_time: 4m
        alertname: LatticeElectionFailures

  # No node knows a leader of a group.
  - interval: 10s
    input_series:
      - series: 'lattice_group_has_leader{group="2", instance="n1", job="lattice"}'
        values: '1 1 0x20'
      - series: 'lattice_group_has_leader{group="2", instance="n2", job="lattice"}'
        values: '1 1 0x20'
    alert_rule_test:
      - eval_time: 1m20s
        alertname: LatticeNoLeader
        exp_alerts:
          - exp_labels: {group: "2", severity: "critical"}
            exp_annotations:
              summary: 'Group 2 has no leader: its keys are not served'
              runbook_url: docs/operations/alerts.md#latticenoleader

  # Only one of two nodes does not know the leader.
  - interval: 10s
    input_series:
      - series: 'lattice_group_has_leader{group="2", instance="n1", job="lattice"}'
        values: '0x30'
      - series: 'lattice_group_has_leader{group="2", instance="n2", job="lattice"}'
        values: '1x30'
    alert_rule_test:
      - eval_time: 3m
        alertname: LatticeNoLeader

  # The state of a replica stays unconfirmed.
  - interval: 10s
    input_series:
      - series: 'lattice_group_verified{group="1", instance="n1", job="lattice"}'
        values: '1 1 0x30'
    alert_rule_test:
      - eval_time: 1m
        alertname: LatticeUnverified
      - eval_time: 3m
        alertname: LatticeUnverified
        exp_alerts:
          - exp_labels: {group: "1", instance: "n1", job: "lattice", severity: "critical"}
            exp_annotations:
              summary: 'The state of group 1 on n1 differs from the other replicas'', or could not be compared'
              runbook_url: docs/operations/alerts.md#latticeunverified

  # The state of a replica is confirmed after its start.
  - interval: 10s
    input_series:
      - series: 'lattice_group_verified{group="1", instance="n1", job="lattice"}'
        values: '0x3 1x30'
    alert_rule_test:
      - eval_time: 4m
        alertname: LatticeUnverified

  # Low throughput while many requests wait.
  - interval: 10s
    input_series:
      - series: 'lattice_throughput_requests_per_second{kind="write", instance="n1", job="lattice"}'
        values: '1200x60'
      - series: 'lattice_requests_in_flight{kind="write", instance="n1", job="lattice"}'
        values: '250x60'
    alert_rule_test:
      - eval_time: 4m
        alertname: LatticeLowThroughput
      - eval_time: 9m
        alertname: LatticeLowThroughput
        exp_alerts:
          - exp_labels: {severity: "warning"}
            exp_annotations:
              summary: 'Only 1.2k requests a second are done, and many wait'
              runbook_url: docs/operations/alerts.md#latticelowthroughput

  # Low throughput because there is no load.
  - interval: 10s
    input_series:
      - series: 'lattice_throughput_requests_per_second{kind="write", instance="n1", job="lattice"}'
        values: '12x60'
      - series: 'lattice_requests_in_flight{kind="write", instance="n1", job="lattice"}'
        values: '1x60'
    alert_rule_test:
      - eval_time: 9m
        alertname: LatticeLowThroughput

  # High throughput while many requests wait.
  - interval: 10s
    input_series:
      - series: 'lattice_throughput_requests_per_second{kind="write", instance="n1", job="lattice"}'
        values: '9000x60'
      - series: 'lattice_requests_in_flight{kind="write", instance="n1", job="lattice"}'
        values: '250x60'
    alert_rule_test:
      - eval_time: 9m
        alertname: LatticeLowThroughput

  # The volume fills up.
  - interval: 10s
    input_series:
      - series: 'lattice_disk_used_ratio{instance="n1", job="lattice"}'
        values: '0.7x5 0.85x30'
    alert_rule_test:
      - eval_time: 3m
        alertname: LatticeDiskUsage
        exp_alerts:
          - exp_labels: {instance: "n1", job: "lattice", severity: "warning"}
            exp_annotations:
              summary: 'The volume of n1 is 85% full'
              runbook_url: docs/operations/alerts.md#latticediskusage

  # The volume is below the threshold.
  - interval: 10s
    input_series:
      - series: 'lattice_disk_used_ratio{instance="n1", job="lattice"}'
        values: '0.79x30'
    alert_rule_test:
      - eval_time: 4m
        alertname: LatticeDiskUsage

  # Writes are refused because the disk is full.
  - interval: 10s
    input_series:
      - series: 'lattice_disk_writes_refused{instance="n1", job="lattice"}'
        values: '0 0 1x20'
    alert_rule_test:
      - eval_time: 1m
        alertname: LatticeDiskFull
        exp_alerts:
          - exp_labels: {instance: "n1", job: "lattice", severity: "critical"}
            exp_annotations:
              summary: 'n1 has no room and refuses writes'
              runbook_url: docs/operations/alerts.md#latticediskfull

  # There is free space.
  - interval: 10s
    input_series:
      - series: 'lattice_disk_writes_refused{instance="n1", job="lattice"}'
        values: '0x20'
    alert_rule_test:
      - eval_time: 2m
        alertname: LatticeDiskFull

  # A peer is unreachable.
  - interval: 10s
    input_series:
      - series: 'lattice_network_errors_total{peer="2", instance="n1", job="lattice"}'
        values: '0+30x30'
    alert_rule_test:
      - eval_time: 1m
        alertname: LatticeNetworkErrors
      - eval_time: 3m
        alertname: LatticeNetworkErrors
        exp_alerts:
          - exp_labels: {instance: "n1", severity: "warning"}
            exp_annotations:
              summary: 'n1 cannot deliver 180 messages a minute to its peers'
              runbook_url: docs/operations/alerts.md#latticenetworkerrors

  # Few messages are lost.
  - interval: 10s
    input_series:
      - series: 'lattice_network_errors_total{peer="2", instance="n1", job="lattice"}'
        values: '0+1x30'
    alert_rule_test:
      - eval_time: 4m
        alertname: LatticeNetworkErrors

  # The test starts at time 0, so a backup from eight days ago has a negative timestamp.
  - interval: 10s
    input_series:
      - series: 'lattice_backup_last_success_timestamp_seconds{instance="n1", job="lattice"}'
        values: '-691000x60'
    alert_rule_test:
      - eval_time: 3m
        alertname: LatticeNoBackup
      - eval_time: 9m
        alertname: LatticeNoBackup
        exp_alerts:
          - exp_labels: {severity: "warning"}
            exp_annotations:
              summary: 'The last backup is 8d 0h 5m 40s old'
              runbook_url: docs/operations/alerts.md#latticenobackup

  # One node was backed up yesterday.
  - interval: 10s
    input_series:
      - series: 'lattice_backup_last_success_timestamp_seconds{instance="n1", job="lattice"}'
        values: '-791000x60'
      - series: 'lattice_backup_last_success_timestamp_seconds{instance="n2", job="lattice"}'
        values: '-86400x60'
    alert_rule_test:
      - eval_time: 9m
        alertname: LatticeNoBackup

  # A node rebuilds itself, and an operator acknowledges that ten minutes later.
  - interval: 1m
    input_series:
      - series: 'lattice_rebuild_unacknowledged{instance="n1", job="lattice"}'
        values: '0x4 1x9 0x9'
    alert_rule_test:
      - eval_time: 3m
        alertname: LatticeNodeRebuilt
      - eval_time: 10m
        alertname: LatticeNodeRebuilt
        exp_alerts:
          - exp_labels: {severity: "warning", instance: "n1", job: "lattice"}
            exp_annotations:
              summary: 'n1 diverged and has replaced its data'
              runbook_url: docs/operations/alerts.md#latticenoderebuilt
      - eval_time: 20m
        alertname: LatticeNodeRebuilt

  # Node 1 is cut off. Later, the target of the archive is away too, and the nightly verification fails.
  - interval: 1m
    input_series:
      - series: 'lattice_archive_age_seconds{instance="n1", job="lattice"}'
        values: '0+60x30'
      - series: 'lattice_archive_age_seconds{instance="n2", job="lattice"}'
        values: '5x10 60+60x19'
      - series: 'lattice_archive_verification_age_seconds{instance="n2", job="lattice"}'
        values: '172500+60x30'
      - series: 'lattice_archive_failing{instance="n2", job="lattice"}'
        values: '0x4 1x25'
    alert_rule_test:
      - eval_time: 10m
        alertname: LatticeArchiveFailing
      - eval_time: 25m
        alertname: LatticeArchiveFailing
        exp_alerts:
          - exp_labels: {severity: "warning", instance: "n2", job: "lattice"}
            exp_annotations:
              summary: 'n2 reports a failure of the archive'
              runbook_url: docs/operations/alerts.md#latticearchivefailing
      - eval_time: 10m
        alertname: LatticeArchiveBehind
      - eval_time: 20m
        alertname: LatticeArchiveBehind
        exp_alerts:
          - exp_labels: {severity: "warning"}
            exp_annotations:
              summary: 'The newest moment in the archive is 10m 0s old'
              runbook_url: docs/operations/alerts.md#latticearchivebehind
      - eval_time: 10m
        alertname: LatticeArchiveUnverified
      - eval_time: 20m
        alertname: LatticeArchiveUnverified
        exp_alerts:
          - exp_labels: {severity: "warning"}
            exp_annotations:
              summary: 'The archive was not verified for two days'
              runbook_url: docs/operations/alerts.md#latticearchiveunverified

  # A standby with a delay of an hour, whose source is away after ten minutes. Nobody backs a standby up.
  - interval: 1m
    input_series:
      - series: 'up{job="lattice", instance="s1"}'
        values: '1x150'
      - series: 'lattice_standby_digest_age_seconds{instance="s1", job="lattice"}'
        values: '3600x10 3660+60x140'
      - series: 'lattice_standby_delay_seconds{instance="s1", job="lattice"}'
        values: '3600x150'
      - series: 'lattice_standby_failing{instance="s1", job="lattice"}'
        values: '0x10 1x140'
    alert_rule_test:
      - eval_time: 14m
        alertname: LatticeStandbyBehind
      - eval_time: 20m
        alertname: LatticeStandbyBehind
        exp_alerts:
          - exp_labels: {severity: "warning", instance: "s1", job: "lattice"}
            exp_annotations:
              summary: 'The standby s1 is 10m 0s behind'
              runbook_url: docs/operations/alerts.md#latticestandbybehind
      - eval_time: 14m
        alertname: LatticeStandbyFailing
      - eval_time: 20m
        alertname: LatticeStandbyFailing
        exp_alerts:
          - exp_labels: {severity: "warning", instance: "s1", job: "lattice"}
            exp_annotations:
              summary: 'The standby s1 reports a problem'
              runbook_url: docs/operations/alerts.md#latticestandbyfailing
      - eval_time: 140m
        alertname: LatticeNeverBackedUp

  # There has never been a backup.
  - interval: 1m
    input_series:
      - series: 'up{job="lattice", instance="n1"}'
        values: '1x150'
    alert_rule_test:
      - eval_time: 1h
        alertname: LatticeNeverBackedUp
      - eval_time: 2h10m
        alertname: LatticeNeverBackedUp
        exp_alerts:
          - exp_labels: {severity: "warning"}
            exp_annotations:
              summary: 'No node knows of a backup'
              runbook_url: docs/operations/alerts.md#latticeneverbackedup

  # There is a backup.
  - interval: 1m
    input_series:
      - series: 'up{job="lattice", instance="n1"}'
        values: '1x150'
      - series: 'lattice_backup_last_success_timestamp_seconds{instance="n1", job="lattice"}'
        values: '0x150'
    alert_rule_test:
      - eval_time: 2h10m
        alertname: LatticeNeverBackedUp

  # One of two nodes cannot reach the membership database from the third minute on.
  - interval: 1m
    input_series:
      - series: 'lattice_membership_database_up{instance="n1", job="lattice"}'
        values: '1 1 1 0x10'
      - series: 'lattice_membership_database_up{instance="n2", job="lattice"}'
        values: '1x13'
    alert_rule_test:
      - eval_time: 3m
        alertname: LatticeMembershipDatabaseDown
      - eval_time: 5m
        alertname: LatticeMembershipDatabaseDown
        exp_alerts:
          - exp_labels: {instance: "n1", job: "lattice", severity: "critical"}
            exp_annotations:
              summary: 'n1 does not reach its membership database: a node that stops cannot start again'
              runbook_url: docs/operations/alerts.md#latticemembershipdatabasedown

  # One certificate expires in less than 30 days, another one later.
  - interval: 1m
    input_series:
      - series: 'lattice_credential_expiry_timestamp_seconds{instance="n1", job="lattice", kind="certificate"}'
        values: '864600x20'
      - series: 'lattice_credential_expiry_timestamp_seconds{instance="n2", job="lattice", kind="certificate"}'
        values: '3000000x20'
    alert_rule_test:
      - eval_time: 4m
        alertname: LatticeCredentialExpires
      - eval_time: 10m
        alertname: LatticeCredentialExpires
        exp_alerts:
          - exp_labels: {instance: "n1", job: "lattice", kind: "certificate", severity: "warning"}
            exp_annotations:
              summary: 'A certificate of n1 ends in 10d 0h 0m 0s'
              runbook_url: docs/operations/alerts.md#latticecredentialexpires

  # etcd's key space grows from half to nine tenths of its quota in the sixth minute.
  - interval: 1m
    input_series:
      - series: 'lattice_etcd_size_bytes{instance="n1", job="lattice"}'
        values: '50x5 90x10'
      - series: 'lattice_etcd_quota_bytes{instance="n1", job="lattice"}'
        values: '100x16'
    alert_rule_test:
      - eval_time: 8m
        alertname: LatticeEtcdSpaceLow
      - eval_time: 12m
        alertname: LatticeEtcdSpaceLow
        exp_alerts:
          - exp_labels: {severity: "warning"}
            exp_annotations:
              summary: "etcd's key space is 90% full"
              runbook_url: docs/operations/alerts.md#latticeetcdspacelow

  # One token nears its quota with etcd's keys and has requests rejected. Another one has room.
  - interval: 1m
    input_series:
      - series: 'lattice_application_quota_bytes{instance="n1", job="lattice", token="shop"}'
        values: '100x20'
      - series: 'lattice_application_size_bytes{instance="n1", job="lattice", token="shop"}'
        values: '10x20'
      - series: 'lattice_application_etcd_size_bytes{instance="n1", job="lattice", token="shop"}'
        values: '95x20'
      - series: 'lattice_application_quota_bytes{instance="n1", job="lattice", token="bank"}'
        values: '100x20'
      - series: 'lattice_application_size_bytes{instance="n1", job="lattice", token="bank"}'
        values: '80x20'
      - series: 'lattice_application_rejected_total{instance="n1", job="lattice", token="shop"}'
        values: '0+60x20'
      - series: 'lattice_application_rejected_total{instance="n1", job="lattice", token="bank"}'
        values: '7x20'
    alert_rule_test:
      - eval_time: 4m
        alertname: LatticeQuotaNearlyFull
      - eval_time: 6m
        alertname: LatticeQuotaNearlyFull
        exp_alerts:
          - exp_labels: {token: "shop", severity: "warning"}
            exp_annotations:
              summary: 'The token shop uses 95% of its quota of bytes'
              runbook_url: docs/operations/alerts.md#latticequotanearlyfull
      - eval_time: 9m
        alertname: LatticeQuotaRejects
      - eval_time: 15m
        alertname: LatticeQuotaRejects
        exp_alerts:
          - exp_labels: {token: "shop", severity: "warning"}
            exp_annotations:
              summary: 'A quota rejects requests of the token shop'
              runbook_url: docs/operations/alerts.md#latticequotarejects

  # One mirror has stopped, one had wrong rows, and one is well.
  - interval: 1m
    input_series:
      - series: 'lattice_mirror_lag_seconds{instance="n1", job="lattice", mirror="stopped"}'
        values: '1+60x20'
      - series: 'lattice_mirror_lag_seconds{instance="n1", job="lattice", mirror="well"}'
        values: '3x20'
      - series: 'lattice_mirror_differences{instance="n1", job="lattice", mirror="edited"}'
        values: '2x20'
      - series: 'lattice_mirror_match_age_seconds{instance="n1", job="lattice", mirror="well"}'
        values: '3000+60x20'
    alert_rule_test:
      - eval_time: 9m
        alertname: LatticeMirrorBehind
      - eval_time: 11m
        alertname: LatticeMirrorBehind
        exp_alerts:
          - exp_labels: {mirror: "stopped", severity: "warning"}
            exp_annotations:
              summary: 'The mirror stopped lacks the writes of more than five minutes'
              runbook_url: docs/operations/alerts.md#latticemirrorbehind
      - eval_time: 4m
        alertname: LatticeMirrorDiffers
      - eval_time: 6m
        alertname: LatticeMirrorDiffers
        exp_alerts:
          - exp_labels: {mirror: "edited", severity: "warning"}
            exp_annotations:
              summary: 'The mirror edited had wrong rows, or has not matched the cluster for a day'
              runbook_url: docs/operations/alerts.md#latticemirrordiffers

  # One application has dead letters, an old event and an incomplete index. Another one is well.
  - interval: 1m
    input_series:
      - series: 'lattice_orleans_dead_letters{instance="n1", job="lattice", service_id="shop", provider="events"}'
        values: '3x20'
      - series: 'lattice_orleans_dead_letters{instance="n1", job="lattice", service_id="bank", provider="events"}'
        values: '0x20'
      - series: 'lattice_orleans_oldest_event_age_seconds{instance="n1", job="lattice", service_id="shop", provider="events"}'
        values: '400+60x20'
      - series: 'lattice_orleans_oldest_event_age_seconds{instance="n1", job="lattice", service_id="bank", provider="events"}'
        values: '20x20'
      - series: 'lattice_orleans_index_complete{instance="n1", job="lattice", service_id="shop", index="Default/Order/code"}'
        values: '0x20'
      - series: 'lattice_orleans_index_complete{instance="n1", job="lattice", service_id="bank", index="Default/Account/name"}'
        values: '0x5 1x15'
    alert_rule_test:
      - eval_time: 4m
        alertname: LatticeDeadLetters
      - eval_time: 6m
        alertname: LatticeDeadLetters
        exp_alerts:
          - exp_labels: {service_id: "shop", provider: "events", severity: "warning"}
            exp_annotations:
              summary: 'The stream provider events of shop has 3 dead letters'
              runbook_url: docs/operations/alerts.md#latticedeadletters
      - eval_time: 9m
        alertname: LatticeApplicationStalled
      - eval_time: 11m
        alertname: LatticeApplicationStalled
        exp_alerts:
          - exp_labels: {service_id: "shop", provider: "events", severity: "warning"}
            exp_annotations:
              summary: 'In shop, events of events are not delivered'
              runbook_url: docs/operations/alerts.md#latticeapplicationstalled
          - exp_labels: {service_id: "shop", index: "Default/Order/code", severity: "warning"}
            exp_annotations:
              summary: 'In shop, the index Default/Order/code is incomplete'
              runbook_url: docs/operations/alerts.md#latticeapplicationstalled
