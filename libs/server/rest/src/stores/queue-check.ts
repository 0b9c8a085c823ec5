/** The check of STORE ALTER for job queues. */
import { gatheringOf, QUEUE_AT_RISK, QUEUE_PREFIXES, type TableStore } from '#libs/control/cluster';
import { fieldsOf } from '#libs/protocol/rdb';
import { decodeReply, RespError } from '#libs/protocol/resp';
import type { CommandRunner } from '../commands/command-runner.js';
import type { RequestOrigin } from '../http/request-context.js';
import { failure } from '../problems/problem.js';
import { problemOfReply } from '../problems/reply-problem.js';

/** Throws a 409 if the store holds a job queue. */
export async function checkForQueue(commands: CommandRunner, store: TableStore, origin: RequestOrigin): Promise<void> {
  const refusal = failure('CONFLICT', `${QUEUE_AT_RISK}; set force to accept that`);
  if (gatheringOf(store).prefixes.length > 0) throw refusal;
  for (const prefix of QUEUE_PREFIXES) {
    const words = ['MEMORY', 'PREFIXES', 'PREFIX', prefix, 'COUNT', '1'];
    const reply = await commands.execute({ store: store.name, database: 0, origin }, words, decodeReply);
    if (reply instanceof RespError) throw problemOfReply(reply);
    if (Number(fieldsOf(reply).get('bytes')) > 0) throw refusal;
  }
}
