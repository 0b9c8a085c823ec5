import type { ChangeOutcome } from '#libs/control/cluster';
import type { ReplyWriter } from '#libs/protocol/resp';
import { inOptionWords } from './option-words.js';

/** Replies to a cluster change with OK and its warning, if any, or with the reason why it was not made. */
export function replyToChange(reply: ReplyWriter, outcome: ChangeOutcome, warning?: string): void {
  if (!outcome.ok) reply.error(changeErrorText({ ...outcome, reason: inOptionWords(outcome.reason) }));
  else if (warning === undefined) reply.ok();
  else reply.simple(`OK Warning: ${warning}`);
}

export function changeErrorText({ code, reason }: Exclude<ChangeOutcome, { ok: true }>): string {
  return `${prefixOf(code)} ${reason}`;
}

function prefixOf(code: Exclude<ChangeOutcome, { ok: true }>['code']): string {
  if (code === 'unavailable' || code === 'no-quorum') return 'CLUSTERDOWN';
  return code === 'timeout' ? 'TIMEOUT' : 'ERR';
}
