/**
 * How far a storage node's comparison of copies is, and the question for it, as frames: gateways ask, and may have a pass begin.
 *
 * REPAIR: 10: format version u8; 11: what to do u8, see {@link REPAIR_ACTIONS}; 12: store id u16, of `beginStore` alone.
 *
 * REPAIRING: 10: format version u8; 11: flags u8 (1: a pass is under way, 2: it is about one store); 12: that store's id u16; 14: passes
 * since the start u32; 18: shards of the pass, and how many of them are done, u32 each; 26: the figures of the pass, 64 bits each.
 */
import { DecodeError } from '#libs/foundation/kernel';
import { beginMessage, endMessage, expectEnd, FRAME_TYPES, openMessage } from '#libs/protocol/wire';

const WHAT = 'a message about repair';
const REPAIR_ACTIONS = { check: 0, begin: 1, beginStore: 2 } as const;
const FLAGS = { running: 1, oneStore: 2 } as const;

/** What comparing copies has come to, in entries. */
export interface RepairFigures {
  /** That were compared with the copies of all other owners. */
  compared: number;
  /** That were not the same everywhere. */
  different: number;
  healed: number;
  /** That could not be healed: people have been told. */
  unhealed: number;
  /** Shards that were left for the next pass, since an owner was away, or did not follow. */
  skippedShards: number;
}

const FIGURES = ['compared', 'different', 'healed', 'unhealed', 'skippedShards'] as const;

export function noFigures(): RepairFigures {
  return { compared: 0, different: 0, healed: 0, unhealed: 0, skippedShards: 0 };
}

export function addFigures(to: RepairFigures, figures: RepairFigures): void {
  for (const name of FIGURES) to[name] += figures[name];
}

/** `begin` says which store is to be compared, `all` of them, or that a pass that is under way is only looked at. */
export interface RepairAsked {
  readonly begin: 'nothing' | 'all' | number;
}

/** The pass that is under way, or the last one. */
export interface RepairReport {
  readonly isRunning: boolean;
  /** Undefined where it is about all stores. */
  readonly storeId: number | undefined;
  /** How many there have been; 0: none yet. */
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
