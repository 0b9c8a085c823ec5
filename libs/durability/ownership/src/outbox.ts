import { OWNERSHIP_BOUNDS } from './bounds.js';
import { encodeOwnership } from './message-encoder.js';
import type { FetchRequest, Release, RenewAnswer, RenewRequest, SealAnswer, SealRequest } from './messages.js';

export interface OutgoingFrame {
  readonly to: string;
  readonly frame: Uint8Array;
}

type Batch<T> = Map<string, Map<number, T>>;
interface Renewals<T> {
  readonly round: number;
  /** A round names each partition once. */
  readonly records: T[];
}

const NOTHING: readonly OutgoingFrame[] = [];

/**
 * Batches the messages for each node, so that one frame carries many partitions. Only the latest message per partition
 * is kept.
 */
export class Outbox {
  private readonly seals: Batch<SealRequest> = new Map();
  private readonly sealed: Batch<SealAnswer> = new Map();
  private readonly released: Batch<Release> = new Map();
  private readonly fetches: Batch<FetchRequest> = new Map();
  private readonly renewals = new Map<string, Renewals<RenewRequest>>();
  private readonly granted = new Map<string, Renewals<RenewAnswer>[]>();

  private readonly batches = [this.released, this.fetches, this.seals, this.sealed, this.renewals, this.granted];

  isEmpty = true;

  constructor(private readonly self: string) {}

  release(to: string, record: Release): void {
    this.put(this.released, to, record);
  }

  fetch(from: string, record: FetchRequest): void {
    this.put(this.fetches, from, record);
  }

  seal(to: string, record: SealRequest): void {
    this.put(this.seals, to, record);
  }

  answerSeal(to: string, record: SealAnswer): void {
    this.put(this.sealed, to, record);
  }

  renew(to: string, round: number, record: RenewRequest): void {
    let batch = this.renewals.get(to);
    if (batch === undefined || batch.round !== round) this.renewals.set(to, (batch = { round, records: [] }));
    batch.records.push(record);
    this.isEmpty = false;
  }

  answerRenewals(to: string, round: number, records: RenewAnswer[]): void {
    if (records.length === 0) return;
    this.isEmpty = false;
    const batch = { round, records };
    const waiting = this.granted.get(to);
    if (waiting === undefined) this.granted.set(to, [batch]);
    else waiting.push(batch);
  }

  /** Returns all batched messages as frames. */
  take(): readonly OutgoingFrame[] {
    if (this.isEmpty) return NOTHING;
    const { self: from } = this;
    const out: OutgoingFrame[] = [];
    const send = (to: string, frame: Uint8Array): void => void out.push({ to, frame });
    // Releases, which allow other nodes to seal, are sent before seal requests.
    for (const [to, records] of this.released) {
      for (const part of parts(records)) send(to, encodeOwnership({ type: 'released', from, records: part }));
    }
    for (const [to, records] of this.fetches) {
      for (const part of parts(records)) send(to, encodeOwnership({ type: 'fetch', from, records: part }));
    }
    for (const [to, records] of this.seals) {
      for (const part of parts(records)) send(to, encodeOwnership({ type: 'seal', from, records: part }));
    }
    for (const [to, records] of this.sealed) {
      for (const part of parts(records)) send(to, encodeOwnership({ type: 'sealed', from, records: part }));
    }
    for (const [to, { round, records }] of this.renewals) {
      for (const part of parts(records)) send(to, encodeOwnership({ type: 'renew', from, round, records: part }));
    }
    for (const [to, batches] of this.granted) {
      for (const { round, records } of batches) {
        for (const part of parts(records)) send(to, encodeOwnership({ type: 'granted', from, round, records: part }));
      }
    }
    for (const batch of this.batches) batch.clear();
    this.isEmpty = true;
    return out;
  }

  private put<T extends { readonly partition: number }>(batch: Batch<T>, to: string, record: T): void {
    const records = batch.get(to);
    if (records === undefined) batch.set(to, new Map([[record.partition, record]]));
    else records.set(record.partition, record);
    this.isEmpty = false;
  }
}

function* parts<T>(records: ReadonlyMap<number, T> | readonly T[]): Generator<T[]> {
  const all = [...records.values()];
  for (let at = 0; at < all.length; at += OWNERSHIP_BOUNDS.maxFrameRecords) {
    yield all.slice(at, at + OWNERSHIP_BOUNDS.maxFrameRecords);
  }
}
