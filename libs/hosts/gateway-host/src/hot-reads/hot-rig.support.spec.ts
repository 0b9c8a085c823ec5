/** A cluster with two gateways. The client `reader` is at g1, and `writer` at g2. */
import { ABSENT, EntryView } from '#libs/data/engine';
import { FRAME_TYPES, readFrameType } from '#libs/protocol/wire';
import { bulk, coordinatorRig } from '../transactions/coordinator-rig.support.spec.js';

export function hotRig({ store = {}, ...options } = {}) {
  const rig = coordinatorRig({ store: { consistency: 'quorum', ...store }, ...options });
  const { cluster, gateways } = rig;
  const reader = cluster.client('g1');
  const writer = cluster.client('g2');
  /** Returns the replies, and how many of the commands g1 has answered itself. */
  const read = (...commands: (string | string[])[]) => {
    const before = gateways[0].statistics.hotReads;
    const reply = reader.call(...commands);
    return { reply, hits: gateways[0].statistics.hotReads - before };
  };
  /** Decides what happens to the frames of revocations and confirmations. Other messages are delivered. */
  const onRevocations = (fate: () => 'deliver' | 'drop' | 'keep'): void => {
    cluster.network.rule = ({ subject, payload }) =>
      subject.includes('.re.') && readFrameType(payload) === FRAME_TYPES.REVOCATIONS ? fate() : 'deliver';
  };
  /** Returns a string's bytes in the memory of its primary. */
  const storedBytes = (key: string): Buffer | undefined => {
    const { engine } = cluster.storage.get(rig.primaryOf(key)).host.stores.get(0);
    const ref = engine.find(rig.partitionOf(key), 0, Buffer.from(key), 0, key.length);
    if (ref === ABSENT) return undefined;
    const view = new EntryView();
    engine.read(ref, view);
    return Buffer.from(view.buffer.buffer, view.buffer.byteOffset + view.valueOffset, view.valueLength);
  };
  /** Reads on a new connection. Returns the reply if g1 has answered itself. */
  const probe = (command: string): string | undefined => {
    const before = gateways[0].statistics.hotReads;
    const reply = cluster.client('g1').call(command);
    return gateways[0].statistics.hotReads > before ? reply : undefined;
  };
  return {
    ...rig,
    onRevocations,
    storedBytes,
    probe,
    /** Makes the storage nodes publish these classes of keyspace events. */
    notify(classes: string): void {
      for (const { host, buses } of cluster.storage.values()) host.notifyKeyspaceEvents(classes, buses[1]);
      cluster.network.settle();
    },
    /** Waits until a client has all its replies, and returns those that it has not taken. */
    finish({ session, socket }): string {
      rig.until(() => session.awaitedReplies === 0 && !session.schedule.isStalled);
      return socket.take();
    },
    /** Returns a number from INFO. */
    info: (name: string): number => Number(new RegExp(`\\n${name}:(\\d+)`).exec(reader.call('INFO everything'))?.[1]),
    /**
     * Keeps reading a hot string until `change` has given it the new value. g1 receives no revocation from `change` on, and
     * must never answer with another value than the primary has.
     */
    expectRevokedFirst(key: string, value: string | null, change: () => void): void {
      const stored = () => bulk(storedBytes(key)?.toString() ?? null);
      expect(probe(`GET ${key}`)).toBe(stored());
      expect(stored()).not.toBe(bulk(value));
      onRevocations(() => 'drop');
      change();
      rig.until(() => {
        expect([undefined, stored()]).toContain(probe(`GET ${key}`));
        return stored() === bulk(value);
      });
      onRevocations(() => 'deliver');
    },
    reader,
    writer,
    read,
    /** Repeats each read until g1 answers it. */
    heat(...commands: (string | string[])[]): void {
      for (const command of commands) {
        for (let tries = 0; read(command).hits === 0; tries++) {
          if (tries === 1_000) throw new Error(`${String(command)} does not become hot`);
          if (tries % 5 === 0) cluster.advance(5);
        }
      }
    },
  };
}

/** Returns a function that gives the same rig each time, without keys, leases or a rule. */
export function sharedHotRig(options = {}): () => ReturnType<typeof hotRig> {
  let rig: ReturnType<typeof hotRig> | undefined;
  return () => {
    rig ??= hotRig(options);
    rig.cluster.network.release();
    rig.writer.call('FLUSHALL');
    rig.cluster.advance(200);
    rig.cluster.network.published.length = 0;
    return rig;
  };
}
