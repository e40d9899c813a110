// Every setting of a node, in the order of docs/SETTINGS.md. A row is all that a setting needs: the
// field, its default, parsing, the range check and the manual follow from it.
//
//   SETTING(name, type, field, default, help [, range [, kSecret]])   a field of Config
//   LIMIT(...), TIMER(...)                                            of Config::limits, ::timers
//
// `help` and `range` are those of node::Setting. A default that the using room also has is taken
// from that room. The including file defines the macros that it needs.
#ifndef SETTING
#define SETTING(...)
#endif
#ifndef LIMIT
#define LIMIT(...)
#endif
#ifndef TIMER
#define TIMER(...)
#endif

SETTING("node.id", NodeId, id, NodeId(1),
    "This node's number, 1 or more. Fixed at the first start. `\"hostname\"`, or no value in a "
    "cluster whose peers have names: the node [finds its number by its host "
    "name](CONFIGURING.md#one-file-for-all-nodes).")
SETTING("node.listen", std::string, listen, "127.0.0.1",
    "IP address or host name for all three ports. A [name](CONFIGURING.md#host-names) is "
    "resolved once, at startup. `0.0.0.0`: all IPv4 addresses; `::`: those of IPv6 too.")
SETTING("node.advertise", std::string, advertise, {},
    "Address or host name under which other nodes reach a node that "
    "[joins](SCALING.md#add-a-node). Empty: `node.listen`, or for `0.0.0.0` the address from which "
    "it joined.")
SETTING("node.zone", std::string, zone, {},
    "The node's [zone](SCALING.md#zones), such as a rack; at most 63 bytes. The replicas of a shard "
    "are spread over the zones.")
SETTING("node.host", std::string, host, {},
    "A name for the machine, if it runs [several nodes](SCALING.md#several-nodes-on-a-machine); at "
    "most 63 bytes. No host gets two replicas of a shard.")
SETTING("node.host_nodes", uint32_t, host_nodes, 1,
    "How many nodes run on `node.host`. The default reactors and cache are divided by it.",
    {1, 128})
SETTING("node.busy_reactor_percent", uint32_t, busy_reactor_percent, 40,
    "While the first of three or more [reactors](CONFIGURING.md#several-cores) uses this share of a "
    "core, the others carry the traffic between nodes. 0: they always do.",
    {0, 100})
SETTING("node.region", std::string, region, s3::Settings().region,
    "Region that S3 signatures must name. The same on all nodes.")

SETTING("ports.s3", uint16_t, s3_port, 9000,
    "Port for S3.")
SETTING("ports.api", uint16_t, api_port, 9001,
    "Port for health checks, metrics and the [admin API](API.md).")
SETTING("ports.peer", uint16_t, peer_port, 9002,
    "Port for the other nodes.")
SETTING("ports.shared", bool, shares_s3_port, false,
    "Whether the nodes of `node.host` listen on the same `ports.s3`, each only while it is ready.")

SETTING("server.domains", std::vector<std::string>, domains, {},
    "Domains for [virtual-hosted requests](S3.md#host-names): with `[\"s3.example.com\"]`, the "
    "host `photos.s3.example.com` is the bucket `photos`. The same on all nodes.")
SETTING("server.website_domains", std::vector<std::string>, website_domains, {},
    "Domains for [websites](S3.md#websites): with `[\"web.example.com\"]`, the bucket `photos` "
    "is served at `photos.web.example.com`.")

SETTING("server.api_url", std::string, api_url, {},
    "URL under which browsers reach the API port through a proxy, such as "
    "`https://drumlin.example.com`. Single sign-on returns there. Empty: the request's host.")
SETTING("server.s3_url", std::string, s3_url, {},
    "The same for the S3 port, for the [console's](CONSOLE.md) links. Empty: the request's host "
    "and `ports.s3`.")
SETTING("server.cors_origins", std::vector<std::string>, cors_origins, {},
    "Origins whose pages may [call the API port](API.md#browsers), such as "
    "`[\"https://app.example.com\"]`, or `[\"*\"]`.")
SETTING("server.bucket_cors_origins", std::vector<std::string>, bucket_cors_origins, {},
    "Origins whose pages may call S3 for [buckets without CORS rules](S3.md#cors), such as "
    "`[\"https://*.example.com\"]`, or `[\"*\"]`.")
SETTING("server.listed_milliseconds", bool, listed_milliseconds, false,
    "Whether the times in S3's listings have milliseconds, as MinIO's do, or whole seconds, as "
    "Amazon's do. `mc --rewind` and `mc diff` compare them.")
SETTING("server.veeam_sosapi", bool, veeam_sosapi, false,
    "Whether each bucket has the two documents of [Veeam's SOSAPI](CLIENTS.md#veeam), which tell its "
    "readers how much space is free.")
