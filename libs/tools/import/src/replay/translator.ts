/** Decides what each command of the source means for the target. */
import { SLOT_COUNT } from '#libs/foundation/kernel';
import { RdbError, type StreamCommand, type Words, wordsOf } from '#libs/protocol/rdb';
import { encodeCommand } from '#libs/protocol/resp';
import { type Place, ToolError } from '#libs/tools/client';
import { MAX_LISTED_KEYS } from '#libs/tools/keys';
import { describe, type Write } from './batch-writer.js';
import { type EmptiedDocuments, keepingDocument } from './emptied-documents.js';
import type { ReplayTarget } from './replay-target.js';
import { rewriteCommand } from './rewrite-command.js';
import { isKnown, type Share, slotsOfCommand } from './share.js';
import { textOf } from './word-text.js';

export type SlotRange = readonly [first: number, last: number];

/** A change that cannot be part of a transaction at the target. */
export type Action =
  | { readonly kind: 'flush'; readonly places: readonly Place[] }
  | { readonly kind: 'trim'; readonly ranges: SlotRange[] }
  | { readonly kind: 'swap'; readonly write: Write; readonly other: Place }
  | { readonly kind: 'function'; readonly words: readonly Uint8Array[] };

export type Step = Write | Action;

/** The subcommands that are known to change no keys. */
const HARMLESS: ReadonlySet<string> = new Set([
  'REPLCONF GETACK',
  'SCRIPT LOAD',
  'SCRIPT FLUSH',
  'CLUSTER SETSLOT',
  'CLUSTER SYNCSLOTS',
]);
/** The commands of modules other than JSON, of Redis's arrays, vector sets and protection from eviction, and of Valkey's path hashes. */
const UNSUPPORTED = /^(?:(?!JSON\.).+\..+|AR[A-Z]+|PH(?:M?SET|DEL[A-Z]*)|BLESS|VADD|VREM|VSETATTR)$/;
const FLUSH_SLOT = 'CLUSTER FLUSHSLOT';
const SENTINEL_CHANNEL = '__SENTINEL__:HELLO';

export class Translator {
  /** The source's rule. Undefined while it is unknown and no command has depended on it. */
  emptiedDocuments: EmptiedDocuments | undefined;
  private readonly skipped = new Set<string>();

  constructor(
    private readonly target: ReplayTarget,
    private readonly share: Share,
    private readonly warn: (text: string) => void,
  ) {}

  /** Appends the steps of the command. */
  translate(command: StreamCommand, steps: Step[]): void {
    const { name, bytes } = command;
    const { scope, options } = this.target;
    switch (name) {
      case 'PING':
        return;
      case 'CLUSTER':
      case 'REPLCONF':
      case 'SCRIPT':
        return translateSubcommand(command, steps);
      case 'FUNCTION':
        return void steps.push({ kind: 'function', words: wordsOf(command) });
      case 'FLUSHALL':
        return void steps.push({ kind: 'flush', places: scope.places });
      case 'PUBLISH':
      case 'SPUBLISH':
        // Channels belong to no database, so the imports of several databases would each repeat a message.
        if (scope.database !== undefined || textOf(wordsOf(command)[1]) === SENTINEL_CHANNEL) return;
        return void steps.push({ place: scope.markerPlace, bytes });
      case 'SWAPDB':
        return this.swap(command, steps);
      case 'TRIMSLOTS':
        return void steps.push({ kind: 'trim', ranges: trimmedSlots(command) });
      default:
    }
    if (this.isForeign(command)) return;
    if (name === 'MOVE' || name === 'COPY') return this.transfer(command, steps);
    const place = scope.placeOf(command.database);
    if (place === undefined) {
      // An unknown command may reach beyond the selected database, as FLUSHALL does.
      if (isKnown(command) || UNSUPPORTED.test(name)) return;
      throw unknownEffect(name);
    }
    if (name === 'FLUSHDB') return void steps.push({ kind: 'flush', places: [place] });
    if (options.skipUnsupported === true && UNSUPPORTED.test(name)) return this.skip(name);
    try {
      const rewritten = this.rewriteDeletion(command) ?? rewriteCommand(command, this.target);
      if (rewritten === undefined) steps.push({ place, bytes });
      else for (const words of rewritten) steps.push({ place, bytes: encodeCommand(words) });
    } catch (error) {
      if (!(error instanceof RdbError)) throw error;
      throw new ToolError(`cannot apply ${describe({ place, bytes })}: ${error.message}`);
    }
  }

  /**
   * Whether the command writes to a slot that the primary is receiving. The streams of two primaries have no common
   * order, so only the one of the slot's owner is applied.
   */
  private isForeign(command: StreamCommand): boolean {
    const { ownsSlot } = this.share;
    return ownsSlot !== undefined && !slotsOfCommand(command).every(ownsSlot);
  }

