/** The sections of the configuration reference that describe input formats. */

export const SYNTAX = `## Writing values

| Kind | Forms |
|---|---|
| Size | \`65536\`; \`256mb\`, \`256Mi\` or \`256MiB\` (units of 1024); \`256m\` (units of 1000, as in Redis) |
| Boolean | \`true\`, \`yes\`, \`on\`, \`1\`; \`false\`, \`no\`, \`off\`, \`0\` |
| Log level | Any case; \`warning\` means \`WARN\` |
| Text | Taken as typed: \`012345\` and \`1e5\` are not numbers |
| List of texts | A YAML list, or one text with commas |
| List of mappings | YAML or JSON, also in a variable or a flag |

Numbers, sizes and booleans may be quoted. Files are UTF-8, or UTF-16 with a byte order mark, and may have LF, CRLF or CR line
ends. A YAML file holds one document without duplicate keys, and may use anchors, aliases and merge keys.

Put a secret in single quotes. YAML reads an unquoted \`!abc\`, \`&abc\`, \`*abc\` or \`#abc\` as syntax, so the service refuses to start.
It warns of a secret without a value, and of \`\${NAME}\`, which it does not expand.

Each variable of a secret has a \`_FILE\` form, such as \`HC_PASSWORD_FILE=/run/secrets/password\`. Trailing line breaks are removed,
and a file of tokens may hold one per line. A missing, unreadable or empty file is an error, and so is setting both forms.

The variables that Kubernetes sets for services are ignored, such as \`HC_RESP_PORT=tcp://10.0.0.1:6379\` and \`HC_SERVICE_HOST\`.
`;

export const REDIS_DIRECTIVES = `## Redis directives

A redis.conf is recognized by its content and follows Redis's quoting rules. Each directive is also a flag, as in
\`--save 60 1000\`. The file may also give any setting by its path, as in \`network.http_port 8081\`.

\`hypercache start -\` reads a configuration from the standard input. It overrides a file, and \`CONFIG REWRITE\` does not save it.
\`hypercache start --version\` prints the line of \`redis-server --version\`, with HyperCache's own version in \`build\`.

| Directive | Effect |
|---|---|
| port | Sets \`network.resp_port\`; 0 picks a free port. Port 6380 needs another \`network.admin_port\` |
| bind | Sets \`network.host\` |
| dir | Sets \`persistence.data_dir\`. The first start of a standalone server [imports the RDB or AOF file](../guides/migration.md#start-in-rediss-folder) there |
| unixsocket, unixsocketperm, unixsocketgroup | Set \`network.unix_socket\`, its permissions and its group. A relative path starts at \`dir\`. With \`port 0\`, no Redis TCP port is opened |
| databases | Sets \`cluster.databases\`, to at most 250. A connection that selects a missing database below the directive's number cannot read or write until a successful \`SELECT\` or \`RESET\` |
| requirepass | Sets \`security.password\` |
| maxmemory, maxmemory-policy | Set the limit and the policy of the store \`default\`: at every start in standalone mode, and in a cluster when the coordinators create it. Without a policy, a new store refuses writes at the limit, as Redis does |
| appendonly, save | Persistence is on with \`appendonly yes\` or any save point, and off with \`save ""\` otherwise. \`appendonly no\` alone changes nothing. The save intervals are not used |
| appendfsync, maxclients, timeout, tcp-keepalive, loglevel, notify-keyspace-events | As in \`CONFIG SET\` |
| tls-port | Replaces \`port\`, and turns on TLS for both RESP and REST |
| tls-cert-file, tls-key-file, tls-key-file-pass, tls-ca-cert-file, tls-auth-clients, tls-protocols | Set \`tls.resp\` and \`tls.rest\`; need \`tls-port\` |
| protected-mode | Sets \`security.protected_mode\`. It is on by default, except in the images |
| user, aclfile | Add to \`security.users\`. The login of \`default\` overrides \`requirepass\` if it is off or has hashes. If there are other users, \`default\` needs a password; only a line of its own, in a file without plain passwords, keeps it open. \`ACL LOAD\` and \`ACL SAVE\` read and write the ACL file |
| acl-pubsub-default | With \`allchannels\`, the users and selectors of \`user\` lines and of \`ACL SETUSER\` start with all channels. It can be set at start only, so give it to every gateway |
| include | Reads the named files at that place. A relative path starts at the preceding \`dir\` |
| proto-max-bulk-len | Sets \`limits.max_value_bytes\`, up to 512mb |
| client-output-buffer-limit | Sets \`limits.normal_output_limit\` and \`limits.pubsub_output_limit\` |
| daemonize | With \`yes\`, the server runs in the background. The command returns once the server is ready or has failed, but waits at most 60 s, or 5 s for a node of a cluster. The main process of a container or a systemd service stays in the foreground, unless the unit has \`PIDFile=\` and is not of \`Type=notify\`. So a unit of \`Type=forking\` needs \`PIDFile=\` and \`pidfile\` |
| pidfile, logfile | The files for the process id and the log; there are no defaults. A relative path starts at \`dir\`. A file that cannot be written causes only a warning. The log follows a rotation, and its default level is INFO |
| supervised | With \`systemd\` or \`auto\`, reports readiness through \`systemd-notify\`. A unit of \`Type=notify\` needs \`NotifyAccess=all\` |
| cluster-enabled | \`yes\` sets \`protocols.redis_mode\` to \`cluster\` |
| cluster-announce-ip, cluster-announce-port | Set \`cluster.advertise_host\` and \`cluster.advertise_resp_port\`, at the start only |
| hide-user-data-from-log | \`yes\` turns off \`logging.include_keys\` |
| availability-zone | Sets \`cluster.zone\` |
| slowlog-log-slower-than, slowlog-max-len, their commandlog names, latency-monitor-threshold, tracking-table-max-keys, and the listpack, ziplist and intset limits | Set the matching settings |
| rename-command | With \`""\`, turns the command off for clients, scripts and the REST routes that use it. In a cluster, give it to the storage nodes too, because they run scripts. A new name is refused |
| loadmodule, preload-file, replicaof, slaveof, min-replicas-to-write; with TLS, tls-ciphers, tls-ciphersuites, tls-ca-cert-dir and tls-auth-clients-user | Refused unless they are empty or off, because ignoring them would be unsafe |
| Other Redis directives | Ignored, and named in one warning |

An unknown directive in a file is ignored with a warning, so that the file of a later Redis starts. It is an error in these cases:

- It has no value, is within two edits of a known name, or starts with a section of HyperCache, as in \`network.\`.
- Its value is not empty, and its name suggests security or the choice of data, as \`tls-*\`, \`acl-*\` and \`*-file\` do.

An unknown flag is always an error.

The \`lrm\` policies become \`lru\`, and the keyspace event classes that Redis 8 added are left out,
each with a warning. \`CONFIG SET\` makes the same replacements, and \`CONFIG GET\` shows the result.

\`CONFIG SET\` accepts the ignored directives too, and keeps up to 64. \`CONFIG GET\` returns their values or Redis's defaults, except secrets. \`CONFIG SET\` refuses those that promise a
protection, such as \`min-replicas-to-write\`, unless they are off. Ports, paths, TLS and \`proto-max-bulk-len\` are set only at start.
`;
