import { formed } from '../whole-stack.support.spec.js';

export const NIL = '*-1\r\n';

/** Encodes strings as bulk strings, and arrays of them. */
export function resp(value): string {
  return Array.isArray(value) ? `*${value.length}\r\n${value.map(resp).join('')}` : `$${value.length}\r\n${value}\r\n`;
}

/** A cluster with the gateways g1 and g2. With `store`, clients use a store that has these options. */
export function rig(options = {}, store = '') {
  const cluster = formed(options);
  cluster.addGateway('g2');
  cluster.advance(1000);
  if (store !== '') {
    cluster.client().post(`STORE CREATE jobs ${store}`);
    cluster.advance(3000);
  }
  const client = (gatewayId = 'g1') => {
    const connection = cluster.client(gatewayId);
    if (store !== '') expect(connection.call('SELECT jobs')).toBe('+OK\r\n');
    const close = (): void => cluster.gateways.get(gatewayId)!.sockets.onClose(connection.session);
    return { ...connection, close, take: () => connection.socket.take() };
  };
  const routing = () => cluster.gateways.get('g1')!.routing!;
  const partitionOf = (key: string): number => routing().partitionOf(0, Buffer.from(key), 0, key.length);
  return {
    cluster,
    client,
    partitionOf,
    /** Connects a client and sends commands that must not have a reply yet. */
    blocked: (gatewayId: string, ...commands: string[]) => {
      const connection = client(gatewayId);
      expect(connection.call(...commands)).toBe('');
      cluster.advance(2);
      return connection;
    },
    primaryOf: (key: string): string => routing().nodes[routing().servingOf[partitionOf(key)]].nodeId,
    registrations: (): number => [...cluster.storage.values()].reduce((sum, { host }) => sum + host.waiterCount, 0),
    /** Drops or holds the messages whose subject contains the text. */
    intercept: (text: string, fate: 'drop' | 'keep'): void => {
      cluster.network.rule = ({ subject }) => (subject.includes(text) ? fate : 'deliver');
    },
    /** Delivers the held messages, and keeps the rule for those that follow. */
    deliverKept: (): void => {
      const { network } = cluster;
      const { rule } = network;
      network.release((kept) => {
        network.rule = (message) => (kept.includes(message) ? 'deliver' : rule(message));
        return kept;
      });
    },
  };
}
