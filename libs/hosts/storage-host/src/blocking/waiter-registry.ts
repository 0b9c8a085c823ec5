/**
 * The blocked clients that are registered with this primary. A registration is a lease in memory only: its gateway renews
 * it, and registers again when a partition's route changes.
 */
import { type BlockingForm, type Request, requestOfWords, wordsOf } from '#libs/commands';
import { BOUNDS, crc32 } from '#libs/foundation/kernel';
import type { Clock } from '#libs/foundation/ports';
import type { Attempt } from '#libs/protocol/wire';
import type { OperationScope } from '../keyspace/operation-scope.js';
import { keyName } from '../stores/key-name.js';
import { type Registration, WaiterLine } from './waiter-line.js';

export class WaiterRegistry {
  /** The lines whose first waiters may need a hint. */
  readonly changed = new Set<WaiterLine>();
  /** The registrations whose hint is neither answered nor overdue. */
  readonly hinted = new Set<Registration>();
  private readonly lines = new Map<string, WaiterLine>();
  /** The lines by {@link hashOf} their key, so that a write finds them without allocating. */
  private readonly byHash = new Map<number, Set<WaiterLine>>();
  /** By gateway incarnation and waiter, then by target. */
  private readonly waiters = new Map<string, Map<number, Registration>>();
  /** In the order in which the leases end. */
  private readonly leases = new Set<Registration>();
  private bytes = 0;

  /** Leases use the monotonic time, so that a jump of the wall clock does not end them. */
  constructor(private readonly clock: Clock) {}

  get size(): number {
    return this.leases.size;
  }

  find({ incarnation, waiter, target }: Attempt): Registration | undefined {
    return this.waiters.get(`${incarnation}:${waiter}`)?.get(target);
  }

  /** Whether any request of the attempt's waiter is registered. */
  has({ incarnation, waiter }: Attempt): boolean {
    return this.waiters.has(`${incarnation}:${waiter}`);
  }

  /** Returns the line in which the operation would wait for one of its keys, if that line has waiters. */
  lineAt(scope: OperationScope, form: BlockingForm, keyIndex: number): WaiterLine | undefined {
    return this.lines.size === 0 ? undefined : this.lines.get(lineName(scope, form, keyIndex));
  }

  /** Registers the operation, or renews its lease and keeps its place. Returns false if the registry is full. */
  register(scope: OperationScope, form: BlockingForm, attempt: Attempt, pinned: readonly Uint8Array[]): boolean {
    const words = wordsOf(scope.request);
    const request = requestOfWords([...words.slice(0, words.length - pinned.length), ...pinned]);
    const registration = this.find(attempt) ?? this.add(scope, form, attempt, request);
    if (registration === undefined) return false;
    registration.request = request;
    registration.renewedAtMs = this.clock.monotonicMs();
    registration.hintedAtMs = undefined;
    registration.isLate = false;
    this.hinted.delete(registration);
    this.leases.delete(registration);
    this.leases.add(registration);
    for (const line of registration.lines) this.changed.add(line);
    return true;
  }

  /** Removes all registrations of a waiter, so that its hints pass to the next ones. */
  cancel(incarnation: number, waiter: number): void {
    if (this.waiters.size === 0) return;
    for (const registration of this.waiters.get(`${incarnation}:${waiter}`)?.values() ?? []) this.remove(registration);
  }

  expire(): void {
    const nowMs = this.clock.monotonicMs();
    for (const registration of this.leases) {
      if (registration.renewedAtMs + BOUNDS.waiterLeaseMs > nowMs) return;
      this.remove(registration);
    }
  }

  /** Marks the lines of a key as changed. It also marks those of other databases and stores, which is harmless. */
  onKeyChanged(key: Uint8Array, offset: number, length: number): void {
    const lines = this.byHash.get(hashOf(key, offset, length));
    if (lines !== undefined) for (const line of lines) this.changed.add(line);
  }

  onAllChanged(): void {
    for (const line of this.lines.values()) this.changed.add(line);
  }

  private add(scope: OperationScope, form: BlockingForm, attempt: Attempt, request: Request): Registration | undefined {
    const keys = form.awaitedKeys(request);
    const bytes = request.buffer.length + keys.length * BOUNDS.blockedKeyBytes;
    if (this.bytes + bytes > BOUNDS.maxRegisteredWaiterBytes) return undefined;
    this.bytes += bytes;
    const lines = new Set<WaiterLine>();
    const state = { renewedAtMs: 0, hintedAtMs: undefined, isLate: false };
    const registration: Registration = { attempt, form, request, lines, bytes, ...state };
    for (const keyIndex of keys) {
      const line = this.lineAt(scope, form, keyIndex) ?? this.openLine(scope, form, keyIndex);
      line.join(registration, keyIndex);
      lines.add(line);
    }
    const name = `${attempt.incarnation}:${attempt.waiter}`;
    this.waiters.set(name, (this.waiters.get(name) ?? new Map()).set(attempt.target, registration));
    return registration;
  }

  private openLine(scope: OperationScope, form: BlockingForm, keyIndex: number): WaiterLine {
    const { request, store, database } = scope;
    const line = new WaiterLine({
      name: lineName(scope, form, keyIndex),
      hash: hashOf(request.buffer, request.offsets[keyIndex], request.lengths[keyIndex]),
      storeId: store.definition.id,
      database,
      partition: scope.partitionOf(keyIndex),
      isShared: form.line(request) === undefined,
      dependsOnTime: form.dependsOnTime?.(request) === true,
    });
    const { name, hash } = line.key;
    this.lines.set(name, line);
    this.byHash.set(hash, (this.byHash.get(hash) ?? new Set<WaiterLine>()).add(line));
    return line;
  }

  private remove(registration: Registration): void {
    const { incarnation, waiter, target } = registration.attempt;
    const name = `${incarnation}:${waiter}`;
    const targets = this.waiters.get(name)!;
    targets.delete(target);
    if (targets.size === 0) this.waiters.delete(name);
    this.leases.delete(registration);
    this.hinted.delete(registration);
    this.bytes -= registration.bytes;
    for (const line of registration.lines) {
      line.leave(registration);
      if (line.size > 0) this.changed.add(line);
      else this.closeLine(line);
    }
  }

  private closeLine(line: WaiterLine): void {
    const { name, hash } = line.key;
    const lines = this.byHash.get(hash)!;
    lines.delete(line);
    if (lines.size === 0) this.byHash.delete(hash);
    this.lines.delete(name);
    this.changed.delete(line);
  }
}

function lineName({ store, database, request }: OperationScope, form: BlockingForm, keyIndex: number): string {
  const line = form.line(request) ?? '';
  const { buffer, offsets, lengths } = request;
  return `${line.length}:${line}${keyName(store.definition.id, database, buffer, offsets[keyIndex], lengths[keyIndex])}`;
}

/** 30 bits, so that the result is a small integer. */
function hashOf(key: Uint8Array, offset: number, length: number): number {
  return crc32(key, offset, length) >>> 2;
}
