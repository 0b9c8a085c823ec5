import { type Address, NOT_CONNECTED } from '../load/client.js';
import { ScheduledClient } from './scheduled-client.js';

class Rig {
  nowMs = 0;
  readonly down = new Set<string>();
  readonly records: { dueMs: number; gateway: string; failure: string | undefined }[] = [];
  readonly client = new ScheduledClient(
    ['a', 'b'],
    { firstDueMs: 0, msPerRequest: 10 },
    {
      nowMs: () => this.nowMs,
      sleep: async (ms) => void (this.nowMs += ms),
      addressOf: (host) => (this.down.has(host) ? undefined : { host, port: 1 }),
      record: ({ dueMs, gateway }, failure) => this.records.push({ dueMs, gateway, failure }),
    },
  );
}

const open = async ({ host }: Address): Promise<string> => host;

describe('ScheduledClient', () => {
  it('keeps the due times of the requests that a pause has delayed', async () => {
    const rig = new Rig();
    for (let i = 0; i < 5; i++) {
      rig.client.track()(undefined);
      if (i === 1) rig.nowMs += 1_000;
      await rig.client.pause();
    }
    expect(rig.records.map(({ dueMs }) => dueMs)).toEqual([0, 10, 20, 30, 40]);
    expect(rig.nowMs).toBe(1_010);
  });

  it('waits longer after a round of several requests', async () => {
    const rig = new Rig();
    for (let i = 0; i < 3; i++) rig.client.track();
    await rig.client.pause();
    expect(rig.nowMs).toBe(30);
  });

  it('moves to the other gateway, and returns some time after its own is back', async () => {
    const rig = new Rig();
    rig.down.add('a');
    expect(await rig.client.connect(open)).toBe('b');
    rig.down.clear();
    expect(rig.client.shouldReconnect).toBe(false);
    rig.nowMs = 5_000;
    expect(rig.client.shouldReconnect).toBe(true);
    expect(await rig.client.connect(open)).toBe('a');
    expect(rig.records).toEqual([]);
  });

  it('records a failure if no gateway accepts', async () => {
    const rig = new Rig();
    expect(await rig.client.connect(async () => undefined)).toBeUndefined();
    expect(rig.records).toMatchObject([{ failure: NOT_CONNECTED }]);
  });
});
