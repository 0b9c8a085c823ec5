/**
 * Keeps consumer groups as entries of a store of their own, so that they outlive every gateway and may be used at all of them. A state
 * is written only in the place of the one that was read: of two consumers that take the same changes one has to read again.
 */
import { type ChangeOutcome, type ClusterChange, storeFromPreset, type TableStore } from '#libs/control/cluster';
import { utf8Text } from '#libs/foundation/kernel';
import { RespError, type RespValue } from '#libs/protocol/resp';
import { type GroupState, groupText, parseGroup } from './group-state.js';

/** Its entries have no expiry, and only those with one may be evicted. */
export const GROUP_STORE = '__groups__';

export interface GroupEntryPorts {
  /** Runs a command in a store. */
  run(store: string, words: readonly string[], onValue: (value: RespValue) => void): void;
  change(changes: readonly ClusterChange[], onOutcome: (outcome: ChangeOutcome) => void): void;
  stores(): readonly TableStore[];
}

export interface FoundGroup {
  readonly state: GroupState;
  readonly tag: string;
}

export class GroupEntries {
  constructor(private readonly ports: GroupEntryPorts) {}

  /** Makes the groups' store where there is none yet; answers what is wrong. Groups of every store are kept there, so it has as many copies as any. */
  prepare(done: (fault: string | undefined) => void): void {
    const stores = this.ports.stores();
    if (stores.some(({ name }) => name === GROUP_STORE)) return done(undefined);
    const replicas = Math.max(1, ...stores.map((store) => store.replicas));
    const definition = storeFromPreset('ttl-only', { name: GROUP_STORE, defaultTtlMs: 0, replicas });
    this.ports.change([{ type: 'CreateStore', definition }], (outcome) => {
      // Another gateway may have been faster.
      done(outcome.ok || outcome.code === 'exists' ? undefined : outcome.reason);
    });
  }

  load(key: string, done: (found: FoundGroup | undefined | RespError) => void): void {
    if (!this.ports.stores().some(({ name }) => name === GROUP_STORE)) return done(undefined);
    this.ports.run(GROUP_STORE, ['HC.GET', key], (value) => {
      if (value instanceof RespError) return done(value);
      if (!Array.isArray(value)) return done(undefined);
      const [text, tag] = (value as readonly RespValue[]).map(textOf);
      const state = parseGroup(text);
      done(state && { state, tag });
    });
  }

  /** In place of what has this tag, or of nothing; false where something else is there by now. */
  save(key: string, state: GroupState, tag: string | undefined, done: (saved: boolean | RespError) => void): void {
    const condition = tag === undefined ? ['IFABSENT'] : ['IFTAG', tag];
    this.ports.run(GROUP_STORE, ['HC.SET', key, groupText(state), ...condition], (value) => {
      if (!(value instanceof RespError)) done(true);
      else done(value.code === 'PRECONDITION' ? false : value);
    });
  }

  remove(key: string, done: (removed: number | RespError) => void): void {
    this.ports.run(GROUP_STORE, ['DEL', key], (value) => done(value instanceof RespError ? value : Number(value)));
  }
}

function textOf(value: RespValue): string {
  return value instanceof Uint8Array ? utf8Text(value) : String(value);
}
