import { parseHostList } from '../machine/listen-addresses.js';
import { BooleanSetting, ChoiceSetting, PortSetting, TextSetting } from '../schema/setting-types.js';
import { settingDecorator } from '../schema/setting.js';

/** Where the node listens. Port 0 takes any free port. */
export class NetworkConfig {
  @settingDecorator(
    { allowed: 'a host name or an address, such as 127.0.0.1 or 0.0.0.0', parse: parseHostList },
    {
      doc:
        'Addresses to listen on: one, a list, or several separated by commas, such as `127.0.0.1,::1`. A leading `-` ' +
        'skips an address that the machine does not have. `0.0.0.0` or `*` is every IPv4 address and `::*` every IPv6 ' +
        'address; use them only with a password or on a trusted network.',
      env: ['HC_HOST'],
      flag: 'host',
    },
  )
  host = '127.0.0.1';

  @PortSetting({ doc: "Port of Redis's protocol (gateway).", env: ['HC_RESP_PORT'], flag: 'resp-port' })
  respPort = 6_379;

  @TextSetting({
    doc:
      "Path of a Unix socket for Redis's protocol (gateway). It needs the same logins as the port, and has no TLS. If it " +
      'cannot be opened, the server logs a warning and serves the port.',
    defaultText: 'none',
  })
  unixSocket = '';

  @TextSetting({
    doc: "Permissions of the Unix socket as octal digits, such as `'770'`. With 0, the umask decides.",
    pattern: /^0*[0-7]{1,3}$/,
    allowed: 'octal digits from 0 to 777',
  })
  unixSocketPerm = '0';

  @BooleanSetting({ doc: 'Whether the Unix socket replaces the Redis port. The server then cannot start without it.' })
  unixSocketOnly = false;

  @PortSetting({
    doc:
      'Port on which a storage node serves Redis Cluster clients itself. The node then needs the users, TLS files and ' +
      'limits of a gateway. Other services ignore it.',
    defaultText: '0: none',
    env: ['HC_CLUSTER_PORT'],
    flag: 'cluster-port',
  })
  clusterPort = 0;

  @PortSetting({ doc: 'Port for REST and its documentation (gateway).', env: ['HC_HTTP_PORT'], flag: 'http-port' })
  httpPort = 8_080;

  @PortSetting({
    doc: 'Port for health checks and metrics (every service).',
    env: ['HC_ADMIN_PORT'],
    flag: 'admin-port',
  })
  adminPort = 6_380;

  @BooleanSetting({
    doc:
      'Whether several gateways of one cluster may listen on the same Redis and REST ports; the kernel distributes the ' +
      'connections. Each gateway needs its own admin port. Not available on macOS or Windows, or in standalone mode.',
    env: ['HC_REUSE_PORT'],
    flag: 'reuse-port',
  })
  reusePort = false;

  @PortSetting({
    doc: 'Port of the direct carrier (storage node, with `protocols.binary_enabled`).',
    env: ['HC_BINARY_PORT'],
    flag: 'binary-port',
  })
  binaryPort = 7_946;

  @settingDecorator(
    {
      allowed: 'a host name or an address, such as 127.0.0.1 or 0.0.0.0',
      parse: (raw) => (raw === '' ? '' : parseHostList(raw)),
    },
    {
      doc: 'Addresses on which the direct carrier listens, in the form of `network.host`.',
      defaultText: '`network.host`',
      env: ['HC_BINARY_HOST'],
      flag: 'binary-host',
    },
  )
  binaryHost = '';

  @TextSetting({
    doc: "Address at which other nodes reach this node's direct carrier.",
    defaultText: '`network.binary_host` if that is set, otherwise `cluster.advertise_host`',
    pattern: /^[^\s/]{0,253}$/,
    allowed: 'a host name or an address, without a port',
  })
  binaryAdvertiseHost = '';

  @PortSetting({
    doc: "Port at which other nodes reach this node's direct carrier, if it differs from `network.binary_port`.",
    defaultText: '0: `network.binary_port`',
  })
  binaryAdvertisePort = 0;
}

/** The protocols that a gateway serves, and how nodes communicate with each other. */
export class ProtocolsConfig {
  @BooleanSetting({
    doc: 'Whether the gateway serves the Redis protocol.',
    env: ['HC_RESP_ENABLED'],
    flag: 'resp-enabled',
  })
  respEnabled = true;

  @ChoiceSetting({
    doc:
      'What the Redis port looks like to clients: a plain Redis (`standalone`) or a Redis Cluster (`cluster`). With ' +
      '`auto`, a standalone server looks plain, and a gateway like a cluster node, except to a confined user. ' +
      'Cluster ports ignore it.',
    choices: ['auto', 'standalone', 'cluster'],
    env: ['HC_REDIS_MODE'],
    flag: 'redis-mode',
  })
  redisMode: 'auto' | 'standalone' | 'cluster' = 'auto';

  @BooleanSetting({ doc: 'Whether the gateway serves REST.', env: ['HC_REST_ENABLED'], flag: 'rest-enabled' })
  restEnabled = true;

  @BooleanSetting({
    doc:
      'Whether this gateway or storage node sends operations, replies and replication over direct TCP connections ' +
      'to the nodes that also enable it, instead of through NATS. NATS is still required. Unused in standalone mode.',
    env: ['HC_BINARY_ENABLED'],
    flag: 'binary-enabled',
  })
  binaryEnabled = false;

  @BooleanSetting({
    doc:
      'Whether a standalone server passes scanned commands to its storage node by reference. If not, each is encoded ' +
      'and scanned again, as in a cluster, which is slower. The results are the same.',
    env: ['HC_DIRECT_PATH'],
    flag: 'direct-path',
  })
  directPath = true;

  @BooleanSetting({
    doc:
      'Whether this node compresses large frames to other nodes: snapshots, replication and large values. Useful on ' +
      'a slow or metered network; on a fast one it costs more time than it saves. Compressed frames are always ' +
      'accepted.',
    env: ['HC_COMPRESSION'],
    flag: 'compression',
    runtime: true,
  })
  compression = false;
}
