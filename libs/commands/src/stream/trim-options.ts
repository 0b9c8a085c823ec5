/** The trimming options of XADD and XTRIM, and how many entries they remove. */
import { errorText } from '#libs/foundation/kernel';
import { integerArgument } from '../arguments/number-arguments.js';
import { argumentIs, type Request } from '../arguments/request.js';
import type { ArgumentDoc } from '../table/command-row.js';
import { NODE_BYTES, NODE_ENTRIES } from './redis-nodes.js';
import {
  isReferenced,
  policyArgument,
  type ReferencePolicy,
  removeReferences,
  unreferencedRanges,
} from './references.js';
import type { StreamChanges } from './stream-changes.js';
import { compareIds, idArgument, INVALID_ID, type StreamId } from './stream-id.js';
import type { RankRange, Stream } from './stream.js';

const DEFAULT_TRIM_LIMIT = 100 * NODE_ENTRIES;
/** A trim reads at most about this many entries to find the end of a node. It assumes that earlier nodes are full. */
const MAX_MEASURED_ENTRIES = DEFAULT_TRIM_LIMIT;

export const TRIM_DIFFERENCE = `With \`~\`, entries are removed in nodes of ${NODE_ENTRIES} entries or ${NODE_BYTES} bytes, which are the defaults of Redis. With DELREF or ACKED, \`~\` only sets a limit, which counts single entries.`;

export const TRIM_ARGUMENT: ArgumentDoc = {
  name: 'trim',
  type: 'block',
  arguments: [
    {
      name: 'strategy',
      type: 'oneof',
      arguments: [
        { name: 'maxlen', type: 'pure-token', token: 'MAXLEN' },
        { name: 'minid', type: 'pure-token', token: 'MINID', since: '6.2.0' },
      ],
    },
    {
      name: 'operator',
      type: 'oneof',
      optional: true,
      arguments: [
        { name: 'equal', type: 'pure-token', token: '=' },
        { name: 'approximately', type: 'pure-token', token: '~' },
      ],
    },
    { name: 'threshold', type: 'string' },
    { name: 'count', type: 'integer', token: 'LIMIT', since: '6.2.0', optional: true },
  ],
};

export interface TrimPlan {
  /** The existing entries to remove, in ascending order. No range is empty. */
  readonly older: readonly RankRange[];
  /** Whether the entry that is being added is trimmed at once. */
  readonly removesAdded: boolean;
  /** The new value of `Stream.firstNodeEntries`, or 0 if it was not measured. */
  readonly firstNodeEntries: number;
}

const NO_TRIM: TrimPlan = { older: [], removesAdded: false, firstNodeEntries: 0 };

export class TrimOptions {
  policy: ReferencePolicy | undefined;
  private maxLength: number | undefined;
  private minId: StreamId | undefined;
  private isApproximate = false;
  private limit: number | undefined;

  private get hasStrategy(): boolean {
    return this.maxLength !== undefined || this.minId !== undefined;
  }

  /** Reads the option at `index`. Returns the index after it, `index` if no trimming option is there, or an error. */
  read(request: Request, index: number): number | string {
    const hasValue = index + 1 < request.count;
    const isMaxLength = hasValue && argumentIs(request, index, 'maxlen');
    if (!isMaxLength && !(hasValue && argumentIs(request, index, 'minid'))) return this.readModifier(request, index);
    if (this.hasStrategy) return 'ERR syntax error, MAXLEN and MINID options at the same time are not compatible';
    let at = index + 1;
    if (at + 1 < request.count) {
      this.isApproximate = argumentIs(request, at, '~');
      if (this.isApproximate || argumentIs(request, at, '=')) at++;
    }
    if (!isMaxLength) {
      this.minId = idArgument(request, at);
      return this.minId === undefined ? INVALID_ID : at + 1;
    }
    this.maxLength = integerArgument(request, at);
    if (this.maxLength === undefined) return errorText('NOT_AN_INTEGER');
    return this.maxLength < 0 ? 'ERR The MAXLEN argument must be >= 0.' : at + 1;
  }

  /** Returns the error for an invalid combination of options, if any. */
  conflict(needsStrategy: boolean): string | undefined {
    const { limit, hasStrategy } = this;
    if (!hasStrategy && limit !== undefined && limit > 0) {
      return 'ERR syntax error, LIMIT cannot be used without specifying a trimming strategy';
    }
    if (!hasStrategy && needsStrategy) return 'ERR syntax error, XTRIM must be called with a trimming strategy';
    if (limit === undefined || this.isApproximate) return undefined;
    return 'ERR syntax error, LIMIT cannot be used without the special ~ option';
  }

