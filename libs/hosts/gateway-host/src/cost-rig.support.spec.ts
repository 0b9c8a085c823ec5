/** Counts what commands cost on three storage nodes with three replicas. Nothing here depends on the speed of the machine. */
import { StoreEngine } from '#libs/data/engine';
import { pipelineRig } from './pipeline-rig.support.spec.js';

const MAX_WAIT_MS = 5_000;

export function costRig(partitionCount: number, store: 'plain' | 'history' = 'plain') {
  const rig = pipelineRig('cluster', store, false, { partitionCount });
  const { cluster, session } = rig;
  const { network } = cluster;
  const hosts = [...cluster.storage.values()].map(({ host }) => host);
  const { collections } = hosts[0].stores.get(0).engine;
  const collection = Object.getPrototypeOf(
    collections.open(0, 1, { buffer: new Uint8Array(0), valueOffset: 0, valueLength: 0 }),
  );
  const visitors = [
    [StoreEngine.prototype, 'read'],
    ...['find', 'at', 'next', 'previous'].map((name) => [collection, name]),
  ];

  /** Delivers the messages in generations, each of which is one hop after the last. */
  const countHops = () => {
    let hops = 0;
    for (let ms = 0; session.awaitedReplies > 0 || session.schedule.isStalled;) {
      if (network.kept.length === 0) {
        if (ms++ > MAX_WAIT_MS) throw new Error(`no reply to ${session.lastCommandName}`);
        cluster.advance(1);
        continue;
      }
      hops++;
      network.release((kept) => {
        const due = new Set(kept);
        network.rule = (message) => (due.has(message) ? 'deliver' : 'keep');
        return kept;
      });
    }
    return hops;
  };

  /** Sends the commands as one pipeline. */
  const measure = (...commands) => {
    const cost = { roundTrips: 0, busBytes: 0, logBytes: 0, visits: 0 };
    const originals = visitors.map(([owner, name]) => owner[name]);
    visitors.forEach(([owner, name], i) => {
      owner[name] = function (...call) {
        cost.visits++;
        return originals[i].apply(this, call);
      };
    });
    try {
      for (const host of hosts) host.onEvents = (batch) => void (cost.logBytes += batch.length);
      network.rule = () => 'keep';
      rig.post(...commands);
      network.settle();
      cost.roundTrips = Math.ceil(countHops() / 2);
      network.release();
      cost.busBytes = network.published.reduce((sum, { payload }) => sum + payload.length, 0);
    } finally {
      visitors.forEach(([owner, name], i) => (owner[name] = originals[i]));
    }
    return { replies: rig.finish(), ...cost };
  };
  return { ...rig, measure };
}
