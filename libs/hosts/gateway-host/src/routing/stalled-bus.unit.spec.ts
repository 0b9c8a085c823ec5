// The bus keeps its connections open and delivers nothing for a while, as a frozen NATS server does.
import { coordinatorRig } from '../transactions/coordinator-rig.support.spec.js';
import { formed } from '../whole-stack.support.spec.js';

describe('a stall of the bus', () => {
  it.each([5_000, 9_000])('of %i ms marks no member down, and fails no write', (stallMs) => {
    const { cluster } = coordinatorRig({ store: { consistency: 'quorum' } });
    const client = cluster.client();
    expect(client.call('INCR n')).toBe(':1\r\n');
    const statuses = new Set<string>();
    cluster.gateways.get('g1')!.onNewTable = ({ nodes }) => nodes.forEach(({ status }) => statuses.add(status));
    cluster.network.rule = () => 'keep';
    client.post('INCR n', 'INCR n');
    cluster.advance(stallMs);
    cluster.network.release();
    cluster.advance(3_000);
    expect([statuses.has('down'), client.socket.take()]).toEqual([false, ':2\r\n:3\r\n']);
  });

  it('is told apart from the failure of all members', () => {
    const cluster = formed();
    for (const nodeId of ['s1', 's2', 's3', 'g1']) cluster.cutOff(nodeId, true);
    cluster.advance(6_000);
    expect(cluster.logger.matching(/^a member is down/)).toHaveLength(4);
  });
});