SETTING("server.trusted_proxies", std::vector<std::string>, trusted_proxies, {},
    "Addresses and ranges of [proxies](CONFIGURING.md#behind-a-proxy) whose `X-Forwarded-For` and "
    "`X-Forwarded-Proto` count for policies and logs, such as `[\"10.0.0.0/8\"]`.")

SETTING("cluster.name", std::string, cluster_name, "drumlin",
    "Name of the cluster, the same on all nodes. Fixed at the first start.")
SETTING("cluster.secret", std::string, cluster_secret, {},
    "[Secret](CONFIGURING.md#ports-and-secrets) with which the nodes authenticate each other, "
    "the same on all nodes. Required in a cluster unless `node.listen` is a loopback address.",
    {}, kSecret)
SETTING("cluster.new_secret", std::string, new_cluster_secret, {},
    "The next `cluster.secret`, while that is being [changed](SECRETS.md#the-clusters-secret). "
    "At least 16 characters. Empty: none.",
    {}, kSecret)
SETTING("cluster.shards", uint32_t, shards, 256,
    "Number of shards, 1 to 512. Fixed at the first start.")
SETTING("cluster.features", uint32_t, feature_level, shard::kNewestLevel,
    "Highest [feature level](COMPATIBILITY.md) that the node accepts. To allow a rollback during "
    "an upgrade, set the level of the earlier release; remove the setting afterwards.")
SETTING("cluster.nodes", std::vector<Member>, members, {},
    "The [founders](CONFIGURING.md#a-cluster-of-three-nodes) of the cluster, at most 64. Only a "
    "file can set it. Without it the node starts alone. The ids are fixed at the first start.")
SETTING("cluster.join", std::string, join, {},
    "`HOST:PEER_PORT` of a node whose cluster this one [joins](SCALING.md#add-a-node) at its first "
    "start, unless `cluster.nodes` lists it. Later it serves to find nodes with [new "
    "addresses](SCALING.md#change-addresses). The flag is `--join`.")
SETTING("cluster.token", std::string, join_token, {},
    "Token for `cluster.join`, from `drumlin admin token`. Not needed with `cluster.secret`. The "
    "flag is `--token`.",
    {}, kSecret)
SETTING("cluster.may_found", bool, may_found, true,
    "Whether an empty data directory may start a new cluster. Set it to `false` after the first "
    "start, so that a [lost disk](TROUBLESHOOTING.md#a-lost-disk) is never taken for one.")
SETTING("cluster.tls", bool, peer_tls, true,
    "Whether to [encrypt](CONFIGURING.md#ports-and-secrets) the connections to other nodes that "
    "can. Needs the cluster's secret, and no certificate.")
SETTING("cluster.dead_after_ms", Duration, dead_after, 30min,
    "How long a node may be silent before its replicas are [rebuilt "
    "elsewhere](SCALING.md#dead-nodes). 0: never.")
SETTING("cluster.bucket_partitions", uint32_t, bucket_partitions, 0,
    "Number of shards over which a new bucket is spread: 16, 64 or 256. 0: 16 for up to 8 nodes, 64 "
    "for up to 32, else 256.")

SETTING("tls.certificate", std::string, tls_certificate, {},
    "PEM file with the node's certificate, followed by its chain. Enables "
    "[TLS](CONFIGURING.md#tls) for S3 and the API. Requires `tls.key`.")
SETTING("tls.key", std::string, tls_key, {},
    "PEM file with the certificate's private key, without a passphrase. Requires "
    "`tls.certificate`.")

SETTING("auth.access_key", std::string, access_key, {},
    "Access key of the root user, without a colon. Required. The same on all nodes.")
SETTING("auth.secret_key", std::string, secret_key, {},
    "Secret key of the root user, at least 8 characters. Required. The same on all nodes.",
    {}, kSecret)
SETTING("auth.new_access_key", std::string, new_access_key, {},
    "Root's next access key, while its key is being [changed](SECRETS.md#roots-key). Needs "
    "`auth.first_access_key`. Empty: it stays.",
    {}, kSecret)
SETTING("auth.new_secret_key", std::string, new_secret_key, {},
    "Root's next secret key, likewise. Empty: it stays.", {}, kSecret)
SETTING("auth.first_access_key", std::string, first_access_key, {},
    "The access key from which root's [owner ID](SECRETS.md#roots-owner-id) derives. It grants "
    "nothing. The same on all nodes. Empty: its last value here, or else `auth.access_key`.",
    {}, kSecret)
SETTING("auth.metrics_token", std::string, metrics_token, {},
    "Token that grants access only to `/metrics`, for [monitoring](OPERATING.md#monitoring). At "
    "least 16 letters, digits or `-._~+/=`; must differ from `auth.secret_key`. Empty: none.",
    {}, kSecret)
