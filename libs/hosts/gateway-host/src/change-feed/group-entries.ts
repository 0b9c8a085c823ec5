/**
 * Stores consumer groups as entries of a dedicated store, so that they outlive any gateway and are usable at all of
 * them. A state is written by compare-and-set: if two consumers take the same changes, one of them has to read again.
 */
import { accepted, type GroupState, groupText, parseGroup } from '#libs/commands';
import { type ChangeOutcome, GROUP_STORE, requestedFactor, storeFromPreset } from '#libs/control/cluster';
import { type Task, utf8Text, waitFor } from '#libs/foundation/kernel';
import { RespError, type RespValue } from '#libs/protocol/resp';
import type { ChangeCluster, GatewayBase } from '../context/gateway-base.js';

export interface GroupEntryPorts extends GatewayBase {
  /** Runs a command in a store. */
  run(store: string, words: readonly string[], onValue: (value: RespValue) => void): void;
  readonly change: ChangeCluster;
}

export interface FoundGroup {
  readonly state: GroupState;
  readonly tag: string;
}

/** Each method throws RespError if it fails. */
export class GroupEntries {
  /** The limits apply to each store, and to the key and the state of each group. */
  constructor(
    private readonly ports: GroupEntryPorts,
    private readonly limits?: { readonly maxGroups: number; readonly maxGroupChars: number },
  ) {}

  /** Creates the groups' store if it does not exist. It holds the groups of every store, so it gets the highest replication factor of any. */
  *prepare(): Task {
    if (this.hasStore) return;
    const replicas = Math.max(1, ...this.ports.stores().map(requestedFactor));
    const definition = storeFromPreset('ttl-only', { name: GROUP_STORE, defaultTtlMs: 0, replicas });
    const outcome = yield* waitFor<ChangeOutcome>((done) =>
      this.ports.change([{ type: 'CreateStore', definition }], done),
    );
    // Another gateway may have created it first.
    if (!outcome.ok && outcome.code !== 'exists') throw new RespError(`CLUSTERDOWN ${outcome.reason}`);
  }

  *load(key: string): Task<FoundGroup | undefined> {
    const value = this.hasStore ? accepted(yield* this.run('HC.GET', key)) : null;
    if (!Array.isArray(value)) return undefined;
    const [text, tag] = (value as readonly RespValue[]).map(textOf);
    const state = parseGroup(text);
    return state && { state, tag };
  }

  /** Replaces the entry that has this tag, or creates one if `tag` is undefined. Returns false after a concurrent update. */
  *save(key: string, state: GroupState, tag: string | undefined): Task<boolean> {
    const text = groupText(state);
    const { maxGroupChars = Infinity } = this.limits ?? {};
    if (key.length + text.length > maxGroupChars)
      throw new RespError(`ERR the group's names and pending changes would exceed ${maxGroupChars} characters`);
    const value = yield* this.run('HC.SET', key, text, ...(tag === undefined ? ['IFABSENT'] : ['IFTAG', tag]));
    if (value instanceof RespError && value.code !== 'PRECONDITION') throw value;
    return !(value instanceof RespError);
  }

  /** Removes a new group if its store has too many. Counting afterwards also covers the groups that are created at the same time. */
  *checkCount(prefix: string, newKey: string): Task {
    if (this.limits === undefined || (yield* this.keysWith(prefix)).length <= this.limits.maxGroups) return;
    yield* this.remove(newKey);
    throw new RespError(`ERR the feed has ${this.limits.maxGroups} groups; only an operator can create more`);
  }

  /** The prefix must have no special characters of a glob. */
  *keysWith(prefix: string): Task<string[]> {
    const keys = this.hasStore ? accepted(yield* this.run('KEYS', `${prefix}*`)) : [];
    return (keys as readonly RespValue[]).map(textOf);
  }

  *remove(key: string): Task<number> {
    return Number(accepted(yield* this.run('DEL', key)));
  }

  private get hasStore(): boolean {
    return this.ports.stores().some(({ name }) => name === GROUP_STORE);
  }

  private run(...words: readonly string[]): Task<RespValue> {
    return waitFor((done) => this.ports.run(GROUP_STORE, words, done));
  }
}

function textOf(value: RespValue): string {
  return value instanceof Uint8Array ? utf8Text(value) : String(value);
}
