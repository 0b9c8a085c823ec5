/** `hypercache recover`: asks the coordinators to rebuild their state from the storage nodes. */
import type { NatsBusError } from '#libs/adapters/bus-nats';
import { decodeRecoveryReply, encodeRecoveryRequest } from '#libs/control/cluster';
import type { RequestOutcome } from '#libs/foundation/ports';
import { isSubjectToken, ReplySubjects, subjectsOf } from '#libs/protocol/wire';
import { ToolError } from '#libs/tools/client';
import { connectToNats, loadNatsSettings } from '../connection/nats-connection.js';
import type { NatsFlags } from '../connection/nats-flags.js';
import { terminalText } from '../terminal-text.js';
import { UsageError } from '../usage-error.js';

export type RecoverFlags = NatsFlags & { readonly lost?: string; readonly yes?: boolean };

/** Longer than all steps of a recovery together. */
const REPLY_LIMIT_MS = 60_000;
const NO_REPLY =
  'no coordinator replied. Check --cluster, and start all coordinators, with empty folders where theirs are lost';

export async function runRecover(flags: RecoverFlags, baseFolder: string): Promise<void> {
  const lost = flags.lost?.split(',').map((nodeId) => nodeId.trim()) ?? [];
  if (!lost.every(isSubjectToken)) throw new UsageError(['--lost: expected node ids, separated by commas']);
  const isConfirmed = flags.yes === true;
  const { ok, text } = decodeRecoveryReply(await ask(flags, baseFolder, encodeRecoveryRequest({ lost, isConfirmed })));
  if (!ok) throw new ToolError(terminalText(text));
  for (const line of text.split('\n')) console.log(terminalText(line));
  console.log(
    isConfirmed
      ? '\nThe coordinators are recovered, and the old ones are fenced. Check the cluster with "hypercache doctor".'
      : '\nNothing was changed. Add --yes to recover the coordinators. Their old folders can then never be used again.',
  );
}

async function ask(flags: NatsFlags, baseFolder: string, request: Uint8Array): Promise<Uint8Array> {
  const config = loadNatsSettings(flags, baseFolder);
  const { name } = config.cluster;
  const replies = new ReplySubjects(name);
  let end: (outcome: RequestOutcome | string) => void;
  const ended = new Promise<RequestOutcome | string>((resolve) => (end = resolve));
  const bus = await connectToNats(config, {
    name: 'hypercache-recover',
    inboxPrefix: replies.inboxOf('coordinator'),
    requestKindOf: (subject) => replies.kindOf(subject),
    onError: ({ kind, error }: NatsBusError) => {
      if (kind !== 'unreachable') end(`${(error as Error).message}. Use the NATS login of a coordinator`);
    },
  });
  bus.request(subjectsOf(name).recovery, request, REPLY_LIMIT_MS, (outcome) => end(outcome));
  const outcome = await ended;
  await bus.close();
  if (typeof outcome === 'string') throw new ToolError(outcome);
  if (!outcome.ok) throw new ToolError(NO_REPLY);
  return outcome.message.payload;
}
