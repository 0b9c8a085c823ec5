// Debian's nats-server 2.9 crashes when it is asked for a message of a stream that is still being created.
import { connectNats, type NatsBus, NatsStreams } from '#libs/adapters/bus-nats';
import { utf8Bytes } from '#libs/foundation/kernel';
import { explorationSize } from '../../../../../../test/support/long-run.js';
import { type NatsServer, startNatsServer } from '../../../../../../test/support/nats-server.js';
import { ChangeStream, type LastMessage, NO_LAST_MESSAGE } from './change-stream.js';
import { fileNeeds } from '../../../../../../test/support/prerequisites.js';
import { useLongerTimeout } from '../../../../../../test/timing/timers.js';

fileNeeds('nats-server');
// The timeout of JetStream requests.
useLongerTimeout(2_000, 8_000);

const NODES = 3;
/** The number of partitions that each node leads. */
const PARTITIONS = 85;
/** Streams are created one after another, because each is half-created for only about a millisecond. */
const STREAMS = explorationSize({ short: 10, long: 30 });
const LIMITS = { maxBytes: 0, maxAgeMs: 0, replicas: 1 };

describe('JetStream', () => {
  let nats: NatsServer;
  let buses: NatsBus[] = [];

  beforeEach(async () => {
    nats = await startNatsServer({ args: ['-js'] });
    const connecting = Array.from({ length: NODES }, () => connectNats({ servers: [nats.url], onError: () => {} }));
    buses = await Promise.all(connecting);
  });

  afterEach(async () => {
    await Promise.all(buses.splice(0).map((bus) => bus.close()));
    await nats.stop();
  });

  it('survives storage nodes that query a stream while they create it', async () => {
    for (let stream = 0; stream < STREAMS; stream++) {
      const nodes = buses.map(async (bus) => {
        const api = new ChangeStream(new NatsStreams(bus), `s${stream}`);
        const asked = Array.from({ length: PARTITIONS }, (_, partition) => lastOf(api, `s${stream}.${partition}`));
        const fault = await new Promise((done) => api.open(`s${stream}.>`, LIMITS, done));
        return { fault, last: new Set(await Promise.all(asked)) };
      });
      for (const node of await Promise.all(nodes)) {
        expect(node).toEqual({ fault: undefined, last: new Set([NO_LAST_MESSAGE]) });
      }
    }
  });

  it('reports that the stream was removed', async () => {
    const [bus] = buses;
    let missing = 0;
    const api = new ChangeStream(new NatsStreams(bus), 's', { onMissing: () => missing++ });
    await new Promise((done) => api.open('s.>', LIMITS, done));
    expect(await lastOf(api, 's.1')).toEqual(NO_LAST_MESSAGE);
    expect(missing).toBe(0);
    await new Promise((done) => bus.request('$JS.API.STREAM.DELETE.s', new Uint8Array(0), 15_000, done));
    await new Promise((done) => api.last('s.1', done));
    expect(missing).toBe(1);
  });

  it('reports when its discarded messages were published', async () => {
    const [bus] = buses;
    const api = new ChangeStream(new NatsStreams(bus), 's');
    await new Promise((done) => api.open('s.>', LIMITS, done));
    const beforeMs = Date.now();
    for (const subject of ['s.1', 's.2']) await new Promise((done) => api.publish(subject, utf8Bytes('x'), 0, done));
    for (const subject of ['s.1', 's.2']) {
      const purge = utf8Bytes(JSON.stringify({ filter: subject }));
      await new Promise((done) => bus.request('$JS.API.STREAM.PURGE.s', purge, 15_000, done));
      const { sequence, discardedMs } = await lastOf(api, subject);
      expect(sequence).toBe(0);
      expect(discardedMs).toBeGreaterThanOrEqual(beforeMs);
      expect(discardedMs).toBeLessThanOrEqual(Date.now());
    }
  });

  /** Retries until the stream replies. A closed bus fails at once, so retries after the test's end would block the worker. */
  async function lastOf(api: ChangeStream, subject: string): Promise<LastMessage> {
    const own = buses;
    while (own.length > 0) {
      const last = await new Promise<LastMessage | undefined>((done) => api.last(subject, done));
      if (last !== undefined) return last;
      expect(nats.log()).not.toContain('panic');
    }
    throw new Error('the test has ended');
  }
});
