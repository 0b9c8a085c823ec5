# HyperCache's settings with their defaults, generated from the schema in libs/server/config.
# Environment variables (HC_<SECTION>_<KEY>) and flags win over this file; docs/reference/configuration.md lists all.
# Settings that are commented out have no fixed default.

cluster: # Who this node is, and how the cluster forms and notices failures
  name: hypercache # Name of the cluster; clusters with different names share one NATS.
  # id: '' # Id of the cluster, the same at all its processes: a new cluster gets it, and who has it follows no other cluster of the same name. CLUSTER INFO shows that of a cluster that exists. Default: drawn by the coordinator that founds the cluster; other processes follow the first cluster of the name that they hear.
  # node_id: '' # Name of this node, unique in the cluster. Default: kept in <data_dir>/node-id, first made of role and host name.
  # coordinators: [] # Names of all coordinators, the same list at each of them: three or five. The first one founds the group once it has heard the others; a coordinator that comes later names at least one of those that are there. Default: this coordinator alone.
  # advertise_host: '' # Address at which clients and other nodes reach this one, where it differs from network.host. Default: network.host, or the first outside address of the machine where that is a wildcard.
  # zone: '' # Failure zone of this node (rack, availability zone). Default: none.
  weight: 1 # Share of the partitions that this storage node takes, relative to the others.
  # members: [] # Node ids of all members. Where given, the coordinator admits no others, besides coordinators; else members are those that announce themselves. Default: none.
  # expected_storage_nodes: 0 # A new cluster forms once this many storage nodes are ready; 0: after formation_delay_ms alone. Default: 0; 1 in standalone.
  formation_delay_ms: 1500 # Wait since the first ready storage node after which a new cluster forms with those that are there.
  partitions: 256 # Partitions of the key space, a power of two; fixed when the cluster forms.
  replication_factor: 1 # Copies of each entry, each on another storage node, of stores that do not say it themselves.
  lost_after_ms: 15000 # Silence after which storage nodes count as lost where most of them are gone: those that are left then take over what their stores permit them to (failover: available), and CLUSTER FORGET may give up what only the lost ones have.
  replace_after_ms: 60000 # Silence after which a storage node whose partitions have other owners gives its places to nodes that are up, where there are any.
  heartbeat_interval_ms: 500 # How often a node announces itself.
  suspect_after_ms: 1500 # Silence after which a node is suspected.
  down_after_ms: 3000 # Silence after which a node is declared down.
  drain_timeout_ms: 30000 # The longest that a storage node which was told to stop waits until others have taken its partitions over; 0: it does not wait. What no other node has a copy of by then is out of reach until the node is back, and lost where it keeps no log.
  max_clock_skew_ms: 500 # By how much the time of a storage node may differ from that of most others before it says so, and other owners lead in its place; no node follows one that is further ahead.
  # feature_level: 2 # The highest feature level that this node works at. As long as one node has a lower one than its release knows, the whole cluster writes nothing that an earlier release could not read, so that you can go back to that. Default: the highest that the release knows.
  failure_detector: # How nodes that have failed are told from those that are late
    phi_threshold: 8 # Suspicion (phi) from which on a node is suspected: -log10 of how likely a heartbeat comes so late.
    min_std_ms: 100 # Heartbeats count as spread by at least this much, and by a quarter of their interval.
    probe_peers: 3 # Storage nodes and coordinators that are asked to ping a suspected node.
    probe_timeout_ms: 300 # How long a ping of a suspected node waits for its answer.
    flap_half_life_ms: 15000 # A node that comes and goes is held back before it counts as up again, ever longer, up to four times this; 0: never.
  ring: # The consistent-hash ring by which partitions get their owners
    hash: sha256 # What puts nodes and partitions on the ring.
    virtual_nodes: 256 # Places on the ring of a storage node of weight 1.

rebalance: # How partitions move when storage nodes come, go or change their weight
  enabled: true # Whether partitions move by themselves; those of draining nodes always do, and CLUSTER FAILOVER moves one.
  max_concurrent_moves: 2 # Partitions that move at the same time.
  max_bytes_per_second: 0 # Bytes per second that a storage node sends to others when partitions move; 0 for no limit.

repair: # How copies of entries are compared between their owners, and healed
  enabled: true # Whether storage nodes compare copies by themselves; CLUSTER REPAIR does in any case.
  interval_ms: 3600000 # Pause between two times that a storage node compares all that it leads.
  bytes_per_second: 8mb # Bytes per second that a storage node reads for it, answers to others included.

raft: # How coordinators agree; the same at all of them
  election_timeout_min_ms: 150 # A coordinator that has heard no leader for a time drawn between this and election_timeout_max_ms asks for votes.
  election_timeout_max_ms: 300 # The longest time of that draw.
  heartbeat_ms: 50 # How often a leader makes itself heard.
  compaction_entries: 1000 # Entries of the log that stay before a snapshot, for coordinators that are a little behind.
  snapshot_operations: 10000 # A snapshot is taken after so many entries.

