/** Sends the pieces of a restore or an undo. Each is a separate operation, so other clients are served between them. */
import type { Procedure, RestoreMode } from '#libs/commands';
import type { RoutingTable } from '#libs/control/cluster';
import { CURSOR_PREFIX_SPAN, hexText, latin1Bytes, type Task } from '#libs/foundation/kernel';
import { RespError, type RespValue } from '#libs/protocol/resp';
import { type PieceResult, readPieceResult } from './restore-tally.js';

export const TRIMMED = /^TRIMMED first=(\d+)/;
const PREFIXES_CHANGED = 'ERR the TOGETHER prefixes of the store have changed meanwhile; repeat the command';

/** The work in one partition. */
export interface PartitionWork {
  readonly mode: RestoreMode;
  readonly partition: number;
  readonly database: number;
  readonly into?: number | undefined;
  readonly atMs: number;
  readonly pattern: Uint8Array | undefined;
  readonly options: readonly string[];
  /** Makes a check wait for a history that is too short, as the other modes do. */
  readonly awaitsHistory?: boolean;
}

/** Returns the pattern that matches only this key. */
export function patternOfKey(key: string): string {
  return key.replaceAll(/[\\*?[]/g, '\\$&');
}

export class RestoreSteps {
  private readonly switches: number | undefined;

  constructor(
    readonly procedure: Procedure,
    private readonly routing: () => RoutingTable | undefined,
  ) {
    this.switches = routing()?.switchesOf(procedure.store.id);
  }

  /** Ends early once `isDone` returns true. */
  *run(work: PartitionWork, onPiece: (result: PieceResult) => void, isDone?: () => boolean): Task {
    const { procedure } = this;
    const { mode, partition, database, into, atMs, pattern, options } = work;
    const name = options.length === 0 ? 'HC.RESTORE' : 'HC.RESTOREEX';
    const action = into === undefined ? mode : `${mode}:${into}`;
    const head = [name, partition * CURSOR_PREFIX_SPAN, action, atMs, database, pattern ? hexText(pattern) : '-'];
    const writes = mode === 'apply';
    // After the check, a new primary may still be fetching the earlier part of its history.
    const rules = { repeats: 'always', awaits: mode === 'check' && !work.awaitsHistory ? undefined : TRIMMED } as const;
    for (let from: string | undefined = '-'; from !== undefined && isDone?.() !== true;) {
      const words = [...head.map(String), from, ...options];
      const send = (): Task<RespValue> =>
        procedure.caller.send([...(writes ? this.levelFor(partition) : []), ...words].map(latin1Bytes), writes);
      const result = readPieceResult((yield* procedure.step(rules, send)) as readonly RespValue[]);
      // A key may have moved to a partition that is done, so the report would lack it.
      if (this.routing()?.switchesOf(procedure.store.id) !== this.switches) throw new RespError(PREFIXES_CHANGED);
      onPiece(result);
      from = result.next;
    }
  }

  /**
   * Returns the words that raise a write from ONE to QUORUM, while the partition has a majority. A failover then loses no
   * piece that was answered, so none has to be repeated over later writes.
   */
  levelFor(partition: number): string[] {
    const { store, caller } = this.procedure;
    if ((caller.consistency ?? store.consistency) !== 'one' || store.replicas === 1) return [];
    const routing = this.routing();
    const owners = routing?.ownersOf(partition).slice(0, store.replicas) ?? [];
    const reachable = owners.filter((node) => routing?.reachable[node] === 1);
    return 2 * reachable.length > owners.length ? ['CONSISTENCY', 'QUORUM'] : [];
  }
}
