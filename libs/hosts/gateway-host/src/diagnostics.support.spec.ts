import { decodeReply, RespError, RespVerbatim, type RespValue } from '#libs/protocol/resp';
import type { GatewayOptions } from './index.js';
import { Cluster } from './whole-stack.support.spec.js';

// oxlint-disable-next-line typescript/no-explicit-any -- Specs index into replies of known shapes.
function plain(value: RespValue): any {
  if (value instanceof RespVerbatim) return plain(value.content);
  if (value instanceof Uint8Array) return Buffer.from(value).toString('latin1');
  if (value instanceof RespError) return `-${value.message}`;
  return Array.isArray(value) ? value.map(plain) : value;
}

export const parsed = (reply: string) => plain(decodeReply(Buffer.from(reply, 'latin1')));

/** Two storage nodes and the gateways g1 and g2, with a client on each that decodes its replies. */
export function twoGateways(options: Partial<GatewayOptions> = {}) {
  const cluster = new Cluster({ nodes: 2, partitionCount: 4 });
  const hosts = [cluster.addGateway('g1', options), cluster.addGateway('g2', options)];
  cluster.advance(2000);
  const client = (gateway: string) => {
    const raw = cluster.client(gateway);
    return { ...raw, ask: (command: string | readonly string[]) => parsed(raw.call(command)) };
  };
  const keyOn = (nodeId: string): string => {
    const routing = hosts[0].routing!;
    for (let i = 0; ; i++) {
      const key = Buffer.from(`key:${i}`);
      if (routing.nodes[routing.servingOf[routing.partitionOf(0, key, 0, key.length)]].nodeId === nodeId)
        return `${key}`;
    }
  };
  return { cluster, hosts, client, keyOn, one: client('g1'), two: client('g2') };
}