SETTING("auth.admin_on_s3_port", bool, admin_on_s3_port, true,
    "Whether the S3 port serves the [IAM API](IAM.md) and [`mc admin`](MOVING.md#mc-admin) to "
    "administrators. Turn it off if only the API port's network may change users.")
SETTING("auth.strict", bool, strict, false,
    "Use [Amazon's defaults](IAM.md#amazons-defaults): a user without a policy may do nothing, an "
    "unknown role is an error, and new names must differ in more than letter case. The same on all "
    "nodes.")
SETTING("auth.account_id", std::string, account_id, {},
        "The [account](IAM.md#amazons-defaults) in ARNs and GetCallerIdentity: 12 digits. Empty: "
        "ARNs have neither an account nor a path. The same on all nodes.")
SETTING("auth.own_keys", bool, own_keys, false,
    "Let all users [manage their own keys](KEYS.md#keys-of-your-own), unless a policy denies "
    "`admin:ManageOwnKeys`. The same on all nodes.")
SETTING("auth.any_region", bool, any_region, false,
    "Accept signatures and new buckets that name another region than `node.region`.")
SETTING("auth.presigned_v2", bool, presigned_v2, s3::Settings().presigned_v2,
    "Accept URLs and forms that are signed with [Signature Version 2](S3.md#version-2).")
SETTING("auth.header_v2", bool, header_v2, s3::Settings().header_v2,
    "Accept [Signature Version 2](S3.md#version-2) in the `Authorization` header of S3 requests, "
    "for old clients. It signs neither the body nor the host.")

SETTING("oidc.providers", std::vector<std::string>, oidc_providers, {},
    "[Identity providers](SSO.md), each as `\"NAME ISSUER OPTION=VALUE ...\"`. The same on all "
    "nodes.",
    {}, kSecret)
SETTING("oidc.rules", std::vector<std::string>, oidc_rules, {},
    "[Rules](SSO.md#claims) that give groups and policies to tokens, each as `\"PROVIDER "
    "CLAIM=PATTERN ... -> group=NAME policy=NAME ...\"`. The same on all nodes.")
SETTING("oidc.ca_file", std::string, oidc_ca_file, "/etc/ssl/certs/ca-certificates.crt",
    "PEM file with the certificate issuers for `https` providers.")
SETTING("oidc.proxy", std::string, oidc_proxy, {},
  "[Proxy](SSO.md#reaching-the-provider) for `https` providers, as `http://[USER:PASSWORD@]HOST:PORT`, or `\"none\"`. "
  "Empty: that of `HTTPS_PROXY`.",
  {}, kSecret)
SETTING("oidc.no_proxy", std::vector<std::string>, oidc_no_proxy, {},
  "Domains, addresses and CIDR ranges of providers that nodes reach without the proxy.")
SETTING("audit.file", std::string, audit_file, {},
    "File of this node's [audit log](AUDIT.md): an absolute path, or a name in the data directory "
    "that ends in `.log` or `.jsonl`. Empty: none.")
SETTING("audit.webhook", std::string, audit_webhook, {},
    "Where the audit log is [posted](AUDIT.md#webhook), as `\"URL [secret=SECRET] [token=TOKEN]\"`. "
    "Empty: nowhere.",
    {}, kSecret)
SETTING("audit.reads", bool, audit_reads, false,
    "Whether the audit log also has the reads that were allowed.")
SETTING("audit.required", bool, audit_required, true,
    "Whether the node refuses changes while it [cannot write](AUDIT.md#failures) `audit.file`.")
SETTING("storage.kv", std::string, kv_engine, "segment",
    "Storage engine. `\"segment\"`: metadata and bodies below 512 bytes in RocksDB, larger "
    "bodies in append-only files, and the largest in files of their own. "
    "`\"file\"`: [one file per body](DATA.md#a-file-for-each-object). "
    "`\"rocksdb\"`: everything in RocksDB. `\"memory\"`: "
    "everything in memory, rebuilt from the log at each start; the log is never truncated, and "
    "objects must be below 8 MiB. Fixed at the first start.")
SETTING("storage.drives", std::vector<std::string>, drives, {},
    "Absolute paths of the [data drives](CAPACITY.md#several-drives), which hold the large bodies. "
    "Empty: the data directory holds them.")
SETTING("storage.direct_io", bool, direct_io, true,
    "Write large bodies [without the page cache](CAPACITY.md#direct-io). Turn it off if new objects "
    "are read at once, and the drives are slow.")
SETTING("storage.segment_bytes", uint64_t, segment_bytes, 128u << 20,
    "Size at which a segment file is full.",
    {1, kMaxLogFileBytes, "2 GiB"})
