/**
 * Whether a process that has a node id lives, before another one gets its place. It is asked, so that a restart need not wait until silence
 * has told: nobody listens under the id of a process that has ended.
 */
import type { TableNode } from '#libs/control/cluster';
import type { Prober } from '#libs/hosts/cluster-member';

/** `asked`: the answer is under way. */
export type HolderState = 'alive' | 'gone' | 'asked';

export interface IdHoldersParts {
  readonly prober: Prober;
  readonly options: { readonly suspectAfterMs: number };
  nowMs(): number;
  /** Since the member's last heartbeat. */
  silentMs(nodeId: string, nowMs: number): number;
}

interface Question {
  readonly incarnation: number;
  state: HolderState;
  untilMs: number;
}

export class IdHolders {
  /** By node id, of those that somebody else wants too. */
  private readonly questions = new Map<string, Question>();

  constructor(private readonly parts: IdHoldersParts) {}

  /** `onGone` is called where the answer is still under way, and is that nobody has the id any more. */
  stateOf({ nodeId, incarnation }: TableNode, onGone: (nowMs: number) => void): HolderState {
    const { parts, questions } = this;
    const { suspectAfterMs } = parts.options;
    const nowMs = parts.nowMs();
    const leftMs = suspectAfterMs - parts.silentMs(nodeId, nowMs);
    if (leftMs <= 0) {
      questions.delete(nodeId);
      return 'gone';
    }
    const known = questions.get(nodeId);
    if (known?.incarnation === incarnation && nowMs < known.untilMs) return known.state;
    const question: Question = { incarnation, state: 'asked', untilMs: nowMs + leftMs };
    questions.set(nodeId, question);
    parts.prober.seek({ target: nodeId, incarnation, timeoutMs: Math.ceil(leftMs) }, (found) => {
      if (questions.get(nodeId) !== question) return;
      if (found === 'unknown') return void questions.delete(nodeId);
      question.state = found;
      question.untilMs = parts.nowMs() + suspectAfterMs;
      if (found === 'gone') onGone(parts.nowMs());
    });
    return 'asked';
  }
}
