/**
 * The cuts that backups have on this node, with their leases and their common bounds. See docs/internals/backup.md.
 *
 * Before a cut is taken, its errors are TRYAGAIN, because the client can begin another one. Afterwards they are final.
 */
import { type Cuts, hcCut } from '#libs/commands';
import type { Clock, Logger, Rng } from '#libs/foundation/ports';
import type { OperationsReader } from '#libs/protocol/wire';
import type { OperationScope } from '../keyspace/operation-scope.js';
import type { NodeStores } from '../node/node-stores.js';
import type { ShardClock } from '../stores/shard-clock.js';
import { CUT_BOUNDS } from './cut-bounds.js';
import { Cut } from './cut.js';
import { CutFailure } from './entry-encoder.js';

const LOST_CUT = 'ERR the cut is lost';
const UNKNOWN_CUT = 'a partition has moved or failed over, its node has restarted, or the lease has expired';

export interface NodeCutsParts {
  readonly ports: { readonly clock: Clock; readonly rng: Rng; readonly logger: Logger };
  readonly stores: NodeStores;
  readonly shardClock: ShardClock;
}

export class NodeCuts {
  /** Whether the node must hold the operations that arrive, in their order. */
  isPaused = false;
  private readonly cuts = new Map<string, Cut>();
  /** By store id, the time at which its confined users have their whole burst of pauses again. */
  private readonly restedAtMs = new Map<number, number>();
  private heldOperations = 0;
  private heldBytes = 0;
  /** Identifies this process to an archiver. */
  private run: number | undefined;

  constructor(private readonly parts: NodeCutsParts) {}

  /** The number of cuts that have not ended or failed. */
  get count(): number {
    return this.live().length;
  }

  /** The cuts of confined users do not count, because a team must not delay the changes of other stores. */
  get isIdle(): boolean {
    return this.live().every(({ owner }) => owner !== undefined);
  }

  /** The memory that the cuts have taken for entries that changed before they were read. */
  get savedBytes(): number {
    let bytes = 0;
    for (const cut of this.cuts.values()) bytes += cut.savedBytes;
    return bytes;
  }

  /** Call this for an operation that is about to be held. Returns true if it must run at once instead. */
  letsPass({ commandId, recordLength }: OperationsReader): boolean {
    if (commandId === hcCut.id) return true;
    if (!this.isPaused) return false;
    this.heldBytes += recordLength;
    if (++this.heldOperations > CUT_BOUNDS.maxHeldOperations || this.heldBytes > CUT_BOUNDS.maxHeldBytes) {
      for (const cut of this.paused()) cut.fail(new CutFailure('too many operations were waiting for it'));
    }
    return false;
  }

  /** Enforces the leases. The caller then runs the operations that an expired pause has held. */
  tick(nowMs: number): void {
    for (const [id, cut] of this.cuts) {
      if (cut.stage === 'paused' && nowMs - cut.pausedAtMs >= CUT_BOUNDS.pauseLeaseMs) {
        cut.fail(new CutFailure(`not all storage nodes paused within ${CUT_BOUNDS.pauseLeaseMs} ms`));
      }
      if (nowMs - cut.usedAtMs >= (cut.stage === 'open' ? CUT_BOUNDS.openLeaseMs : CUT_BOUNDS.leaseMs))
        this.expire(id, cut);
    }
  }

  /** Returns the view for the current operation. */
  of(scope: OperationScope): Cuts {
    const { ownership, store, nowMs } = scope;
    const partitions = Array.from(scope.partitions.subarray(0, scope.partitionCount));
    const monotonicMs = this.parts.ports.clock.monotonicMs();
    return {
      open: (id, storeIds, isConfined) =>
        this.open(id, storeIds, isConfined ? storeIds[0] : undefined) ??
        this.prepare(id, (cut) => void cut.checkHeld(partitions, ownership)),
      pause: (id) =>
        this.prepare(id, (cut) => {
          if (cut.stage === 'open') this.countPause(cut, monotonicMs);
          return cut.pause(partitions, ownership, monotonicMs);
        }),
      take: (id, decided) =>
        this.prepare(id, (cut) => {
          cut.checkEpochs(partitions, ownership);
          cut.take(decided, { nowMs, aheadMs: this.parts.shardClock.aheadMs });
          return undefined;
        }),
      fix: (id, storeId, keys) =>
        this.open(id, [storeId]) ?? this.prepare(id, (cut) => cut.fix(partitions, ownership, keys)),
      logs: (id, storeId) =>
        this.use(id, LOST_CUT, (cut) => {
          cut.checkEpochs(partitions, ownership);
          return cut.logs(storeId, partitions, (this.run ??= this.parts.ports.rng.nextU32()));
        }),
      renew: (id) => void this.use(id, '', () => undefined),
      end: (id) => this.end(id),
      read: (id, index, selection) =>
        this.use(id, LOST_CUT, (cut) => {
          cut.checkEpochs(partitions, ownership);
          return cut.shardToRead(store, partitions[0], monotonicMs).read(index, selection);
        }),
    };
  }

