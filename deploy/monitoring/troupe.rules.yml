# Alerts for Prometheus. The cluster finds most conditions by itself, and TroupeAlert passes them
# on. The other rules cover what needs a history, or a view from outside.
groups:
  - name: troupe
    rules:
      - alert: TroupeClusterDown
        expr: >-
          max by (job) (up{job=~"troupe.*"}) == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "No node of {{ $labels.job }} answers."
          description: >-
            Start the nodes. If they run, Prometheus shows under Status, Targets why it cannot scrape them.

      - alert: TroupeNodeDown
        expr: >-
          up{job=~"troupe.*"} == 0 and on (job) max by (job) (up) == 1
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} does not answer."
          description: >-
            Start it again. If it has left for good, remove it from the targets.

      - alert: TroupeShardsWithoutMaster
        expr: >-
          max by (job) (troupe_storage_shards_without_master) > 0
        for: 15s
        labels:
          severity: critical
        annotations:
          summary: "Shards of {{ $labels.job }} have no master."
          description: >-
            Their data can neither be read nor changed. 'status' in the shell says what to do.

      - alert: TroupeReplicasMissing
        expr: >-
          max by (job) (troupe_storage_replicas - troupe_storage_replicas_alive) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Replicas of {{ $labels.job }} were not replaced."
          description: >-
            The cluster survives fewer failures. 'status' in the shell says what it waits for.

      - alert: TroupeAlert
        expr: >-
          max by (job, condition, severity) (troupe_alerts{condition!="shard_without_master"}) > 0
        annotations:
          summary: "{{ $labels.job }} has the alert {{ $labels.condition }}."
          description: >-
            'alerts' in the shell says what is wrong, and what to do.

      - alert: TroupeDiskFillsUp
        expr: >-
          predict_linear(troupe_limits_disk_free_bytes[1h], 6 * 3600) < troupe_limits_disk_reserve_bytes
          and troupe_limits_disk_free_bytes < 0.4 * troupe_limits_disk_bytes
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "The disk of {{ $labels.instance }} will reach its reserve within 6 hours."
          description: >-
            Writes that add data are refused then. Delete something, or enlarge the disk.

      - alert: TroupeNodeRestarts
        expr: >-
          changes(process_start_time_seconds{job=~"troupe.*"}[30m]) >= 3
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has started three times within 30 minutes."
          description: >-
            Its log says why it ends. 'troupe report' packs what a bug report needs.

      - alert: TroupeVersionsDiffer
        expr: >-
          count by (job) (count by (job, version) (troupe_build_info)) > 1
        for: 4h
        labels:
          severity: warning
        annotations:
          summary: "The nodes of {{ $labels.job }} run different versions."
          description: >-
            Finish the update. 'members' in the shell shows the version of each node.

      - alert: TroupeLimitForgetsKeys
        expr: >-
          sum by (job, limit) (increase(troupe_router_front_limit_forgotten_total[5m])) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The limit {{ $labels.limit }} of {{ $labels.job }} forgets keys too early."
          description: >-
            Their clients get more than the rate. Raise keys_max, or put a limit by address before it.
