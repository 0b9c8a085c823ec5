/** Ends a job: publishes its messages, counts it, and passes its reply on. */
import { assert, latin1Bytes } from '#libs/foundation/kernel';
import { channelKindOf, readAuditReport, readCallReport, readDenial, readTimeReport } from '#libs/hosts/script-host';
import { RequestScanner } from '#libs/protocol/resp';
import type { MessageReceipt, TransactionItem, TransactionReply } from '#libs/protocol/wire';
import { errorWord } from '../../context/error-word.js';
import type { TransactionOutcome } from '../../context/transaction-statistics.js';
import { wordsOfItem } from '../../diagnostics/slow-transactions.js';
import { publicationOf } from '../../pubsub/message-writer.js';
import { CommandSteps } from '../../sessions/command-steps.js';
import type { Job } from './job.js';
import type { JobParts } from './job-parts.js';
import { outcomeOf } from '../requests/outcomes.js';

const MINUS = 0x2d;

export class JobEnding {
  constructor(private readonly parts: JobParts) {}

  finish(job: Job, reply: TransactionReply): void {
    if (reply.receipt !== undefined) return this.finishWhenRelayed(job, reply, reply.receipt);
    if (reply.afterCommit.length > 0) this.publish(reply.afterCommit, job);
    this.end(job, outcomeOf(reply), reply.replies, 0, reply.replies.length, this.parts.clock.monotonicMs());
  }

  /** The reply waits, so that no later message of the client can overtake those of the job. */
  private finishWhenRelayed(job: Job, reply: TransactionReply, receipt: MessageReceipt): void {
    const { session } = job.submission.origin;
    const [replies, afterCommit] = [new Uint8Array(reply.replies), new Uint8Array(reply.afterCommit)];
    const rest = { ...reply, replies, afterCommit, receipt: undefined };
    session.schedule.scripts?.noteEnded(job.commandNumber);
    this.parts.pubsub.order.confirmFor(session, receipt, () => this.finish(job, rest));
  }

  /** Like {@link finish}, for a reply without messages. */
  end(job: Job, outcome: TransactionOutcome, buffer: Uint8Array, offset: number, length: number, nowMs: number): void {
    const { submission } = job;
    const { schedule } = job.session;
    assert(job.stage !== 'ended', 'a job has one reply');
    job.stage = 'ended';
    job.releaseTicket();
    if (outcome === 'committed' && (job.target === 'guessed' || job.target === 'first-key'))
      job.route?.noteRun(submission.footprint, job.partition);
    schedule.scripts?.noteEnded(job.commandNumber);
    const isError =
      outcome === 'committed' ? submission.kind !== 'multi' && buffer[offset] === MINUS : outcome !== 'watch_failed';
    this.record(job, outcome, isError ? errorWord(buffer, offset, length) : undefined, nowMs);
    submission.onEnd(outcome, buffer, offset, length);
    if (job.target !== 'across' && job.hasItems) submission.release();
    if (job.followers === 'scripts' && schedule.scripts && --schedule.scripts.count === 0) schedule.scripts = undefined;
    job.place?.onEnd();
  }

  /** Publishes the messages that no node has relayed, whose ACL rules have been checked, and passes on the reports of scripts. */
  private publish(commands: Uint8Array, { submission, sampleWeight, client, store }: Job): void {
    const { pubsub, diagnostics } = this.parts;
    const { session } = submission.origin;
    const scanner = new RequestScanner();
    for (let at = 0, taken = 0; (taken = scanner.scan(commands, at, commands.length)) > 0; at += taken) {
      const call = readCallReport(scanner, diagnostics.monitors.isActive);
      if (call !== undefined) {
        diagnostics.observeScriptCall(submission.footprint.storeId, call, sampleWeight);
        continue;
      }
      const timed = readTimeReport(scanner);
      if (timed !== undefined) {
        diagnostics.slow.onScriptCall(submission.origin, submission.footprint.storeId, timed.words, timed.ms);
        continue;
      }
      const audited = readAuditReport(scanner);
      if (audited !== undefined) diagnostics.audit.onEnd({ ...audited, client, store }, '');
      const denial = readDenial(scanner);
      if (denial !== undefined) {
        this.parts.onScriptDenial(session, denial);
        continue;
      }
      const kind = channelKindOf(scanner);
      const publication = publicationOf(scanner);
      if (kind === undefined) continue;
      pubsub.order.notePublisher(session);
      pubsub.publishCommitted(kind, publication);
    }
  }

  /** Counts the transaction as one call of the client's command. */
  private record(job: Job, outcome: TransactionOutcome, error: string | undefined, nowMs: number): void {
    const { submission, target } = job;
    const { kind, origin } = submission;
    const { statistics } = this.parts;
    const { completions } = this.parts.router;
    const { command, startedMs } = origin;
    if (target !== 'across') statistics.transactions.observe(kind, 'local', outcome, nowMs - startedMs);
    if (error !== undefined) completions.countError(command.id, origin.session.traffic);
    if (origin.isCounted === true) return;
    statistics.observeLatency(command.id, nowMs - startedMs);
    // The steps of a commit across partitions have other sinks, and may serve several jobs.
    const owner = target === 'across' ? undefined : job;
    statistics.observeCall(command.id, owner, startedMs, nowMs, origin.session.traffic);
    completions.begin(nowMs);
    // The slow log does not share the time of a timeout.
    if (error === 'TIMEOUT' || !completions.takesTransaction(origin, owner))
      this.recordSlow(job, outcome, owner, error ?? '');
  }

  private recordSlow(job: Job, outcome: TransactionOutcome, owner: Job | undefined, error: string): void {
    const { submission } = job;
    const { completions } = this.parts.router;
    const { session, command, startedMs, trace } = submission.origin;
    const { storeId } = submission.footprint;
    const words = (): readonly Uint8Array[] => wordsOfItem(submission.items[0]) ?? [latin1Bytes(command.name)];
    const ranItems = (): readonly TransactionItem[] | undefined => {
      if (outcome === 'watch_failed') return [];
      return job.hasItems ? submission.items : undefined;
    };
    const items = submission.kind === 'multi' ? ranItems : undefined;
    const steps = new CommandSteps(startedMs);
    completions.endSlowly({
      steps,
      owner,
      commandId: command.id,
      storeId,
      words,
      items,
      trace,
      client: session,
      error,
    });
  }
}
