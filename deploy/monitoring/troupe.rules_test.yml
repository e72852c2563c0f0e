# promtool test rules troupe.rules_test.yml
rule_files:
  - troupe.rules.yml
evaluation_interval: 10s

tests:
  - name: one node fails, then all
    interval: 10s
    input_series:
      - series: 'up{job="troupe", instance="a"}'
        values: 1x5 0x30
      - series: 'up{job="troupe", instance="b"}'
        values: 1x17 0x18
      - series: 'up{job="other", instance="c"}'
        values: 0x36
    alert_rule_test:
      - eval_time: 80s
        alertname: TroupeNodeDown
        exp_alerts: []
      - eval_time: 90s
        alertname: TroupeNodeDown
        exp_alerts:
          - exp_labels: {job: troupe, instance: a, severity: critical}
            exp_annotations:
              summary: a of troupe does not answer.
              description: >-
                Start it again. If it has left for good, remove it from the targets.
      - eval_time: 200s
        alertname: TroupeClusterDown
        exp_alerts: []
      - eval_time: 210s
        alertname: TroupeClusterDown
        exp_alerts:
          - exp_labels: {job: troupe, severity: critical}
            exp_annotations:
              summary: No node of troupe answers.
              description: >-
                Start the nodes. If they run, Prometheus shows under Status, Targets why it cannot scrape them.
      - eval_time: 210s
        alertname: TroupeNodeDown
        exp_alerts: []

  - name: a failover is no outage
    interval: 10s
    input_series:
      - series: 'troupe_storage_shards_without_master{job="troupe", instance="a"}'
        values: 0 2 0 0 5x6
    alert_rule_test:
      - eval_time: 20s
        alertname: TroupeShardsWithoutMaster
        exp_alerts: []
      - eval_time: 60s
        alertname: TroupeShardsWithoutMaster
        exp_alerts:
          - exp_labels: {job: troupe, severity: critical}
            exp_annotations:
              summary: Shards of troupe have no master.
              description: >-
                Their data can neither be read nor changed. 'status' in the shell says what to do.

  - name: a replica stays away
    interval: 1m
    input_series:
      - series: 'troupe_storage_replicas{job="troupe", instance="a", shard="1"}'
        values: 3x20
      - series: 'troupe_storage_replicas_alive{job="troupe", instance="a", shard="1"}'
        values: 3 2x19
    alert_rule_test:
      - eval_time: 15m
        alertname: TroupeReplicasMissing
        exp_alerts: []
      - eval_time: 16m
        alertname: TroupeReplicasMissing
        exp_alerts:
          - exp_labels: {job: troupe, severity: warning}
            exp_annotations:
              summary: Replicas of troupe were not replaced.
              description: >-
                The cluster survives fewer failures. 'status' in the shell says what it waits for.

  - name: an alert that all nodes know is one
    interval: 10s
    input_series:
      - series: 'troupe_alerts{job="troupe", instance="a", condition="backup_old", severity="warning"}'
        values: 0 1 0
      - series: 'troupe_alerts{job="troupe", instance="b", condition="backup_old", severity="warning"}'
        values: 0 1 0
    alert_rule_test:
      - eval_time: 10s
        alertname: TroupeAlert
        exp_alerts:
          - exp_labels: {job: troupe, condition: backup_old, severity: warning}
            exp_annotations:
              summary: troupe has the alert backup_old.
              description: >-
                'alerts' in the shell says what is wrong, and what to do.
      - eval_time: 20s
        alertname: TroupeAlert
        exp_alerts: []

  - name: one disk fills up, and another is just as full
    interval: 1m
    input_series:
      - series: 'troupe_limits_disk_free_bytes{job="troupe", instance="a"}'
        values: 300-1x60
      - series: 'troupe_limits_disk_free_bytes{job="troupe", instance="b"}'
        values: 240x60
      - series: 'troupe_limits_disk_bytes{job="troupe", instance="a"}'
        values: 1000x60
      - series: 'troupe_limits_disk_bytes{job="troupe", instance="b"}'
        values: 1000x60
      - series: 'troupe_limits_disk_reserve_bytes{job="troupe", instance="a"}'
        values: 50x60
      - series: 'troupe_limits_disk_reserve_bytes{job="troupe", instance="b"}'
        values: 50x60
    alert_rule_test:
      - eval_time: 20m
        alertname: TroupeDiskFillsUp
        exp_alerts: []
      - eval_time: 40m
        alertname: TroupeDiskFillsUp
        exp_alerts:
          - exp_labels: {job: troupe, instance: a, severity: warning}
            exp_annotations:
              summary: The disk of a will reach its reserve within 6 hours.
              description: >-
                Writes that add data are refused then. Delete something, or enlarge the disk.

  - name: a node ends again and again
    interval: 1m
    input_series:
      - series: 'process_start_time_seconds{job="troupe", instance="a"}'
        values: 1 2 3 4
      - series: 'process_start_time_seconds{job="troupe", instance="b"}'
        values: 1 2 2 2
    alert_rule_test:
      - eval_time: 2m
        alertname: TroupeNodeRestarts
        exp_alerts: []
      - eval_time: 3m
        alertname: TroupeNodeRestarts
        exp_alerts:
          - exp_labels: {job: troupe, instance: a, severity: warning}
            exp_annotations:
              summary: a has started three times within 30 minutes.
              description: >-
                Its log says why it ends. 'troupe report' packs what a bug report needs.

  - name: an update is not finished
    interval: 1m
    input_series:
      - series: 'troupe_build_info{job="troupe", instance="a", version="1"}'
        values: 1x250
      - series: 'troupe_build_info{job="troupe", instance="b", version="2"}'
        values: 1x250
    alert_rule_test:
      - eval_time: 3h
        alertname: TroupeVersionsDiffer
        exp_alerts: []
      - eval_time: 4h
        alertname: TroupeVersionsDiffer
        exp_alerts:
          - exp_labels: {job: troupe, severity: warning}
            exp_annotations:
              summary: The nodes of troupe run different versions.
              description: >-
                Finish the update. 'members' in the shell shows the version of each node.

  - name: one limit keeps forgetting keys, and another does so once
    interval: 1m
    input_series:
      - series: 'troupe_router_front_limit_forgotten_total{job="troupe", instance="a", limit="buy"}'
        values: 0+50x20
      - series: 'troupe_router_front_limit_forgotten_total{job="troupe", instance="a", limit="login"}'
        values: 0 900x19
    alert_rule_test:
      - eval_time: 8m
        alertname: TroupeLimitForgetsKeys
        exp_alerts: []
      - eval_time: 12m
        alertname: TroupeLimitForgetsKeys
        exp_alerts:
          - exp_labels: {job: troupe, limit: buy, severity: warning}
            exp_annotations:
              summary: The limit buy of troupe forgets keys too early.
              description: >-
                Their clients get more than the rate. Raise keys_max, or put a limit by address before it.
