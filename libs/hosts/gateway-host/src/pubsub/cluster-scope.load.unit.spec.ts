import { SeededRng } from '#libs/testing/test-ports';
import { scopeRig } from './cluster-scope.support.spec.js';

const names = (first: number, count: number) => Array.from({ length: count }, (_, i) => `channel:${first + i}`);

describe('the cluster scope', () => {
  it('holds 100,000 channels, and passes them to a gateway that joins', () => {
    const { cluster, client, g2, one, published } = scopeRig();
    const subscribers = [client('g2'), client('g2')];
    for (const [i, { call }] of subscribers.entries()) call(['subscribe', ...names(i * 50_000, 50_000)]);
    expect(one.ask('pubsub channels')).toHaveLength(100_000);
    expect(published('channel:99999')).toEqual([1, 1, 1, 1]);
    cluster.addGateway('g3');
    cluster.advance(2_000);
    expect(client('g3').ask('pubsub channels')).toHaveLength(100_000);
    for (const { session } of subscribers) g2.sockets.onClose(session);
    cluster.advance(100);
    expect([one.ask('pubsub channels'), published('channel:99999')]).toEqual([[], [0, 0, 0, 0]]);
  }, 120_000);

  it('converges under churn and lost connections', () => {
    const { cluster, client, one, published } = scopeRig();
    const rng = new SeededRng();
    const below = (bound: number) => rng.nextU32() % bound;
    const subscribers = ['g1', 'g2', 'g2'].map((id) => ({ id, ...client(id), channels: new Set<string>() }));
    // A gateway closes its subscribers when it loses or regains the bus, so they connect again.
    const cutOff = (nodeId: string, isCut: boolean): void => {
      cluster.cutOff(nodeId, isCut);
      for (const each of subscribers.filter(({ id, channels }) => id === nodeId && channels.size > 0))
        Object.assign(each, client(nodeId)).call(['subscribe', ...each.channels]);
    };
    for (let round = 0; round < 10; round++) {
      const nodeId = ['g1', 'g2', 's1'][below(3)];
      cutOff(nodeId, true);
      for (let step = 0; step < 20; step++) {
        const { call, channels } = subscribers[below(3)];
        const some = names(below(6_000), 1 + below(3_000));
        const isAdded = below(2) === 0;
        call([isAdded ? 'subscribe' : 'unsubscribe', ...some]);
        for (const name of some) channels[isAdded ? 'add' : 'delete'](name);
        if (step === 10) cutOff(nodeId, false);
        cluster.advance(below(40));
      }
      cluster.advance(2_000);
      const all = names(0, 9_000);
      const expected = all.flatMap((name) => [name, subscribers.filter(({ channels }) => channels.has(name)).length]);
      expect(one.ask(['pubsub', 'numsub', ...all])).toEqual(expected);
      expect(published(all[4_000])).toEqual(Array(4).fill(expected[8_001]));
      // A sender that reconnects before its messages are confirmed would close the other gateway's subscribers.
      cluster.advance(600);
    }
  }, 120_000);
});
