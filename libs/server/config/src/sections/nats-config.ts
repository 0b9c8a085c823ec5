import {
  BooleanSetting,
  IntegerSetting,
  MillisecondsSetting,
  SectionOf,
  TextListSetting,
  TextSetting,
} from '../schema/setting-types.js';

/** TLS for the NATS connections. It is enabled if any of these is set or a server address starts with `tls://`. */
export class NatsTlsConfig {
  @BooleanSetting({ doc: 'Whether TLS is required.' })
  enabled = false;

  @TextSetting({
    doc: 'PEM file of the CAs that may sign the server certificate.',
    defaultText: "the system's",
  })
  caFile = '';

  @TextSetting({ doc: 'PEM file of the client certificate.', defaultText: 'none' })
  certFile = '';

  @TextSetting({ doc: 'PEM file of the client certificate’s key.', defaultText: 'none' })
  keyFile = '';

  @BooleanSetting({ doc: 'Whether to start with the TLS handshake, for servers with `handshake_first`.' })
  handshakeFirst = false;
}

/** The bus between the services. `standalone` does not use it. */
export class NatsConfig {
  @TextListSetting({
    doc: 'Servers of one NATS cluster. The node connects to any of them.',
    env: ['HC_NATS_SERVERS', 'NATS_URL'],
    flag: 'nats-servers',
    pattern: /^(?:(?:nats|tls):\/\/)?[^\s/@]+(?:@[^\s/@]+)?\/?$/,
    allowed: 'a list of addresses such as nats://host:4222',
    minLength: 1,
  })
  servers: readonly string[] = ['nats://127.0.0.1:4222'];

  @TextSetting({ doc: 'User name.', defaultText: 'none' })
  user = '';

  @TextSetting({ doc: 'Password of the user.', defaultText: 'none', secret: true })
  password = '';

  @TextSetting({
    doc: "User name for the connections of a storage node's cluster port.",
    defaultText: "the node's own login",
  })
  gatewayUser = '';

  @TextSetting({ doc: 'Password of that user.', defaultText: 'none', secret: true })
  gatewayPassword = '';

  @TextSetting({ doc: 'Token, instead of user and password.', defaultText: 'none', secret: true })
  token = '';

  @TextSetting({ doc: 'Credentials file (JWT and seed), as written by `nsc`.', defaultText: 'none' })
  credsFile = '';

  @TextSetting({ doc: 'File with an NKey seed.', defaultText: 'none' })
  nkeySeedFile = '';

  @SectionOf(NatsTlsConfig, 'TLS for the NATS connection')
  tls = new NatsTlsConfig();

  @MillisecondsSetting({ doc: 'Timeout of one connection attempt.', min: 50, max: 600_000 })
  connectTimeoutMs = 5_000;

  @MillisecondsSetting({ doc: 'How long a starting service tries to reach NATS before it exits.', min: 0 })
  startupTimeoutMs = 30_000;

  @MillisecondsSetting({ doc: 'Delay between reconnection attempts.', min: 10, max: 60_000 })
  reconnectWaitMs = 250;

  @IntegerSetting({
    doc: 'Reconnection attempts before the service gives up; -1 for no limit.',
    min: -1,
    max: 1_000_000,
  })
  maxReconnectAttempts = -1;

  @MillisecondsSetting({
    doc: 'Interval between pings. With several servers, at most a sixth of cluster.down_after_ms.',
    min: 100,
    max: 600_000,
  })
  pingIntervalMs = 2_000;
}

export function usesTls({ servers, tls }: NatsConfig): boolean {
  const hasFiles = tls.caFile !== '' || tls.certFile !== '';
  return tls.enabled || tls.handshakeFirst || hasFiles || servers.some((server) => server.startsWith('tls://'));
}
