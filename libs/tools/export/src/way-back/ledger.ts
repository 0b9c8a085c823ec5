/**
 * Writes to the target in *rounds*, and keeps the markers. A round commits each lane that it has writes for, and at least one lane
 * on every primary. The next round starts only after all of them have succeeded. A primary that has any marker of a round
 * therefore has all earlier rounds, even if a failover has taken its latest writes. That does not hold if the connection survives
 * the loss, as it does behind a proxy, so the markers of a sharded target also have a checksum; see `hasLostCommits`.
 *
 * Nothing is retried here. After a failure, a new ledger reads the markers again.
 */
import { type ChangeId, compareIds, FIRST_ID, laterId } from '#libs/data/change-feed';
import { textOf } from '#libs/protocol/rdb';
import { Connection, ToolError } from '#libs/tools/client';
import type { ExportTarget } from './export-target.js';
import {
  commitByScripts,
  commitByTransaction,
  declaredKeys,
  type FailedWrite,
  sendOnce,
  type TargetWrite,
} from './lane-commits.js';
import { type ExportState, type Marker, markerNames, markerOf, SOLE_MARKER, type Token, tokenText } from './markers.js';

const ENDED: ExportState = { phase: 'ended', source: '', from: FIRST_ID, safeUntilMs: null };

/** RENAME has two keys. */
export const MAX_KEYS_PER_WRITE = 2;

interface Primary {
  readonly connection: Connection;
  readonly lanes: readonly number[];
}

export interface Round {
  readonly state: ExportState;
  /** The lanes have all changes up to this id afterwards. */
  readonly upTo: ChangeId;
  readonly writes?: readonly TargetWrite[];
  /** Commits all lanes. `reset` also forgets their positions. */
  readonly all?: 'keep' | 'reset';
}

export class Ledger {
  /** The markers that each primary had when the ledger was opened. */
  readonly found: Marker[][] = [];
  readonly names: readonly string[];
  private readonly primaries: Primary[] = [];
  private readonly tokens: (Token | undefined)[];
  /** The `from` of each lane's marker when the ledger was opened. */
  private readonly checked: ChangeId[];
  /** The marker that an export left while it took a sharded target for one server, as release 0.4.0 did. It stands for all missing markers. */
  private former: Marker | undefined;
  /** The lanes whose marker is missing, and whose token is that of `former`. */
  private readonly inherited = new Set<number>();
  private round = 0;

  constructor(
    readonly target: ExportTarget,
    private readonly run: string,
  ) {
    this.names = markerNames(target.slotOf !== undefined);
    this.tokens = this.names.map(() => undefined);
    this.checked = this.names.map(() => FIRST_ID);
  }

  get connections(): Connection[] {
    return this.primaries.map(({ connection }) => connection);
  }

  async open(): Promise<void> {
    const { target, names } = this;
    for (const share of target.primaries.shares) {
      const connection = await Connection.open(target.primaries.primaryOf(share), { ...target.options, retryMs: 0 });
      const lanes = [...names.keys()].filter((lane) => share.ownsSlot?.(lane) ?? true);
      this.primaries.push({ connection, lanes });
      const replies = await sendOnce(
        connection,
        target.places[0],
        lanes.map((lane) => ['HGETALL', names[lane]]),
      );
      if (target.slotOf !== undefined && target.topology === undefined) {
        const [reply] = await sendOnce(connection, target.places[0], [['HGETALL', SOLE_MARKER]]);
        this.former = markerOf(SOLE_MARKER, reply);
      }
      const markers = lanes.map((lane, i) => markerOf(names[lane], replies[i]) ?? this.inherit(lane));
      for (const [i, marker] of markers.entries()) {
        this.tokens[lanes[i]] = marker?.token;
        this.checked[lanes[i]] = marker?.state.from ?? FIRST_ID;
        this.round = Math.max(this.round, marker?.token.round ?? 0);
      }
      this.found.push(markers.filter((marker) => marker !== undefined));
    }
    if (this.primaries.flatMap(({ lanes }) => lanes).length < names.length) {
      throw new ToolError(`${target.name}: some slots of the cluster have no primary`);
    }
  }

  laneOf(key: Uint8Array): number {
    return this.target.slotOf?.(key) ?? 0;
  }

