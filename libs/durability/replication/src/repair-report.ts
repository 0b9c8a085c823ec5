/**
 * The frames with which a gateway queries a storage node's anti-entropy repair, and optionally starts a pass.
 *
 * REPAIR (request):
 *
 * | offset | field |
 * |---|---|
 * | 10 | format version u8 |
 * | 11 | action u8, see {@link REPAIR_ACTIONS} |
 * | 12 | store id u16, used only by `beginStore` |
 *
 * REPAIRING (report):
 *
 * | offset | field |
 * |---|---|
 * | 10 | format version u8 |
 * | 11 | flags u8: 1 a pass is running; 2 the pass covers one store |
 * | 12 | id of that store u16 |
 * | 14 | passes since the node started u32 |
 * | 18 | shards in the pass u32 |
 * | 22 | shards done u32 |
 * | 26 | counters of the pass, u64 each: compared, different, healed, unhealed, skipped shards |
 */
import { DecodeError } from '#libs/foundation/kernel';
import { beginMessage, endMessage, expectEnd, FRAME_TYPES, openMessage } from '#libs/protocol/wire';

const WHAT = 'a message about repair';
const REPAIR_ACTIONS = { check: 0, begin: 1, beginStore: 2 } as const;
const FLAGS = { running: 1, oneStore: 2 } as const;

/** The counters of a repair pass. All but `skippedShards` count entries. */
export interface RepairFigures {
  /** Entries compared with those of all other owners. */
  compared: number;
  /** Entries that differed between owners. */
  different: number;
  healed: number;
  /** Entries that could not be repaired. They have been reported to operators. */
  unhealed: number;
  /** Shards left for the next pass, because an owner was unavailable or not keeping up. */
  skippedShards: number;
}

const FIGURES = ['compared', 'different', 'healed', 'unhealed', 'skippedShards'] as const;

export function noFigures(): RepairFigures {
  return { compared: 0, different: 0, healed: 0, unhealed: 0, skippedShards: 0 };
}

export function addFigures(to: RepairFigures, figures: RepairFigures): void {
  for (const name of FIGURES) to[name] += figures[name];
}

/** A repair request. `begin` is the id of the store to repair, `all` for all stores, or `nothing` for a report only. */
export interface RepairAsked {
  readonly begin: 'nothing' | 'all' | number;
}

/** The status of the running repair pass, or of the last one. */
export interface RepairReport {
  readonly isRunning: boolean;
  /** Undefined if the pass covers all stores. */
  readonly storeId: number | undefined;
  /** The number of passes so far. 0 if there has been none. */
  readonly passes: number;
  readonly shards: number;
  readonly shardsDone: number;
  readonly figures: Readonly<RepairFigures>;
}

export function encodeRepairAsked({ begin }: RepairAsked): Uint8Array {
  const writer = beginMessage();
  writer.u8(
    begin === 'nothing' ? REPAIR_ACTIONS.check : begin === 'all' ? REPAIR_ACTIONS.begin : REPAIR_ACTIONS.beginStore,
  );
  writer.u16(typeof begin === 'number' ? begin : 0);
  return endMessage(writer, FRAME_TYPES.REPAIR);
}

/** Throws DecodeError. */
export function decodeRepairAsked(frame: Uint8Array): RepairAsked {
  const reader = openMessage(frame, FRAME_TYPES.REPAIR, WHAT);
  const [action, storeId] = [reader.u8(), reader.u16()];
  if (action > REPAIR_ACTIONS.beginStore || reader.remaining > 0)
    throw new DecodeError('unknown question about repair');
  if (action === REPAIR_ACTIONS.beginStore) return { begin: storeId };
  return { begin: action === REPAIR_ACTIONS.begin ? 'all' : 'nothing' };
}

export function encodeRepairReport(report: RepairReport): Uint8Array {
  const { isRunning, storeId, passes, shards, shardsDone, figures } = report;
  const writer = beginMessage();
  writer.u8((isRunning ? FLAGS.running : 0) | (storeId === undefined ? 0 : FLAGS.oneStore));
  writer.u16(storeId ?? 0);
  writer.u32(passes);
  writer.u32(shards);
  writer.u32(shardsDone);
  for (const name of FIGURES) writer.u53(figures[name]);
  return endMessage(writer, FRAME_TYPES.REPAIRING);
}

/** Throws DecodeError. */
export function decodeRepairReport(frame: Uint8Array): RepairReport {
  const reader = openMessage(frame, FRAME_TYPES.REPAIRING, WHAT);
  const [flags, storeId] = [reader.u8(), reader.u16()];
  const [passes, shards, shardsDone] = [reader.u32(), reader.u32(), reader.u32()];
  const figures = noFigures();
  for (const name of FIGURES) figures[name] = reader.u53();
  expectEnd(reader, WHAT);
  return {
    isRunning: (flags & FLAGS.running) !== 0,
    storeId: (flags & FLAGS.oneStore) === 0 ? undefined : storeId,
    passes,
    shards,
    shardsDone,
    figures,
  };
}
