/** Shows the phases of a followed transaction in its trace. Without a request context, it does nothing. */
import { SPANS } from '#libs/foundation/ports';
import { encodeRequestContext, requestNumberOf } from '#libs/protocol/wire';
import type { OperationRouter } from '../../routing/operation-router.js';
import type { RequestTrace } from '../../tracing/request-trace.js';

export type Phase = 'lock' | 'run' | 'prepare' | 'commit' | 'outcome';

/** A phase that may outlast its request. */
export interface DetachedPhase {
  /** The request context for the phase's operations. */
  readonly trace: Uint8Array | undefined;
  end(error?: string): void;
}

const UNTRACED: DetachedPhase = { trace: undefined, end: () => undefined };

export class Phases {
  private readonly request: RequestTrace | undefined;

  constructor(
    private readonly router: Pick<OperationRouter, 'hops' | 'clock'>,
    trace: Uint8Array | undefined,
  ) {
    this.request = trace && router.hops.requests.get(requestNumberOf(trace, 0));
  }

  /** Ends the current phase. Later operations appear below the new one. */
  begin(phase: Phase, attempt: number): void {
    this.end();
    const attributes = { 'hypercache.transaction.attempt': attempt };
    this.request?.beginPhase(phase, `${SPANS.transaction}.${phase}`, attributes, this.router.clock.monotonicMs());
  }

  end(error?: string): void {
    this.request?.endPhase(this.router.clock.monotonicMs(), error);
  }

  /** The client's reply does not wait for `resolve`, so these operations are not among its hops. */
  detach(phase: 'resolve'): DetachedPhase {
    const { request } = this;
    const span = request?.startAsyncChild(`${SPANS.transaction}.${phase}`, this.router.clock.monotonicMs());
    if (request === undefined || span === undefined) return UNTRACED;
    const context = { ...request.context, requestNumber: 0, wantsTimings: false, spanId: span.context.spanId };
    return { trace: encodeRequestContext(context), end: (error) => span.end(error) };
  }
}