  private rewriteDeletion(command: StreamCommand): Words[] | undefined {
    const words = this.emptiedDocuments === 'deleted' ? undefined : keepingDocument(command);
    if (words === undefined) return undefined;
    if (this.emptiedDocuments === undefined) {
      this.warn(
        "The source's version is unknown. Assuming that JSON.DEL keeps an emptied document, as before Redis 8.",
      );
      this.emptiedDocuments = 'kept';
    }
    return [words];
  }

  private swap(command: StreamCommand, steps: Step[]): void {
    const databases = wordsOf(command).slice(1).map(numberOf);
    const [first, second] = databases.map((database) => this.target.scope.placeOf(database));
    if (first === second) return;
    if (first === undefined || second === undefined) throw needsOtherDatabase('SWAPDB');
    steps.push({ kind: 'swap', write: { place: first, bytes: command.bytes }, other: second });
  }

  /** MOVE and COPY can name a second database. */
  private transfer(command: StreamCommand, steps: Step[]): void {
    const { name, database, bytes } = command;
    const words = wordsOf(command);
    const option = name === 'MOVE' ? 1 : words.findIndex((word, i) => i > 2 && textOf(word) === 'DB');
    const from = this.target.scope.placeOf(database);
    const to = option < 0 ? from : this.target.scope.placeOf(numberOf(words[option + 1]));
    if (from === undefined) {
      if (to !== undefined) throw needsOtherDatabase(describe({ place: { store: 'default', database }, bytes }));
    } else if (to === undefined) {
      if (name === 'MOVE') steps.push({ place: from, bytes: encodeCommand(['DEL', words[1]]) });
    } else if (name === 'MOVE' && words.length === 4 && textOf(words[3]) === 'REPLACE') {
      // Valkey 9.2 propagates the command only if it has moved the key.
      steps.push({ place: to, bytes: encodeCommand(['DEL', words[1]]) });
      steps.push({ place: from, bytes: encodeCommand(words.slice(0, 3)) });
    } else {
      const isWithin = name === 'COPY' && option >= 0 && from === to;
      steps.push({ place: from, bytes: isWithin ? encodeCommand(words.toSpliced(option, 2)) : bytes });
    }
  }

  private skip(name: string): void {
    if (this.skipped.has(name) || this.skipped.size >= MAX_LISTED_KEYS) return;
    this.skipped.add(name);
    this.warn(`Skipping all ${name} commands.`);
  }
}

/** Whether a replay knows what to do with the command. It can still fail on its keys. */
export function isReplayable(command: StreamCommand): boolean {
  const { name } = command;
  if (name !== 'CLUSTER' && name !== 'REPLCONF' && name !== 'SCRIPT') return name === 'TRIMSLOTS' || isKnown(command);
  return subcommandOf(command) === FLUSH_SLOT || HARMLESS.has(subcommandOf(command));
}

function subcommandOf(command: StreamCommand): string {
  return `${command.name} ${textOf(wordsOf(command)[1])}`.trimEnd();
}

function numberOf(word: Uint8Array): number {
  return Number(textOf(word));
}

function translateSubcommand(command: StreamCommand, steps: Step[]): void {
  const words = wordsOf(command);
  const name = subcommandOf(command);
  if (HARMLESS.has(name)) return;
  if (name !== FLUSH_SLOT) throw unknownEffect(name);
  if (!isSlot(words[2])) throw new ToolError(`cannot apply ${name}: its slot is not valid`);
  steps.push({ kind: 'trim', ranges: [[numberOf(words[2]), numberOf(words[2])]] });
}

function isSlot(word: Uint8Array): boolean {
  return /^\d+$/.test(textOf(word)) && numberOf(word) < SLOT_COUNT;
}

/** Redis deletes the keys of migrated slots with `TRIMSLOTS RANGES count first last [first last ...]`. */
function trimmedSlots(command: StreamCommand): SlotRange[] {
  const words = wordsOf(command);
  const [count, ...bounds] = words.slice(2).map(numberOf);
  if (textOf(words[1]) !== 'RANGES' || bounds.length !== 2 * count || !words.slice(3).every(isSlot)) {
    throw new ToolError('cannot apply TRIMSLOTS: its ranges are not valid');
  }
  return Array.from({ length: count }, (_, i) => [bounds[2 * i], bounds[2 * i + 1]]);
}

function unknownEffect(name: string): ToolError {
  return new ToolError(`cannot apply ${name}: its effect on the keys is unknown`);
}

function needsOtherDatabase(what: string): ToolError {
  return new ToolError(`cannot apply ${what}: it needs keys of a database that --database leaves out`);
}
