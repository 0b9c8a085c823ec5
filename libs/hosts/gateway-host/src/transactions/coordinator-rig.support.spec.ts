/** A replicated cluster with two gateways, in which a spec sees and intercepts each transaction request and its reply. */
import { hcTx } from '#libs/commands';
import { storeFromPreset } from '#libs/control/cluster';
import {
  CONSISTENCY,
  consistencyOf,
  ExecuteReader,
  FRAME_TYPES,
  OperationsReader,
  readFrameType,
  RepliesReader,
  type RunRequest,
  TRANSACTION_COMMAND,
} from '#libs/protocol/wire';
import type { Fate } from '#libs/testing/test-ports';
import { Cluster, manyKeys } from '../whole-stack.support.spec.js';

export const bulk = (text): string => (text === null ? '$-1\r\n' : `$${String(text).length}\r\n${text}\r\n`);
export const multi = (...commands) => ['MULTI', ...commands, 'EXEC'];
/** Removes the replies to MULTI and to the queued commands. */
export const execReply = (replies: string): string => replies.replace(/^\+OK\r\n(\+QUEUED\r\n)*/, '');

export interface Seen {
  /** The request's kind, with the prefix `re:` for its reply. */
  readonly kind: string;
  readonly partition: number;
  readonly level: string;
  readonly gateway: string;
  readonly request: Partial<Omit<RunRequest, 'kind'>>;
}

export function coordinatorRig({ store = {}, gateway = {}, ...options } = {}) {
  const preset = storeFromPreset('general', { name: 'default', memoryLimitBytes: 0 });
  const stores = [{ ...preset, replicas: 3, failover: 'safe', ...store }];
  const cluster = new Cluster({ partitionCount: 4, stores, ...options });
  const gateways = [cluster.addGateway('g1', gateway), cluster.addGateway('g2', gateway)];
  cluster.advance(2_000);
  const routing = () => gateways[1].routing!;
  const partitionOf = (key: string): number => routing().partitionOf(0, Buffer.from(key), 0, key.length);
  const primaryOf = (key: string): string => routing().nodes[routing().servingOf[partitionOf(key)]].nodeId;
  const byNode = new Map(manyKeys(64).map((key) => [primaryOf(key), key]));
  const keys = [...byNode.values()].toSorted((x, y) => partitionOf(x) - partitionOf(y));
  const seen: Seen[] = [];
  const decode = decoder();
  let fateOf: (each: Seen) => Fate | void = () => 'deliver';
  const rule = (message): Fate => {
    const all = decode(message);
    seen.push(...all);
    return all.map((each) => fateOf(each) ?? 'deliver').find((fate) => fate !== 'deliver') ?? 'deliver';
  };
  cluster.network.rule = rule;
  const cut = new Set<string>();
  const leftovers = () =>
    [...cluster.storage].flatMap(([nodeId, { host }]) =>
      cut.has(nodeId)
        ? []
        : [...host.stores.values()].flatMap(({ transactions }) =>
            transactions.all().map(({ stage }) => `${stage} at ${nodeId}`),
          ),
    );
  return {
    cluster,
    gateways,
    /** Keys with different primaries, in the order of their partitions. The first written one is at the home. */
    keys,
    partitionOf,
    primaryOf,
    seen,
    /** The drafts, prepared transactions and decisions on all nodes that have not been cut off. */
    leftovers,
    statistics: gateways[0].statistics.transactions,
    /** The requests so far, as `kind@level`. */
    requests: (): string[] =>
      seen.filter(({ kind }) => !kind.startsWith('re:')).map(({ kind, level }) => `${kind}@${level}`),
    intercept: (decide: typeof fateOf): void => void (fateOf = decide),
    /** Applies a fate to the first message of a kind. Returns whether there has been one. */
    interceptOnce: (kind: string, fate: Fate, onSeen = (): void => undefined): (() => boolean) => {
      let isHit = false;
      fateOf = (each) => {
        if (isHit || each.kind !== kind) return 'deliver';
        isHit = true;
        onSeen();
        return fate;
      };
      return () => isHit;
    },
    /** Delivers the messages that were kept, and all later ones. */
    release: (): void => {
      fateOf = () => 'deliver';
      cluster.network.release();
      cluster.network.rule = rule;
    },
    cutOff: (nodeId: string): void => {
      cut.add(nodeId);
      cluster.cutOff(nodeId, true);
    },
    /** Reads keys at the second gateway. */
    valuesOf: (...names: string[]): (string | null)[] => {
      const reader = cluster.client('g2');
      return names.map((name) => {
        const reply = reader.call(`CONSISTENCY QUORUM GET ${name}`);
        return reply === bulk(null) ? null : (/^\$\d+\r\n(.*)\r\n$/.exec(reply)?.[1] ?? `unexpected: ${reply}`);
      });
    },
    /** Advances the clock until the condition holds, and fails if it never does. */
    until: (condition: () => boolean, limitMs = 15_000): void => {
      cluster.network.settle();
      for (let ms = 0; ms < limitMs && !condition(); ms += 10) cluster.advance(10);
      expect(condition()).toBe(true);
    },
  };
}

