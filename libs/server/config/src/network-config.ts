import { parseHostList } from './listen-addresses.js';
import { BooleanSetting, PortSetting } from './setting-types.js';
import { settingDecorator } from './setting.js';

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
}

/** The protocols that a gateway serves, and how nodes communicate with each other. */
export class ProtocolsConfig {
  @BooleanSetting({
    doc: 'Whether the gateway serves the Redis protocol.',
    env: ['HC_RESP_ENABLED'],
    flag: 'resp-enabled',
  })
  respEnabled = true;

  @BooleanSetting({ doc: 'Whether the gateway serves REST.', env: ['HC_REST_ENABLED'], flag: 'rest-enabled' })
  restEnabled = true;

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