network: # Where the node listens; port 0 takes any free port
  host: 127.0.0.1 # Address to listen on; 0.0.0.0 for every interface, which needs a password or a network that is trusted.
  resp_port: 6379 # Port of Redis's protocol (gateway).
  http_port: 8080 # Port of REST and its documentation (gateway).
  admin_port: 6380 # Port of health and metrics (every service).

protocols: # Which protocols a gateway speaks, and whether frames between nodes are compressed
  resp_enabled: true # Whether the gateway serves Redis's protocol.
  rest_enabled: true # Whether the gateway serves REST.
  compression: false # Whether this node compresses large frames on their way to other nodes: copies of partitions, records for replicas, large values. Worth it where the network is slow or paid by the byte; on a fast one it takes more time than it saves. Frames of others are read in any case.

nats: # The bus between the services; standalone does not use it
  servers: [nats://127.0.0.1:4222] # Servers of one NATS cluster; any that answers will do.
  # user: '' # User name. Default: none.
  # password: '' # Password of that user. Default: none.
  # token: '' # Token, in place of user and password. Default: none.
  # creds_file: '' # Credentials file (JWT and seed) as nsc writes it. Default: none.
  # nkey_seed_file: '' # File with the seed of an NKey. Default: none.
  connect_timeout_ms: 5000 # Longest attempt to connect to one server.
  startup_timeout_ms: 30000 # How long a starting service keeps trying to reach NATS before it gives up.
  reconnect_wait_ms: 250 # Pause between attempts to reconnect.
  max_reconnect_attempts: -1 # Attempts to reconnect before the service gives up; -1 for ever.
  ping_interval_ms: 2000 # How often an idle connection is checked.
  tls: # TLS towards NATS
    enabled: false # Insist on TLS.
    # ca_file: '' # PEM file of the authorities that may sign the server certificate. Default: the system's.
    # cert_file: '' # PEM file of this client’s certificate. Default: none.
    # key_file: '' # PEM file of the key of that certificate. Default: none.
    handshake_first: false # Begin with the TLS handshake, as servers with handshake_first want it.

limits: # Bounds on clients, requests and buffers
  request_timeout_ms: 2000 # A request that has had no answer after this time fails; large ones have more, see transfer_bytes_per_second.
  transfer_bytes_per_second: 8mb # Requests with values of 4mb and more have so much more time: what their bytes take at this rate.
  shutdown_timeout_ms: 10000 # A service that was told to stop and has not finished after this time ends anyway, with exit code 1.
  max_clients: 10000 # Client connections of one gateway.
  max_value_bytes: 64mb # Longest value.
  client_idle_timeout_ms: 0 # A client that has sent nothing for this long is disconnected; 0 for never.
  tcp_keep_alive_ms: 300000 # Idle time after which TCP checks that a client is still there; 0 for never.
  max_pipelined_commands: 65536 # Unfinished pipelined commands of one client before its requests are no longer read.
  max_in_flight_operations: 65536 # Operations that a gateway has in flight over all its clients.
  pause_client_output_bytes: 4mb # Replies queued for one slow client before its requests are no longer read.
  max_client_output_bytes: 256mb # Replies queued for one slow client before it is disconnected; one value always fits, however long it may be.
  link_credit_bytes: 16mb # Unacknowledged bytes towards one storage node before the gateway stops sending to it.
  max_held_bytes: 64mb # Operations that wait at a gateway while their partition changes its owner.

security: # Who may use the gateway
  # password: '' # Password of the user default, which is also that of plain AUTH password. Default: none: no authentication.
  # users: [] # Further users, each with name and password. Default: none.
  # rest_tokens: [] # Bearer tokens that REST accepts. Without any, REST is open to everybody who reaches its port. Default: none: no authentication.

stores: # The stores. One named default is added where none is listed.
  - name: default # Name, for SELECT <name> and REST; default is the store of the numbered databases.
    type: general # What it holds, which decides what is evicted.
    # memory_limit: # Memory on each storage node; 0 for no limit but that of the node. Default: memory.default_limit.
    # policy: # Which entries are evicted first. Names of Redis’s maxmemory-policy are taken too. Default: by type: general sieve, session session, ttl-only ttl-only.
    # eviction_scope: # Which entries may be evicted: all, or the volatile ones, which have an expiry. Default: by type: general all, session all, ttl-only volatile.
    # default_ttl_ms: # Time to live of entries that are written without one; 0 for ever. Default: by type: general 0, session 0, ttl-only 3600000.
    # idle_ttl_ms: # Sessions that are not used for this long are removed; 0 for never. Stores of type session. Default: by type: general 0, session 1800000, ttl-only 0.
    # max_ttl_ms: # Entries go so long after they were created, however they are used and overwritten; 0 for no such bound. Default: by type: general 0, session 86400000, ttl-only 0.
    timestamps: false # Whether entries keep when they were created and changed last, at 9 bytes each.
    # replicas: # Copies of each entry, each on another storage node. Default: cluster.replication_factor.
    changes: off # What the change feed says: nothing, keys and causes, or values too.
    engine: memory # Where entries lie: in memory, or tiered, which moves to disk what memory has no room for.
    max_disk: 0 # Of tiered stores: values on the disk of each storage node; 0 for no limit.
    history_ms: 0 # How far back the history of entries reaches, for HISTORY, GETAT and RESTORE-TO; 0 for none.
    max_history: 1gb # What the history may take on the disk of each storage node, the present values included.
    consistency: one # How many copies must have a change before it is answered, where a client does not say it.
    # failover: # What counts where copies are lost: safe, nothing that was acknowledged is, or available, the rest is served. Default: available; safe with consistency quorum and all.
    conflicts: last-writer-wins # Which change stays where two nodes have changed a key without knowing of each other; merge adds up numbers.
    replica_staleness_ms: 0 # Reads at ONE may be answered by replicas that are no further behind than this; 0 for by the primary alone.
    # ttl_prefixes: [] # Times to live by the beginning of the key, each with prefix and ttl_ms; the longest that fits counts. Default: none.
    filter: # The filter that answers most misses
      enabled: false # Whether the store has a filter.
      false_positive_rate: 0.01 # Share of the misses that the filter lets through.
      near_staleness_ms: 0 # Gateways keep copies of the filter and may miss keys of other gateways for so long; 0 for no copies.

memory: # How much the stores hold
  node_limit: 0 # Memory of all stores of one storage node together; 0 for 60 % of what the machine or its container has.
  default_limit: 0 # Memory on each storage node of a store that sets no limit of its own; 0 for none but that of the node.
  pressure: # What is done as a store fills up, in percent of its limit; each more than the one before
    clean_percent: 85 # Space of removed entries is reclaimed without waiting.
    evict_percent: 90 # Entries are evicted in the background, in small steps.
    back_pressure_percent: 95 # A write evicts the room that it needs before it is accepted.

tracing: # Traces by OpenTelemetry’s protocol
  # endpoint: '' # Address of the collector, such as http://jaeger:4318. Default: none: tracing is off.
  samples_per_second: 10 # Operations that are traced in a second at the most.

logging: # What is logged
  # level: INFO # Least severe level that is logged. Default: INFO; WARN in standalone.
  # components: {} # Levels of single components, such as RAFT: DEBUG. Default: none.

debug: # More to see while a fault is looked for
  enabled: false # Whether debug.components log at debug.level.
  level: DEBUG # Least severe level that they log then.
  # components: [] # Components of which more is logged; those that logging lets say even more go on doing so. Default: all.
  correlation_tracking: false # Whether each REST request is logged with its correlation id, by HTTP_API at the level DEBUG.

persistence: # What survives a restart
  # data_dir: '' # Folder of what this node keeps over restarts; each node has its own. Default: data/<role>.
  enabled: true # Whether a storage node keeps its entries over restarts, in a log of all changes.
  appendfsync: everysec # When that log is forced to the disk: before a write is acknowledged, every second, or when the system likes.
  segment_bytes: 64mb # A file of the log has about this size; what the last checkpoint holds is removed by whole files.
  checkpoint_bytes: 256mb # A checkpoint, which shortens the log, is taken after so much log, and not before the log has the size of the last one.
  retention_bytes: 256mb # So much log is kept behind the last checkpoint, for replicas that were away and for readers of changes.
  on_damage: heal # Where a storage node finds its log damaged: heal reads it up to there and copies everything anew from other owners; refuse ends the start, as nodes without replicas do unless accept_loss is set.
  accept_loss: false # Whether a storage node whose data folder has been lost takes its place again, with an empty one, and one whose log is damaged goes on with what is left of it: what no other node has is gone then. Otherwise the one waits until it has its folder back or is forgotten, and the other does not start. A node that shares a store of failover: safe with others is not let in empty even so: it has to be forgotten.

changes: # Change feeds of stores
  notify_keyspace_events: '' # Which changes of keys are messages on the channels __keyspace@… and __keyevent@…, in the letters of Redis’s notify-keyspace-events; empty for none.
  publish: true # Whether storage nodes publish each change on NATS, to hc.<cluster>.v1.changes.<store>.<partition>.
  jetstream: false # Whether those subjects are a stream in JetStream, which has each change once and in order.
  stream_max_bytes: 1gb # The largest size of that stream, which is set when it is made; 0 for no limit.
  stream_max_age_ms: 0 # How long it keeps changes; 0 for ever.
  stream_replicas: 1 # NATS servers that have it.