SETTING("storage.compression", std::string, compression, "none",
    "Compression of bodies in segments: `\"none\"`, `\"lz4\"` or `\"zstd\"`. Applies to new "
    "bodies. A body that would shrink by less than a sixteenth is stored uncompressed. Requires "
    "`storage.kv = \"segment\"`.")
SETTING("storage.kv_cache_bytes", uint64_t, kv_cache_bytes, 12u << 20,
    "RocksDB's block cache, for metadata and body locations; with `storage.kv = \"rocksdb\"` also "
    "for bodies. Unless it is set, it is raised to a sixteenth of the memory of the machine or "
    "container, as far as the other limits leave room.")
SETTING("storage.kv_row_cache_bytes", uint64_t, kv_row_cache_bytes, kv::RocksOptions().row_cache_bytes,
    "Cache of the metadata and small values of recently used objects and keys. 0: none.")
SETTING("storage.kv_write_buffer_bytes", uint64_t, kv_write_buffer_bytes,
    kv::RocksOptions().write_buffer_bytes,
    "Size of each of RocksDB's four write buffers. A full buffer is flushed to disk.")
SETTING("storage.kv_max_open_files", uint32_t, kv_max_open_files, kv::RocksOptions().max_open_files,
    "Files that RocksDB keeps open.",
    {64, 1'000'000})
SETTING("storage.kv_flush_wal_bytes", uint64_t, kv_flush_wal_bytes,
    replica::Options().kv_flush_wal_bytes,
    "RocksDB is flushed after this much log. Startup replays the log since the last flush, so a "
    "larger value slows it.")
SETTING("storage.wal_retain_bytes", uint64_t, wal_retain_bytes, replica::Options().wal_retain_bytes,
    "Log that is kept even after RocksDB has flushed its content.")
SETTING("storage.wal_max_bytes", uint64_t, wal_max_bytes, replica::Options().wal_max_bytes,
    "Maximum log kept for lagging followers. Followers that need older entries get a snapshot. "
    "At least `storage.wal_retain_bytes`.")
SETTING("storage.wal_segment_bytes", uint64_t, wal_segment_bytes, wal::Wal::Options().segment_bytes,
    "Size of a log file.",
    {1, kMaxLogFileBytes, "2 GiB"})
SETTING("storage.wal_grow_bytes", uint64_t, wal_grow_bytes, 4u << 20,
    "Maximum of zeros preallocated in the log file, unless disk space is low. 0: none.")
SETTING("storage.sync", std::string, wal_sync, "always",
    "[When a write counts as stored](DATA.md#sync-policies): with `\"always\"`, once it is "
    "synced to disk; with `\"interval\"` and `\"never\"`, once the operating system has it.")
SETTING("storage.sync_interval_ms", Duration, wal_sync_interval, wal::Wal::Options().sync_interval,
    "With `storage.sync = \"interval\"`: how long the log may stay unsynced.")
SETTING("storage.group_commit_wait_us", uint32_t, wal_gather_us, 400,
    "Microseconds that a log sync waits for the writers that shared the previous sync, but no "
    "longer than that sync took. A single writer never waits.")
SETTING("storage.wal_spare_files", uint32_t, wal_spare_files, 2,
    "Old log files kept as `wal/free-*.log` for reuse, which is cheaper than creating files. "
    "Files that are also segments, or predate the start, are not reused.")
SETTING("storage.reserve_bytes", uint64_t, reserve_bytes, 0,
    "With less free disk space the node [refuses writes](TROUBLESHOOTING.md#a-full-disk). 0: a "
    "tenth of the file system, at most 1 GiB. Otherwise at least twice "
    "`storage.kv_write_buffer_bytes`.")
SETTING("storage.write_once_bytes", uint64_t, write_once_bytes, 64u << 10,
    "Bodies in log entries of at least this size [stay in the log "
    "file](DATA.md#bodies-that-are-written-once) instead of being copied to a segment. Under "
    "load, so do those of a sixteenth of this size. 0: all are copied, as with compression or "
    "another `storage.sync` than `\"always\"`.")
SETTING("storage.inline_bytes", uint64_t, inline_bytes, s3::Settings().inline_bytes,
    "Bodies up to this size are written to the log; larger ones are written once, as chunks. "
    "Below 8 MiB. Ignored if `storage.kv = \"memory\"`.")
SETTING("storage.chunk_bytes", uint32_t, chunk_bytes, router::Settings().chunk_bytes,
    "Size of a chunk. Each request holds several in memory.",
    {1u << 10, 2u << 20, "1 KiB to 2 MiB"})

LIMIT("limits.body_bytes_in_flight", size_t, body_bytes_in_flight, 384u << 20,
    "Memory for the bodies of all S3 requests and responses.",
    {.min = kObjectBytes, .note = "8 MiB, one object"})