  private open(id: string, storeIds: readonly number[], owner?: number): string | undefined {
    const { cuts } = this;
    const { stores, ports } = this.parts;
    if (cuts.has(id)) return undefined;
    if (id.length > CUT_BOUNDS.maxIdLength) return `ERR the id exceeds ${CUT_BOUNDS.maxIdLength} bytes`;
    const nowMs = ports.clock.monotonicMs();
    const waitMs = owner === undefined ? 0 : this.nextPauseAtMs(owner) - nowMs;
    if (waitMs > 0) return `TRYAGAIN the store has had too many backups; wait ${Math.ceil(waitMs / 1_000)} s`;
    const maxCuts = owner === undefined ? CUT_BOUNDS.maxCuts : CUT_BOUNDS.maxConfinedCuts;
    const peers = [...cuts].filter(([, other]) => other.owner === owner);
    let count = peers.length;
    for (const [otherId, other] of peers) {
      const isReplaceable = other.stage === 'failed' || other.usedAtMs <= nowMs - CUT_BOUNDS.replaceableAfterMs;
      if (count < maxCuts || !isReplaceable) continue;
      this.expire(otherId, other);
      count--;
    }
    if (count >= maxCuts) return `BUSY ${maxCuts} backups or exports are in progress`;
    const cut = new Cut({
      stores: stores.byId,
      storeIds,
      owner,
      hashSeed: ports.rng.nextU32(),
      onGrowth: () => this.checkMemory(),
      onFailed: (error) => this.onFailed(error),
    });
    cuts.set(id, cut);
    return undefined;
  }

  private nextPauseAtMs(owner: number): number {
    const { confinedPauseBurst, confinedPauseIntervalMs } = CUT_BOUNDS;
    return (this.restedAtMs.get(owner) ?? -Infinity) - (confinedPauseBurst - 1) * confinedPauseIntervalMs;
  }

  private countPause({ owner }: Cut, nowMs: number): void {
    if (owner === undefined) return;
    const fromMs = Math.max(nowMs, this.restedAtMs.get(owner) ?? nowMs);
    this.restedAtMs.set(owner, fromMs + CUT_BOUNDS.confinedPauseIntervalMs);
  }

  private expire(id: string, cut: Cut): void {
    cut.fail(new CutFailure('its client has stopped renewing the lease'));
    this.cuts.delete(id);
  }

  private end(id: string): void {
    this.cuts.get(id)?.release();
    this.cuts.delete(id);
    this.updatePause();
  }

  private prepare<T>(id: string, step: (cut: Cut) => T): T | string {
    const result = this.use(id, 'TRYAGAIN the cut was not taken', step);
    this.updatePause();
    return result;
  }

  /** Renews the cut's lease and runs the action. If the cut fails or has failed, returns an error with the reason. */
  private use<T>(id: string, errorStart: string, action: (cut: Cut) => T): T | string {
    const cut = this.cuts.get(id);
    if (cut === undefined) return `${errorStart}: ${UNKNOWN_CUT}`;
    cut.usedAtMs = this.parts.ports.clock.monotonicMs();
    let result!: T;
    cut.guard(() => (result = action(cut)));
    return cut.stage === 'failed' ? `${errorStart}: ${cut.failure}` : result;
  }

  /** Fails the largest cut, which is usually one whose client is slow or gone. Those of confined users fail first. */
  private checkMemory(): void {
    const { minSavedBytes, savedShare } = CUT_BOUNDS;
    const maxBytes = Math.floor(Math.max(minSavedBytes, savedShare * this.parts.stores.memory.limitBytes));
    if (this.savedBytes <= maxBytes) return;
    const bySize = this.live().toSorted((a, b) => b.savedBytes - a.savedBytes);
    const largest = bySize.find(({ owner, savedBytes }) => owner !== undefined && savedBytes > 0) ?? bySize[0];
    largest.fail(new CutFailure(`more than ${maxBytes} bytes on one storage node changed before they were read`));
  }

  private onFailed(error: Error): void {
    const { logger } = this.parts.ports;
    if (error instanceof CutFailure)
      logger.log('WARN', 'STORAGE_ENGINE', `the cut of a backup has failed: ${error.message}`);
    else logger.log('ERROR', 'STORAGE_ENGINE', 'the cut of a backup has failed', { error });
    this.updatePause();
  }

  private updatePause(): void {
    this.isPaused = this.paused().length > 0;
    if (!this.isPaused) this.heldOperations = this.heldBytes = 0;
  }

  private paused(): Cut[] {
    return this.live().filter(({ stage }) => stage === 'paused');
  }

  private live(): Cut[] {
    return [...this.cuts.values()].filter(({ stage }) => stage !== 'failed');
  }
}
