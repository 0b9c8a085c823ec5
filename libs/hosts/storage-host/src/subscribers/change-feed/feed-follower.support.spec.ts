/** Reads a store's changes from several storage nodes, as gateways do for their clients. */
import { readableChange, type ReadableChange } from '#libs/commands';
import {
  type ChangeId,
  ChangeReader,
  type ChangesAnswer,
  compareIds,
  decodeChangesAnswer,
  encodeChangesAsked,
  FIRST_ID,
  mergeAnswers,
} from '#libs/data/change-feed';
import { SUBJECTS, type StorageBench } from '../../storage-bench.support.spec.js';

export class FeedFollower {
  readonly changes: ReadableChange[] = [];
  after: ChangeId = FIRST_ID;
  /** The id from which changes are available. Undefined if none are missing. */
  trimmed: ChangeId | undefined;
  private readonly bus = this.bench.network.bus();

  constructor(private readonly bench: StorageBench) {}

  get keys(): (string | undefined)[] {
    return this.changes.map(({ key }) => key);
  }

  /** Polls these nodes once. All of them must answer. */
  poll(nodes: readonly string[], storeId = 0): void {
    const question = encodeChangesAsked({ storeId, after: this.after, maxBytes: 1_000_000 });
    const answers = new Map<string, ChangesAnswer>();
    for (const node of nodes) {
      this.bus.request(SUBJECTS.changesOf(node), question, 1_000, (outcome) => {
        if (outcome.ok) answers.set(node, decodeChangesAnswer(outcome.message.payload.slice()));
      });
    }
    this.bench.network.settle();
    if (answers.size < nodes.length) return;
    const merged = mergeAnswers(answers, this.after);
    if (!merged.ok) {
      if (compareIds(this.after, FIRST_ID) > 0) this.trimmed = merged.first;
      this.after = merged.first;
      return this.poll(nodes, storeId);
    }
    const reader = new ChangeReader();
    reader.open(merged.changes);
    while (reader.advance()) this.changes.push(readableChange(reader, 'default'));
    this.after = merged.upTo;
  }
}
