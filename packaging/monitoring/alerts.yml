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

      - alert: DrumlinShardsLeaderless
        expr: drumlin_shards_leaderless > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} shards have no leader, says {{ $labels.instance }}"
          description: >-
            Their objects can be neither read nor written through this node. Most of their replicas are down or cut off, or
            what they have lost keeps them from electing one. Start or connect the nodes that are missing;
            "drumlin admin status" names the shards. See docs/TROUBLESHOOTING.md#damaged-data.

      - alert: DrumlinNodeNotReady
        expr: drumlin_ready == 0 unless drumlin_shards_leaderless > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is not ready"
          description: >-
            It runs, and serves no clients that come through a proxy. /health/ready says what it waits for: other nodes
            at a first start, or settings that differ from theirs.
            See docs/TROUBLESHOOTING.md#a-node-runs-but-is-not-ready.

      - alert: DrumlinPeerMissing
        # The value for a removed peer is NaN, which is not 0.
        expr: count by (job, peer) (drumlin_peer_connected == 0) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} nodes are not connected to node {{ $labels.peer }}"
          description: >-
            If it runs, its peer port is closed to them, its name does not resolve, or they refuse its disk; their logs say
            which. See docs/CONFIGURING.md#host-names and docs/TROUBLESHOOTING.md#a-node-does-not-start.

      - alert: DrumlinCopiesMissing
        expr: sum by (job) (drumlin_shards_short_of_copies) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} shards have fewer whole copies than they should"
          description: >-
            All is served, but the next failure may cost objects or stop writes. A node is down, is being filled, or cannot
            keep up. If a disk is lost replace it now. See docs/TROUBLESHOOTING.md#a-lost-disk.

      - alert: DrumlinNodesDead
        expr: max by (job) (drumlin_nodes_dead) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} nodes of {{ $labels.job }} are dead"
          description: >-
            They were silent for cluster.dead_after_ms, and their replicas are rebuilt on other nodes. "drumlin admin
            cluster" names them. Start them again, or remove them. See docs/SCALING.md#dead-nodes.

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

      - alert: DrumlinBodiesUnreadable
        expr: sum by (job) (drumlin_coding_unreadable_bodies) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} coded bodies of {{ $labels.job }} have too few fragments"
          description: >-
            Their objects cannot be read. Bring back the nodes and drives that are missing, and wipe none of them.
            See docs/CAPACITY.md#lost-fragments.

      - alert: DrumlinBodiesDegraded
        expr: sum by (job) (drumlin_coding_degraded_bodies) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} coded bodies of {{ $labels.job }} have lost redundancy"
          description: >-
            They are served, but the next failure may cost objects. Lost fragments are being rebuilt. If a node is down,
            start it or drain it. See docs/CAPACITY.md#lost-fragments.

      - alert: DrumlinCodingBlocked
        expr: max by (job) (drumlin_coding_blocked) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "bodies of {{ $labels.job }} cannot be converted"
          description: >-
            New bodies keep their whole copies, which take more space. "drumlin admin coding" says why.
            See docs/CAPACITY.md#conversion.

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

      - alert: DrumlinDriveNotUsed
        expr: drumlin_drives{state!~"active|draining"} > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} drives of {{ $labels.instance }} are {{ $labels.state }}"
          description: >-
            The node goes on with its other drives, and refills them from other nodes; a single node cannot.
            "drumlin admin drive list" names the drives and the remedy. See docs/CAPACITY.md#a-drive-fails.

      - alert: DrumlinDrivesShort
        expr: drumlin_drives_free_bytes / (drumlin_drives_total_bytes > 0) < 0.1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the data drives of {{ $labels.instance }} are free"
          description: >-
            When they are full, the node takes no more large bodies. Add a drive or a node, or delete objects.
            See docs/CAPACITY.md#add-and-remove-drives.

      - alert: DrumlinShardsDamaged
        expr: drumlin_shards_damaged > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} shards on {{ $labels.instance }} lack what they have lost"
          description: >-
            Other replicas give it back by themselves, within minutes, if enough of them run. "drumlin admin status" names
            the shards and what was lost. See docs/TROUBLESHOOTING.md#damaged-data.

      - alert: DrumlinDiskShort
        expr: drumlin_disk_state > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "the disk of {{ $labels.instance }} is short of space or full"
          description: >-
            The node takes no new objects. Others take them while they have space, with fewer copies. Make the file system
            larger, or delete objects; never files of the data directory. See docs/TROUBLESHOOTING.md#a-full-disk.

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

      - alert: DrumlinCertificateExpires
        expr: drumlin_tls_certificate_not_after_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "the certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: >-
            Clients refuse the node then. Replace both files and send SIGHUP; no restart is needed.
            See docs/OPERATING.md#renew-the-tls-certificate.

      - alert: DrumlinKeyServerTokenExpires
        expr: drumlin_transit_token_expiring == 1
        labels: {severity: warning}
        annotations:
          summary: "the token of {{ $labels.instance }} for the key server is about to expire"
          description: >-
            Objects with SSE-KMS can then be neither read nor written. Renew the token, or put a new one into
            encryption.transit_token_file; no restart is needed. See docs/S3.md#key-server.

      - alert: DrumlinClockWrong
        expr: max by (job) (abs(drumlin_clock_peer_offset_seconds)) > 0.5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "a clock of {{ $labels.job }} is {{ $value | humanizeDuration }} off"
          description: >-
            "drumlin admin status" says which node's. Repair NTP there. While most clocks agree clients notice nothing.
            See docs/OPERATING.md#clocks.

      - alert: DrumlinRestarts
        expr: changes(drumlin_start_time_seconds[1h]) > 2
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has started {{ $value }} times within an hour"
          description: >-
            It ends by itself and is started again. Its last line before each start has the reason; exit code 70 means that
            it halted to keep its data safe. See docs/TROUBLESHOOTING.md#a-node-does-not-start.