  /**
   * Decides what to remove from the stream. `addedId` is the id of the entry that XADD is about to append, and
   * `addedBytes` the length of its fields and values.
   */
  plan(stream: Stream, addedId?: StreamId, addedBytes = 0): TrimPlan {
    const { maxLength, minId } = this;
    if (!this.hasStrategy) return NO_TRIM;
    const isByNodes = this.isApproximate && (this.policy === undefined || this.policy === 'keepref');
    const knownNode = isByNodes ? stream.firstNodeEntries : 0;
    if (maxLength !== undefined && stream.maxLength + 1 - maxLength < Math.max(1, knownNode)) return NO_TRIM;
    const { rank, count } = stream.entries();
    const length = addedId === undefined ? count : count + 1;
    let kept = Math.min(length, maxLength ?? length);
    if (minId !== undefined) {
      kept = stream.entries(minId).count + (addedId !== undefined && compareIds(addedId, minId) >= 0 ? 1 : 0);
      // Redis keeps a node whose last id is not below MINID, even if that entry has been deleted.
      if (kept === 0 && isByNodes && compareIds(stream.header().maxDeletedId, minId) >= 0) kept = 1;
    }
    let removed = this.withinLimit(length - kept);
    if (removed < Math.max(1, knownNode)) return NO_TRIM;
    if (this.policy === 'acked') return this.planAcknowledged(stream, removed, addedId);
    let firstNodeEntries = 0;
    if (isByNodes && removed < length) {
      const assumed = removed - (removed % NODE_ENTRIES) - MAX_MEASURED_ENTRIES;
      const skipped = assumed > 0 ? assumed : knownNode;
      const range = { rank: rank + skipped, count: removed - skipped };
      const whole = stream.wholeNodes(range, addedBytes, addedId !== undefined);
      removed = skipped + whole.count;
      firstNodeEntries = whole.nextNodeEntries;
    }
    const older = Math.min(removed, count);
    return { older: older === 0 ? [] : [{ rank, count: older }], removesAdded: removed > count, firstNodeEntries };
  }

  /** Adds the removals of a plan to the changes, of which they must be the first. Returns the number of entries. */
  apply(stream: Stream, { older, firstNodeEntries }: TrimPlan, changes: StreamChanges): number {
    let removed = 0;
    for (let i = older.length - 1; i >= 0; i--) {
      changes.removeEntries(stream, older[i]);
      removed += older[i].count;
    }
    if (this.policy === 'delref') for (const range of older) removeReferences(stream, changes, range);
    if (firstNodeEntries > 0) changes.setFirstNodeEntries(firstNodeEntries);
    return removed;
  }

  /** MAXLEN removes later entries in place of those that a group still refers to. */
  private planAcknowledged(stream: Stream, limit: number, addedId: StreamId | undefined): TrimPlan {
    const { minId } = this;
    const older = unreferencedRanges(stream, minId === undefined ? Infinity : stream.entries(minId).rank, limit);
    const removesAdded =
      addedId !== undefined &&
      older.reduce((sum, { count }) => sum + count, 0) < limit &&
      (minId === undefined || compareIds(addedId, minId) < 0) &&
      !isReferenced(stream, stream.groups(), addedId);
    return { older, removesAdded, firstNodeEntries: 0 };
  }

  private withinLimit(excess: number): number {
    if (!this.isApproximate) return excess;
    const { limit = DEFAULT_TRIM_LIMIT } = this;
    return limit === 0 ? excess : Math.min(excess, limit);
  }

  private readModifier(request: Request, index: number): number | string {
    if (index + 1 < request.count && argumentIs(request, index, 'limit')) return this.readLimit(request, index + 1);
    if (this.policy !== undefined) return index;
    this.policy = policyArgument(request, index);
    return this.policy === undefined ? index : index + 1;
  }

  private readLimit(request: Request, index: number): number | string {
    this.limit = integerArgument(request, index);
    if (this.limit === undefined) return errorText('NOT_AN_INTEGER');
    return this.limit < 0 ? 'ERR The LIMIT argument must be >= 0.' : index + 1;
  }
}