/** Returns a function that gives the same rig each time, without keys or a rule. */
export function sharedRig(options = {}): () => ReturnType<typeof coordinatorRig> {
  let rig: ReturnType<typeof coordinatorRig> | undefined;
  return () => {
    rig ??= coordinatorRig(options);
    rig.release();
    rig.cluster.client().call('FLUSHALL');
    rig.seen.length = 0;
    return rig;
  };
}

/** Sets `limits.max_pause_ms` to 0 at the first gateway. */
export function withoutPauses(rig: ReturnType<typeof coordinatorRig>) {
  const { extensions } = rig.gateways[0]['parts'].member;
  extensions.limits = { ...extensions.limits, maxPauseMs: 0 };
  return rig;
}

export const COMMITTED = '*3\r\n:1\r\n:1\r\n$-1\r\n';
export const UNKNOWN = expect.stringMatching(/^-TIMEOUT .*unknown/);
export const ONCE = ['1', '1'];
export const NEVER = [null, null];

/** Increments a key at the home and one at a participant, and reads a key of a third partition. */
export function transfer(rig: ReturnType<typeof coordinatorRig>) {
  const [home, participant, read] = rig.keys;
  const client = rig.cluster.client();
  let replies = '';
  const reply = (): string => execReply((replies += client.socket.take()));
  client.post(...multi(`INCR ${home}`, `INCR ${participant}`, `GET ${read}`));
  return {
    client,
    reply,
    /** Waits for the reply, and until no node has anything left of the transaction. */
    end: () => {
      rig.until(() => reply() !== '' && rig.leftovers().length === 0);
      return [reply(), rig.valuesOf(home, participant)];
    },
  };
}

export function decoder() {
  const sent = new Map<string, Seen>();
  const levels = Object.keys(CONSISTENCY);
  return ({ subject, payload, replyTo }): Seen[] => {
    const gateway = /\.re\.([^.]+)\./.exec(`${subject} ${replyTo}`)?.[1];
    if (gateway === undefined || payload.length === 0) return [];
    const found: Seen[] = [];
    if (readFrameType(payload) === FRAME_TYPES.OPERATIONS) {
      const reader = new OperationsReader();
      for (reader.open(payload); reader.advance();) {
        const { commandId, commandOffset, commandLength, partition, flags, incarnation, operationId } = reader;
        sent.delete(`${incarnation} ${operationId}`);
        if (commandId !== hcTx.id) continue;
        const skipped = TRANSACTION_COMMAND.length;
        const request = new ExecuteReader().read(
          payload,
          reader.view,
          commandOffset + skipped,
          commandLength - skipped,
        );
        found.push({ kind: request.kind, partition, level: levels[consistencyOf(flags)], gateway, request });
        sent.set(`${incarnation} ${operationId}`, found.at(-1)!);
      }
    } else if (readFrameType(payload) === FRAME_TYPES.REPLIES) {
      const reader = new RepliesReader();
      for (reader.open(payload); reader.advance();) {
        const asked = sent.get(`${reader.incarnation} ${reader.operationId}`);
        if (asked !== undefined) found.push({ ...asked, kind: `re:${asked.kind}` });
      }
    }
    return found;
  };
}
