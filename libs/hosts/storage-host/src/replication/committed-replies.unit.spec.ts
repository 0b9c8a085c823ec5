import fc from 'fast-check';
import { latin1Text } from '#libs/foundation/kernel';
import type { Bus } from '#libs/foundation/ports';
import { CommitTracker, REPLICATION_BOUNDS, WAIT_LEVELS } from '#libs/durability/replication';
import { ReplyWriter } from '#libs/protocol/resp';
import { beginReply, endReply, RepliesReader, REPLY_STATUS } from '#libs/protocol/wire';
import { GatewayLink } from '../gateways/gateway-link.js';
import { ReplyFrames } from '../gateways/reply-frames.js';
import { CommittedReplies } from './committed-replies.js';
import { WaitingReply } from './waiting-reply.js';

const GROUPS = [0, 1, 2];
const OWNERS = [0, 1, 2];
const TIMEOUT_MS = 100;

/** Mixes short and long replies. */
const textOf = (id: number): string => `${id};`.repeat(id % 3 === 0 ? 140 : 1);

/** A primary with valid leases, and the replies that its gateway receives. */
class Primary {
  readonly answers: [id: number, outcome: string][] = [];
  readonly sequences = GROUPS.map(() => 1);
  nowMs = 0;
  private readonly tracker = new CommitTracker(GROUPS.length, 0);
  private readonly leases = new Float64Array(GROUPS.length).fill(Infinity);
  private readonly frames = new ReplyFrames({ isDrained: false } as Bus);
  readonly replies = new CommittedReplies(this.tracker, this.leases, () => 1, this.frames);
  private readonly link = new GatewayLink('replies', 1, 2 ** 20, (frame) => this.receive(frame));
  private readonly writer = new ReplyWriter(0);

  constructor() {
    for (const group of GROUPS) this.tracker.lead(group, 1, OWNERS, []);
  }

  write(id: number, groups: readonly number[]): boolean {
    const { writer } = this;
    const at = beginReply(writer);
    writer.error(textOf(id));
    endReply(writer, at, id, REPLY_STATUS.executed);
    const { link } = this;
    const reply = Object.assign(new WaitingReply(), { link, incarnation: link.incarnation, operationId: id });
    for (const group of groups) reply.observed.add(group, ++this.sequences[group]);
    reply.hasChanged = true;
    reply.deadlineMs = this.nowMs + TIMEOUT_MS;
    return this.replies.add(reply, WAIT_LEVELS.quorum, writer, at);
  }

  commit(group: number): void {
    for (const owner of OWNERS) this.tracker.acknowledge(group, owner, this.sequences[group]);
    this.replies.release();
  }

  takeAnswers(): [number, string][] {
    this.replies.settle(this.nowMs);
    return this.answers.splice(0).sort(([a], [b]) => a - b);
  }

  private receive(frame: Uint8Array): boolean {
    const reader = new RepliesReader();
    reader.open(frame);
    while (reader.advance()) {
      const text = latin1Text(frame, reader.replyOffset + 1, reader.replyLength - 3);
      this.answers.push([reader.operationId, text === textOf(reader.operationId) ? 'own' : text.split(' ')[0]]);
    }
    return true;
  }
}

const STEP = fc.record({
  kind: fc.constantFrom('write', 'write', 'commit', 'abandon', 'wait'),
  groups: fc.shuffledSubarray(GROUPS, { minLength: 1 }),
});

describe('replies that wait for their commit', () => {
  it('are sent once: unchanged when all their groups commit, or as an error if one is abandoned or late', () => {
    fc.assert(
      fc.property(fc.array(STEP, { maxLength: 60, size: 'max' }), (steps) => {
        const primary = new Primary();
        const model = new Map<number, { missing: Set<number>; deadlineMs: number }>();
        steps.forEach(({ kind, groups }, id) => {
          const [group] = groups;
          if (kind === 'commit') primary.commit(group);
          else if (kind === 'abandon') primary.replies.abandon(group, primary.sequences[group]);
          else if (kind === 'wait') primary.nowMs += TIMEOUT_MS / 2;
          else {
            primary.write(id, groups);
            model.set(id, { missing: new Set(groups), deadlineMs: primary.nowMs + TIMEOUT_MS });
          }
          const expected: [number, string][] = [];
          for (const [each, { missing, deadlineMs }] of model) {
            if (kind === 'commit') missing.delete(group);
            const isRefused = deadlineMs <= primary.nowMs || (kind === 'abandon' && missing.has(group));
            if (!isRefused && missing.size > 0) continue;
            expected.push([each, isRefused ? 'NOREPLICAS' : 'own']);
            model.delete(each);
          }
          expect(primary.takeAnswers()).toEqual(expected);
        });
      }),
    );
  });

  it('are bounded in number, and one that was queued for only some of its groups releases no other reply', () => {
    const { maxWaiting } = REPLICATION_BOUNDS;
    const primary = new Primary();
    for (let id = 1; id < maxWaiting; id++) primary.write(id, [0]);
    expect(primary.write(maxWaiting, [1, 2])).toBe(false);
    primary.commit(0);
    expect(primary.takeAnswers().filter(([, outcome]) => outcome === 'own')).toHaveLength(maxWaiting - 1);
    for (const id of [1, 2]) {
      expect(primary.write(id, [2])).toBe(true);
      primary.commit(1);
      expect(primary.takeAnswers()).toEqual([]);
      primary.commit(2);
      expect(primary.takeAnswers()).toEqual([[id, 'own']]);
    }
  });
});