  /** Whether the key's lane has the change with this id. */
  has(key: Uint8Array, id: ChangeId): boolean {
    return compareIds(id, this.tokens[this.laneOf(key)]?.upTo ?? FIRST_ID) <= 0;
  }

  /** Whether an earlier session has seen the replies to this change, and has listed the key if a command failed. */
  isChecked(key: Uint8Array, id: ChangeId): boolean {
    return compareIds(id, this.checked[this.laneOf(key)]) <= 0;
  }

  /** Returns the lanes in which the writes have too many keys for one commit. */
  overfullLanes(writes: readonly TargetWrite[]): Set<number> {
    const { maxLaneKeys } = this.target;
    if (writes.length * MAX_KEYS_PER_WRITE <= maxLaneKeys) return new Set();
    const lanes = [...this.byLane(writes)].filter(
      ([lane, own]) => declaredKeys(this.names[lane], own).length > maxLaneKeys,
    );
    return new Set(lanes.map(([lane]) => lane));
  }

  async commit({ state, upTo, writes = [], all }: Round): Promise<FailedWrite[]> {
    const { target, names, tokens, run } = this;
    const round = ++this.round;
    const byLane = this.byLane(writes);
    const results = this.primaries.map(({ connection, lanes }) => {
      const used = lanes.filter((lane, i) => i === 0 || all !== undefined || byLane.has(lane));
      const sum = lanes.reduce((total, lane) => total + (tokens[lane]?.round ?? 0), 0);
      const commits = used.map((lane) => {
        const before = tokens[lane];
        tokens[lane] = { run, round, upTo: all === 'reset' ? upTo : laterId(upTo, before?.upTo ?? FIRST_ID) };
        const rounds: Marker['rounds'] = target.slotOf && [sum, before?.round ?? 0, lanes.length];
        return {
          marker: names[lane],
          expected: this.inherited.delete(lane) ? '' : tokenText(before),
          token: tokenText(tokens[lane]),
          state: JSON.stringify({ ...state, rounds }),
          writes: byLane.get(lane) ?? [],
        };
      });
      return target.slotOf === undefined
        ? commitByTransaction(connection, target.places[0], commits[0])
        : commitByScripts(connection, target.places[0], commits);
    });
    return (await Promise.all(results)).flat();
  }

  isInherited(key: Uint8Array): boolean {
    return this.inherited.has(this.laneOf(key));
  }

  /** Call it once the lanes' own markers have the position and the stale keys. */
  async removeFormer(): Promise<void> {
    if (this.former !== undefined) await sendOnce(this.connections[0], this.target.places[0], [['DEL', SOLE_MARKER]]);
  }

  /** Throws unless the target still has every commit. */
  async confirm(): Promise<void> {
    for (const { connection, lanes } of this.primaries) {
      const found = await sendOnce(
        connection,
        this.target.places[0],
        lanes.map((lane) => ['HGET', this.names[lane], 'token']),
      );
      if (lanes.every((lane, i) => textOf(found[i] ?? '') === tokenText(this.tokens[lane]))) continue;
      throw connection.failure('the target has lost writes');
    }
  }

  /** Keeps any run from continuing, and removes the markers. `releaseExpiries` runs between the two. */
  async end(releaseExpiries?: () => Promise<void>): Promise<void> {
    await this.commit({ state: ENDED, upTo: FIRST_ID });
    await this.removeFormer();
    await releaseExpiries?.();
    // Each primary's first marker goes last, because it has the state of the last round.
    for (const { connection, lanes } of this.primaries) {
      const [first, ...others] = lanes.map((lane) => ['DEL', this.names[lane]]);
      for (const commands of [others, [first]]) await sendOnce(connection, this.target.places[0], commands);
    }
  }

  close(): void {
    for (const connection of this.connections) connection.close();
  }

  private inherit(lane: number): Marker | undefined {
    if (this.former !== undefined) this.inherited.add(lane);
    return this.former;
  }

  private byLane(writes: readonly TargetWrite[]): Map<number, TargetWrite[]> {
    const byLane = new Map<number, TargetWrite[]>();
    for (const write of writes) {
      const lane = this.laneOf(write.subject.key);
      if (!byLane.has(lane)) byLane.set(lane, []);
      byLane.get(lane)!.push(write);
    }
    return byLane;
  }
}