LIMIT("limits.body_bytes_per_user", size_t, body_bytes_per_user, 0,
    "Share of `limits.body_bytes_in_flight` for one user, root included. Further requests wait, "
    "then get 503 SlowDown. 0: half. Always at least 8 MiB.")
LIMIT("limits.max_connections", size_t, max_connections, http::Limits().max_connections,
    "Connections to the S3 port. Further ones get 503 with `Retry-After`. [Memory per "
    "connection](PERFORMANCE.md#large-bodies-many-objects).",
    {.min = 1})
LIMIT("limits.max_api_connections", size_t, max_api_connections, 256,
    "Connections to the API port, not counting watchers. Requests on further ones get 503 with "
    "`Retry-After`, except for [health, metrics and status](API.md#connections).",
    {.min = 1})
LIMIT("limits.max_watchers", size_t, max_watchers, 10000,
    "Requests to the API port that [wait for changes](CHANGES.md#many-watchers). Further ones "
    "get 503 with `Retry-After`.",
    {.min = 1})
LIMIT("limits.max_requests", size_t, max_requests, s3::Settings().max_requests,
    "Concurrent S3 requests. Further ones wait for 1 s, then get 503 SlowDown.",
    {.min = 1})
LIMIT("limits.refused_connections", size_t, refused_connections, 64,
    "Connections over a port's limit that are answered with 503 concurrently. Further ones are "
    "closed without a response. At most 65536.")
LIMIT("limits.buckets_per_user", uint64_t, buckets_per_user, router::Settings().buckets_per_user,
    "Buckets that one user, or root, can own. Beyond it CreateBucket gets 400 TooManyBuckets. "
    "The same on all nodes.")
LIMIT("limits.remembered_buckets", size_t, remembered_buckets,
    router::Settings().remembered_buckets,
    "Bucket records that the node caches. Others are read from shard 0.",
    {.min = 1})
LIMIT("limits.wal_queue_bytes", size_t, wal_queue_bytes, wal::Wal::Options().queue_bytes,
    "Data queued for the log. Beyond it writes get 503. Entries from other leaders have a second "
    "queue of this size, whose overflow is dropped and resent.",
    {.min = 16u << 10, .note = "16 KiB"})
LIMIT("limits.log_cache_bytes", size_t, log_cache_bytes, 1u << 20,
    "Recent entries of each shard cached for followers that lag slightly. A single node caches "
    "none.")
LIMIT("limits.uncommitted_bytes", size_t, uncommitted_bytes, replica::Options().uncommitted_bytes,
    "Writes of one shard that a majority has not stored yet. Beyond it writes get 503.",
    {1, kMaxUncommittedBytes, "256 MiB"})
LIMIT("limits.uncommitted_bytes_total", size_t, uncommitted_bytes_total,
    replica::Options().uncommitted_bytes_total,
    "The same, for all shards that the node leads. At least `limits.uncommitted_bytes`.")
LIMIT("limits.append_bytes", size_t, append_bytes, replica::Options().append_bytes,
    "Size of a message with log entries. A larger entry is sent alone.",
    {1, kMaxAppendBytes, "32 MiB, half of what a frame between nodes carries"})
LIMIT("limits.append_inflight_bytes", size_t, append_inflight_bytes,
    replica::Options().append_inflight_bytes,
    "Unacknowledged entries sent to one follower of a shard.",
    {.min = 1})
LIMIT("limits.append_inflight_messages", size_t, append_inflight_messages,
    replica::Options().append_inflight_messages,
    "The same, in messages.",
    {.min = 1})
LIMIT("limits.peer_queue_bytes", size_t, peer_queue_bytes, rpc::PeerOptions().queue_bytes,
    "Data queued for another node, in each of two queues. Beyond it messages are dropped and "
    "requests refused.",
    {.min = kMaxAppendBytes, .note = "32 MiB, the largest message"})
LIMIT("limits.snapshot_bytes_per_s", uint64_t, snapshot_bytes_per_s,
    replica::Options().snapshot_bytes_per_s,
    "Total rate of the snapshots that a node sends, and the missing chunks that it fetches: the "
    "budget for [moves](SCALING.md#watch-the-moves). 0: no limit.")
LIMIT("limits.scrub_bytes_per_s", uint64_t, scrub_bytes_per_s, replica::Options().scrub_bytes_per_s,
    "Rate at which the node reads each drive to [find damage](DATA.md#damaged-data). 0: no limit.")
LIMIT("limits.coding_bytes_per_s", uint64_t, coding_bytes_per_s, replica::Options().coding_bytes_per_s,
    "Total rate at which a node [codes](CAPACITY.md#erasure-coding) bodies, rebuilds and moves "
    "fragments, and moves files between its drives. 0: no limit.")
