/** Sends a job as one `execute`, in its client's flow if that is possible. */
import { hcTx } from '#libs/commands';
import { BOUNDS } from '#libs/foundation/kernel';
import { ExecuteWriter } from '#libs/protocol/wire';
import type { OperationRouter } from '../../routing/operation-router.js';
import type { Job } from './job.js';
import { levelFlagsOf } from './submission.js';

const WRITER_BYTES = 4_096;

export class JobSender {
  private readonly writer = new ExecuteWriter(WRITER_BYTES);

  constructor(private readonly router: OperationRouter) {}

  /**
   * A read needs one to be repeated before a later command of its pipeline. A tracked read gets none, because a kept reply
   * would not register its keys at the new primary.
   */
  needsTicket({ submission: { footprint }, tracker }: Job): boolean {
    if (footprint.mayWrite) return true;
    return tracker?.registersReads !== true && this.router.repeats.covers(footprint.storeId);
  }

  /** Puts the request in the router's fields, as an operation of the client's flow. */
  fill(job: Job): void {
    const { router } = this;
    const { submission, tracker, endTask } = job;
    const { footprint, origin } = submission;
    // In the flow's lane, the new ticket of a redirected script would outrank those of the deferred commands behind it.
    const owner = job.target === 'first-key' ? undefined : origin.session.flow;
    if (this.needsTicket(job)) job.ticket ??= router.repeats.takeTicket(owner, job.partition, origin.startedMs);
    const spansAll = router.options.mode === 'standalone' && (footprint.spans || footprint.isOpen);
    const writer = submission.encoded ?? this.encode(job);
    const { buffer, length } = writer.finish(spansAll, job.ticket, submission.abortsOnError, submission.messages);
    // A flow that waits for the job as its task could not send the operation again.
    router.prepare(hcTx.id, levelFlagsOf(origin), footprint.storeId, 0, endTask ? undefined : origin.session.flow);
    router.setCommand(buffer, 0, length);
    router.setCaller(origin.trace, tracker, job.author);
  }

  /** Call this after {@link fill}. The deadline counts from `nowMs`. */
  send(job: Job, nowMs: number): void {
    const { router } = this;
    const { session, partition } = job;
    if (!job.isRead) {
      if (session.reads !== undefined) router.reads.beforeWrite(session, partition);
      session.noteWrite(partition);
    }
    const isLarge = router.fields.length >= BOUNDS.largeBytes;
    job.isInFlow = router.fields.flow !== undefined && !isLarge;
    if (isLarge) router.large.send(router.large.take(partition), job, 0, nowMs);
    else router.send(job, 0, partition, nowMs);
  }

  private encode(job: Job): ExecuteWriter {
    const { writer } = this;
    const items = job.withSources ?? job.submission.items;
    writer.clear();
    for (let i = 0; i < items.length; i++) writer.add(items[i]);
    return writer;
  }
}
