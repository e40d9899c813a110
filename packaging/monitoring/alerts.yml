# Alerts for Prometheus. Its job for a cluster is called drumlin, or begins with that: one job for each cluster.
# What to do is in the section that each names, mostly of docs/TROUBLESHOOTING.md.
groups:
  - name: drumlin
    rules:
      - alert: DrumlinNodeDown
        expr: up{job=~"drumlin.*"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is down"
          description: >-
            Prometheus gets no metrics from this node: it has ended, cannot be reached, or refuses the token. With three
            copies a cluster serves on without one node; without two, some or all shards stop. The end of its log has the
            reason (journalctl -u drumlin). See docs/TROUBLESHOOTING.md#a-node-does-not-start; if its disk is gone,
            docs/TROUBLESHOOTING.md#a-lost-disk. If you have removed the node, take it out of Prometheus's targets.

      # The nodes judge their own health. The other rules are about trends, which only Prometheus sees.
      - alert: DrumlinCritical
        expr: drumlin_condition{severity="critical"} > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} reports {{ $labels.id }}"
          description: >-
            Some requests fail. "drumlin admin doctor" shows the cause, what clients notice, and the next command.
            See docs/HEALTH.md#conditions.

      - alert: DrumlinWarning
        expr: count by (job, id) (drumlin_condition{severity="warning"} > 0)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} nodes of {{ $labels.job }} report {{ $labels.id }}"
          description: >-
            Data lacks redundancy, or requests will fail unless somebody acts. "drumlin admin doctor" shows the cause and
            the next command. See docs/HEALTH.md#conditions.

      - alert: DrumlinMovesStalled
        # The gauges change when a move begins or ends, not during it. A node that is cut off keeps old values, and is
        # not ready.
        expr: >-
          max by (job) (drumlin_moves_left > 0 and changes(drumlin_moves_left[1h]) == 0
          and changes(drumlin_move_bytes_left[1h]) == 0 and drumlin_ready == 1)
        for: 2h
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} shards of {{ $labels.job }} are to move, and no move has ended for hours"
          description: >-
            A node that they need is down or full, or limits.snapshot_bytes_per_s is too low for shards of this size.
            "drumlin admin cluster" shows the nodes and warnings. See docs/SCALING.md#watch-the-moves.

      - alert: DrumlinCodingBlocked
        expr: max by (job) (drumlin_condition{id="coding_blocked"}) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "bodies of {{ $labels.job }} cannot be converted"
          description: >-
            New bodies keep their whole copies, which take more space. "drumlin admin coding" says why.
            See docs/CAPACITY.md#conversion.

      - alert: DrumlinPackingBlocked
        expr: max by (job) (drumlin_condition{id="packing_blocked"}) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "packs of {{ $labels.job }} cannot be written"
          description: >-
            Small objects stay on the system drives, which may fill. "drumlin admin packing" says why.
            See docs/CAPACITY.md#when-objects-are-packed.

      - alert: DrumlinCodingFallsBehind
        # Steady uploads leave a steady backlog, of the bodies that are too young.
        expr: >-
          sum by (job) (drumlin_coding_backlog_bytes) > 1e10
          and sum by (job) (drumlin_coding_backlog_bytes) > 1.02 * sum by (job) (drumlin_coding_backlog_bytes offset 1h)
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanize1024 }}B of {{ $labels.job }} wait for their conversion, and they grow"
          description: >-
            Uploads are faster than the conversion, and are not slowed down. Raise limits.coding_bytes_per_s, or provide
            space for whole copies. See docs/CAPACITY.md#conversion.

      - alert: DrumlinStandbyLags
        # Set this to the time whose writes you can afford to lose.
        expr: max by (job) (drumlin_site_lag_seconds) > 300
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "the standby of {{ $labels.job }} is {{ $value | humanizeDuration }} behind"
          description: >-
            A promotion would lose the writes of this time. "drumlin admin site status" at the standby shows what stops it.
            See docs/SITES.md#watch-it.

      - alert: DrumlinStandbyFallsBehind
        expr: >-
          max by (job) (drumlin_site_waiting_bytes) > 1e9
          and max by (job) (drumlin_site_waiting_bytes) > 1.1 * max by (job) (drumlin_site_waiting_bytes offset 15m)
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanize1024 }}B wait for the standby of {{ $labels.job }}, and they grow"
          description: >-
            Clients write faster than the link, the standby or its --bytes-per-s allow. See docs/SITES.md#watch-it.

      - alert: DrumlinSiteFeedFills
        expr: min by (job) (predict_linear(drumlin_site_feed_room_bytes[30m], 2 * 3600)) < 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "the feed for the standby of {{ $labels.job }} will be full within two hours"
          description: >-
            Then the standby must compare all records before it goes on. Bring it back, or raise site.feed_bytes.
            See docs/SITES.md#when-the-standby-is-away.

      - alert: DrumlinRemoteFails
        # Failed versions and bodies are an error too, but have the next alert.
        expr: max by (job, remote) (drumlin_remote_error) > 0 unless max by (job, remote) (drumlin_remote_failed) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "the remote {{ $labels.remote }} of {{ $labels.job }} fails"
          description: >-
            Its events, copies or bodies wait, and reads from a tier may get 503. "drumlin admin remote list" shows the
            error and its remedy. See docs/REMOTES.md#commands.

      - alert: DrumlinRemoteLacksObjects
        expr: max by (job, remote) (drumlin_remote_failed) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} versions or bodies have failed at the remote {{ $labels.remote }} of {{ $labels.job }}"
          description: >-
            A destination refuses versions, or a tier has lost bodies. "drumlin admin remote list" shows the cause.
            See docs/REPLICATION.md#status and docs/TIERS.md#reading.

      - alert: DrumlinRemoteLags
        # Set this to the delay that you can afford. It also fires for a remote that is paused.
        expr: max by (job, remote) (drumlin_remote_backlog_seconds) > 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "the remote {{ $labels.remote }} of {{ $labels.job }} is {{ $value | humanizeDuration }} behind"
          description: >-
            It is paused, down, or slower than the writes. A broker misses the oldest events once they exceed
            changes.consumer_bytes. See docs/REMOTES.md#commands.

      - alert: DrumlinDiskFills
        # Time until the reserve is reached, at the pace of the last six hours.
        expr: >-
          ((drumlin_disk_free_bytes - drumlin_disk_reserve_bytes) / -deriv(drumlin_disk_free_bytes[6h]) > 0) < 3 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "the disk of {{ $labels.instance }} has space for {{ $value | humanizeDuration }}"
          description: >-
            At the pace of the last six hours the node refuses writes then. Make room before that.
            See docs/TROUBLESHOOTING.md#a-full-disk.

      - alert: DrumlinDiskDamagesBytes
        expr: increase(drumlin_values_damaged_total[1d]) > 0
        labels: {severity: warning}
        annotations:
          summary: "the disk of {{ $labels.instance }} has damaged what it holds"
          description: >-
            Pieces of objects were not as they were written. They are got back from other replicas; a single node cannot.
            Change the disk if it happens again. See docs/TROUBLESHOOTING.md#damaged-data.

      - alert: DrumlinReplicasDiffer
        expr: increase(drumlin_audit_diverged_total[1d]) + increase(drumlin_audit_undecided_total[1d]) > 0
        labels: {severity: critical}
        annotations:
          summary: "replicas of a shard held different things, says {{ $labels.instance }}"
          description: >-
            This should never happen: a bug, or a processor or memory that errs. Keep the logs of all nodes and report it.
            If it is always the same node, test its memory. See docs/TROUBLESHOOTING.md#replicas-that-differ.

      - alert: DrumlinErrors
        expr: >-
          sum by (job, instance) (rate(drumlin_s3_requests_total{class="5xx"}[5m]))
          / sum by (job, instance) (rate(drumlin_s3_requests_total[5m])) > 0.02
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to {{ $labels.instance }} fail"
          description: >-
            Answers with status 5xx. If nothing else is wrong, the node has more to do than it can, and says 503 SlowDown:
            see docs/TROUBLESHOOTING.md#slow-or-refused-requests. The log has a line for each failed request.

      - alert: DrumlinSlowDisk
        expr: histogram_quantile(0.99, rate(drumlin_wal_sync_seconds_bucket[5m])) > 0.1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "one sync of a hundred on {{ $labels.instance }} takes {{ $value | humanizeDuration }} or more"
          description: >-
            Writes wait for syncs of the log, and a node whose disk hangs for 0.2 s gives up its leaderships. Look for
            others who use the disk, and at its health. See docs/TROUBLESHOOTING.md#slow-or-refused-requests.

      - alert: DrumlinRestarts
        expr: changes(drumlin_start_time_seconds[1h]) > 2
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has started {{ $value }} times within an hour"
          description: >-
            It ends by itself and is started again. Its last line before each start has the reason; exit code 70 means that
            it halted to keep its data safe. See docs/TROUBLESHOOTING.md#a-node-does-not-start.