LIMIT("limits.catch_up_bytes_per_s", uint64_t, catch_up_bytes_per_s,
    replica::Options().catch_up_bytes_per_s,
    "Rate at which old log entries are read for lagging followers, in addition to new writes. A "
    "larger value speeds up followers and slows clients. 0: no limit.")
LIMIT("limits.peer_requests", size_t, peer_requests, rpc::ServerOptions().peer_requests,
    "Concurrent requests from each other node, and to it. Further outgoing requests wait; "
    "incoming ones are refused and retried.",
    {1, 65536})
LIMIT("limits.peer_request_bytes", size_t, peer_request_bytes,
    rpc::ServerOptions().peer_request_bytes,
    "The same, in bytes.",
    {.min = rpc::kMaxFramePayloadBytes, .note = "64 MiB, the largest frame"})
LIMIT("limits.peer_reply_bytes", size_t, peer_reply_bytes,
    rpc::ServerOptions().max_reply_bytes_per_connection,
    "Unsent replies on one connection from another node. Beyond it that node's requests wait.",
    {.min = 1})
LIMIT("limits.peer_small_replies", size_t, peer_small_replies,
    rpc::ServerOptions().max_small_replies_per_connection,
    "Unsent ping replies and refusals on such a connection. Beyond it the node stops reading it.",
    {.min = 1})
LIMIT("limits.peer_handshakes", size_t, peer_handshakes, rpc::ServerOptions().max_handshakes,
    "Unauthenticated connections to the peer port, at most 65536. Beyond it the oldest is "
    "closed, silent ones first.",
    {.min = 1})
LIMIT("limits.peer_hello_timeout_ms", Duration, peer_hello_timeout,
    rpc::ServerOptions().hello_timeout,
    "Timeout for the first message of such a connection.",
    {.min = 100})
LIMIT("limits.peer_handshake_timeout_ms", Duration, peer_handshake_timeout,
    rpc::ServerOptions().handshake_timeout,
    "Timeout for the whole handshake. At least `limits.peer_hello_timeout_ms`.")
LIMIT("limits.request_timeout_ms", Duration, request_timeout, replica::Options().request_timeout,
    "Timeout for a request inside the cluster, retries included.")
LIMIT("limits.head_bytes", size_t, head_bytes, http::Limits().head_bytes,
    "Size of request line and headers, for S3 and the API. Larger requests get 431.",
    {kMinHeadBytes, 1u << 20, "4 KiB to 1 MiB"})
LIMIT("limits.max_headers", size_t, max_headers, http::Limits().max_headers,
    "Headers per request. Requests with more get 431.",
    {.min = 16})
LIMIT("limits.head_timeout_ms", Duration, head_timeout, http::Limits().head_timeout,
    "Time from the first to the last byte of the headers. Slower requests get 408.",
    {.min = 100})
LIMIT("limits.idle_timeout_ms", Duration, idle_timeout, http::Limits().idle_timeout,
    "Time after which an idle connection is closed.",
    {.min = 100})
LIMIT("limits.stall_timeout_ms", Duration, stall_timeout, http::Limits().stall_timeout,
    "Time after which a stalled body is aborted.",
    {.min = 100})
LIMIT("limits.min_bytes_per_s", uint64_t, min_bytes_per_s, http::Limits().min_bytes_per_s,
    "Minimum rate of a body, sent or received. A body that falls `limits.stall_timeout_ms` "
    "behind is aborted. 0: no limit.")
LIMIT("limits.drain_bytes", size_t, drain_bytes, http::Limits().drain_bytes,
    "How much of a refused request's body is discarded to keep the connection usable.")
LIMIT("limits.linger_timeout_ms", Duration, linger_timeout, http::Limits().linger_timeout,
    "How long incoming data is discarded before a connection is closed, so that the last "
    "response arrives.")
LIMIT("limits.linger_bytes", size_t, linger_bytes, http::Limits().linger_bytes,
    "The same, in bytes.")
LIMIT("limits.least_part_bytes", uint64_t, least_part_bytes, s3::Settings().least_part_bytes,
    "Minimum size of a multipart upload's parts, except the last. Checked on completion.")
LIMIT("limits.stop_timeout_ms", Duration, stop_timeout, 5s,
    "Time for running requests to finish when the node stops.")

TIMER("timers.tick_ms", Duration, tick, replica::Options().tick,
    "Length of a tick, the unit of the next four settings. At least 1.")
TIMER("timers.heartbeat_ticks", uint32_t, heartbeat_ticks, replica::Options().heartbeat_ticks,
    "Ticks between heartbeats of a leader. At least 1.")
TIMER("timers.election_ticks_min", uint32_t, election_ticks_min,
    replica::Options().election_ticks_min,
    "Minimum ticks without a leader before a follower starts an election. More than "
    "`timers.heartbeat_ticks`.")
