import { latin1Bytes, sha1Hex } from '#libs/foundation/kernel';
import { Cluster } from '../whole-stack.support.spec.js';

export const MODES = ['standalone', 'cluster'] as const;
export const NO_SCRIPT = '-NOSCRIPT No matching script. Please use EVAL.\r\n';

export const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`;
export const shaOf = (source: string): string => sha1Hex(latin1Bytes(source));

/** A library with one function of the same name. */
export const libraryOf = (name: string, body: string): string =>
  `#!lua name=${name}\nredis.register_function('${name}', function(keys, args) ${body} end)`;

/** One storage node and the gateway g1, or three storage nodes and the gateways g1 and g2. */
export function deployment(mode: (typeof MODES)[number], gatewayOptions = {}, clusterOptions = {}): Cluster {
  const cluster = new Cluster({ nodes: mode === 'standalone' ? 1 : 3, ...clusterOptions });
  cluster.addGateway('g1', { mode, ...gatewayOptions });
  if (mode === 'cluster') cluster.addGateway('g2', gatewayOptions);
  cluster.advance(2000);
  return cluster;
}

/** A client whose words are Latin-1 text. */
export function clientOf(cluster: Cluster, gatewayId = 'g1') {
  const client = cluster.client(gatewayId);
  const call = (...commands: (string | readonly string[])[]): string =>
    client.call(
      ...commands.map((words) => (typeof words === 'string' ? words : (words.map(latin1Bytes) as unknown as string[]))),
    );
  return { ...client, call, lua: (source: string, ...rest: string[]) => call(['EVAL', source, ...rest]) };
}