TIMER("timers.election_ticks_max", uint32_t, election_ticks_max,
    replica::Options().election_ticks_max,
    "Maximum of that time, which each follower picks at random. At least "
    "`timers.election_ticks_min`.")
TIMER("timers.disk_stall_ticks", uint32_t, disk_stall_ticks, replica::Options().disk_stall_ticks,
    "If a log write takes longer, the node gives up leadership until the disk responds. 0: never.")
TIMER("timers.leader_balance_ms", Duration, leader_balance, replica::Options().leader_balance,
    "How long a node must be healthy before this node hands it its "
    "[share of the leaders](OPERATING.md#leaders). 0: never.")
TIMER("timers.audit_ms", Duration, audit, replica::Options().audit,
    "Time between [comparisons of a shard's replicas](DATA.md#replicas-that-differ), which "
    "happen only after writes. 0: never.")
TIMER("timers.reader_patience_ms", Duration, reader_patience, replica::Options().reader_patience,
    "How long a deleted large object stays for the [downloads](LIMITS.md) of a node that does not "
    "answer. Otherwise its files go within a sixth of this after the last download.")
TIMER("timers.draft_patience_ms", Duration, draft_patience, replica::Options().draft_patience,
    "How long the bytes of an unfinished large upload stay if the receiving node does not answer, "
    "or if a restore sends nothing. They go at once if that node has restarted.")
TIMER("timers.leftovers_ms", Duration, leftovers, replica::Options().leftovers,
    "Time between searches for such uploads and chunks.")
TIMER("timers.clock_step_ms", Duration, clock_step, replica::Options().clock_steps.step_wait,
    "How long a [jump of the time](OPERATING.md#when-the-time-jumps) must last before anything ends because "
    "of it.")
TIMER("timers.ordinary_stop_ms", Duration, ordinary_stop,
    replica::Options().clock_steps.ordinary_stop,
    "A node that seems to have been stopped for longer takes that for such a jump.")
TIMER("timers.coding_age_ms", Duration, coding_age, replica::Options().coding_age,
    "Age at which a large body is [coded](CAPACITY.md#erasure-coding), unless space is short.")
TIMER("timers.fragment_check_ms", Duration, fragment_check, replica::Options().fragment_check,
    "Time between searches for missing files of bodies, and for unneeded fragments. With many "
    "files it grows, to at most 6 hours. Restarts, deletes and changes of drives are acted on at once.")
TIMER("timers.scrub_ms", Duration, scrub, replica::Options().scrub,
    "Time between scrubs, which read all of the node's data to find damage. 0: never.")

SETTING("encryption.key_file", std::string, key_file, {},
    "File with the keys for [encrypted objects](S3.md#encryption), one per line: a name and the "
    "output of `openssl rand -base64 32`. The first encrypts new objects; keep the others for "
    "older ones. The same on all nodes. Empty: the cluster generates and stores a key.")
SETTING("encryption.transit_url", std::string, transit_url, {},
    "URL of a [key server](S3.md#key-server)'s transit engine for SSE-KMS, such as "
    "`https://HOST:8200/v1/transit`. Set it on all nodes. Empty: SSE-KMS uses the key ring.")
SETTING("encryption.transit_token_file", std::string, transit_token_file, {},
    "File with the token for the key server. Reread when the server denies a request.")
SETTING("encryption.transit_ca_file", std::string, transit_ca_file, {},
    "PEM file with the issuer of the key server's certificate. Required for https.")
SETTING("encryption.transit_key", std::string, transit_key, "drumlin",
    "The key server's key for SSE-KMS objects without a key id.")
SETTING("encryption.by_default", bool, encrypts, false,
    "Encrypt objects in buckets that have no encryption configuration.")

SETTING("lifecycle.day_ms", Duration, lifecycle_day, router::Settings().lifecycle_day,
    "Length of a day in [lifecycle rules](S3.md#lifecycle-rules), at least 100. Shorten it only "
    "for tests. The same on all nodes.")

SETTING("changes.keep_ms", Duration, changes_kept, replica::Options().feeds.age,
    "How long [changes](CHANGES.md) are kept, and so how long a watcher may be disconnected. At "
    "least 1000. The same on all nodes.")
SETTING("changes.partition_bytes", uint64_t, changes_bytes, replica::Options().feeds.bytes,
    "Space for changes in each of a bucket's partitions. The oldest are removed first.")
SETTING("changes.consumer_bytes", uint64_t, consumer_bytes, replica::Options().feeds.consumer_bytes,
    "The same space while a [consumer group](CHANGES.md#consumer-groups), a webhook or a backup "
    "has not acknowledged the changes. A change takes about 200 bytes and its key, and in a "
    "namespace its value of up to 2 KiB.")
SETTING("changes.backup_bytes", uint64_t, backup_bytes, replica::Options().feeds.held_bytes,
    "Space in each partition for objects that were overwritten or deleted before a "
    "[backup](BACKUP.md) or a [standby](SITES.md) copied them.")

SETTING("site.ca_file", std::string, site_ca_file, "/etc/ssl/certs/ca-certificates.crt",
    "PEM file with the certificate issuers for the [other site](SITES.md).")
SETTING("site.feed_bytes", uint64_t, site_feed_bytes, replica::Options().feeds.site_bytes,
    "Space in each shard for changes that the standby lacks. A change takes about 300 bytes, its "
    "key and its metadata. The same on all nodes.")
SETTING("site.cut_ms", Duration, site_cut_interval, 1s,
    "Time between two moments that a standby takes from its primary, 50 to 60000.")

SETTING("notifications.webhooks", std::vector<std::string>, webhooks, {},
    "The [webhooks](CHANGES.md#webhooks) that buckets may notify, each as `\"NAME URL "
    "[secret=SECRET] [token=TOKEN]\"`. The same on all nodes.",
    {}, kSecret)
SETTING("notifications.private_networks", std::vector<std::string>, private_networks, {},
    "Private networks that the host names of webhooks and [remotes](REMOTES.md) may resolve to, "
    "and that Kafka may advertise, such as `[\"10.0.0.0/8\"]`.")
SETTING("notifications.ca_file", std::string, webhook_ca_file, "/etc/ssl/certs/ca-certificates.crt",
    "PEM file with the certificate issuers for webhooks and remotes with TLS.")
SETTING("notifications.attempts", uint32_t, webhook_attempts, remote::Settings().attempts,
    "Attempts after which a message that its webhook or broker refuses is set aside. At least 1.")
SETTING("notifications.retry_ms", Duration, webhook_retry, remote::Settings().first_retry,
    "Delay after a webhook or remote first fails, 10 to 3600000. It doubles, up to 64 times this "
    "value.")

SETTING("remotes.proxy", std::string, remotes_proxy, {},
    "[Proxy](REMOTES.md#reaching-an-s3-server) for tiers and destinations, as "
    "`http://[USER:PASSWORD@]HOST:PORT`, or `\"none\"`. Empty: that of `HTTPS_PROXY` or `HTTP_PROXY`.",
    {}, kSecret)
SETTING("remotes.no_proxy", std::vector<std::string>, remotes_no_proxy, {},
    "Domains, addresses and CIDR ranges of S3 servers that nodes reach without the proxy.")
SETTING("remotes.web_identity_token_file", std::string, web_identity_token_file, {},
    "File with the token by which this node assumes the [role](REMOTES.md#keys) of a remote. "
    "Empty: that of `AWS_WEB_IDENTITY_TOKEN_FILE`.")
SETTING("remotes.sts_url", std::string, sts_url, {},
    "The service that gives keys for that token. Empty: that of `AWS_ENDPOINT_URL_STS`, or else "
    "Amazon's, in the region of `AWS_REGION`.")

SETTING("tiers.check_days", uint32_t, tier_check_days, remote::Settings().check_days,
    "Days between two [checks](TIERS.md#checks) that a tier has all its objects, 1 to 365.")
SETTING("tiers.delete_delay_ms", Duration, tier_delete_delay, remote::Settings().delete_delay,
    "Time for which a [tier](TIERS.md#deleting) keeps an object after its version was deleted. At "
    "least 1000.")

SETTING("tracing.url", std::string, tracing_url, {},
    "The collector that gets [traces](TRACING.md) by OTLP over HTTP, such as "
    "`http://collector:4318`. Empty: none are sent.")
SETTING("tracing.headers", std::vector<std::string>, tracing_headers, {},
    "Headers for the collector, each as `\"Name: value\"`.", {}, kSecret)
SETTING("tracing.ca_file", std::string, tracing_ca_file, "/etc/ssl/certs/ca-certificates.crt",
    "PEM file with the certificate issuers for an `https` collector.")
SETTING("tracing.sample_one_in", uint32_t, tracing_sample_one_in, 1000,
    "Of the requests without a `traceparent`, one in this many is sent. 0: none.")
SETTING("tracing.slow_ms", Duration, tracing_slow, 250ms,
    "From this duration on a request is kept among the [slow requests](TRACING.md#slow-requests).")

SETTING("log.level", std::string, log_level, "info",
    "`\"debug\"`, `\"info\"`, `\"warn\"` or `\"error\"`. `\"debug\"` logs every S3 request.")
SETTING("log.lines_per_s", uint32_t, log_lines_per_s, 1000,
    "Log lines per second and level. Further lines are only counted. 0: no limit.")

#undef SETTING
#undef LIMIT
#undef TIMER
