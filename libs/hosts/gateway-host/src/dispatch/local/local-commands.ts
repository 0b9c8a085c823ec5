/** Runs the commands that the gateway answers itself, whether a client has sent them or EXEC has dequeued them. */
import { type Command, wrongArityText } from '#libs/commands';
import type { RequestScanner } from '#libs/protocol/resp';
import type { GatewayBase } from '../../context/gateway-base.js';
import { errorWord } from '../../context/error-word.js';
import { auditedCall } from '../../diagnostics/command-audit.js';
import type { GatewayDiagnostics } from '../../diagnostics/gateway-diagnostics.js';
import type { LocalCommand } from '../../diagnostics/slow-requests.js';
import type { Completions } from '../../routing/completions.js';
import type { GatewaySession } from '../../sessions/gateway-session.js';
import type { LocalTrace } from '../../tracing/local-traces.js';
import type { LoggedRequest } from '../../tracing/request-log.js';
import type { CommandContext, Deferred } from './command-context.js';

const MINUS = 0x2d;

export interface LocalCommandsParts extends GatewayBase {
  readonly context: CommandContext;
  readonly completions: Completions;
  readonly diagnostics: GatewayDiagnostics;
}

export interface LocalCall {
  readonly session: GatewaySession;
  readonly command: Command;
  readonly request: RequestScanner;
  readonly isQueued: boolean;
  /** The command is a PUBLISH or SPUBLISH whose message went with the commit. */
  readonly isRelayed?: boolean;
  readonly trace?: LocalTrace | undefined;
  readonly logged?: LoggedRequest | undefined;
}

/** Calls back once the reply has been written. */
export type AwaitReply = (onReply: () => void) => void;

export class LocalCommands {
  constructor(private readonly parts: LocalCommandsParts) {}

  /** Returns undefined if the reply has been written. */
  run(call: LocalCall): AwaitReply | undefined {
    const { context, reply, diagnostics, clock } = this.parts;
    const { session, command, request } = call;
    const { slow } = diagnostics;
    const timed = slow.isTimed(command) ? slow.capture(command, session, request, clock.monotonicMs()) : undefined;
    context.bind(session, request);
    context.channels.isQueued = call.isQueued;
    context.channels.isRelayed = call.isRelayed === true;
    if ('run' in command) command.run(context);
    else reply.error(wrongArityText(command));
    const deferred = context.takeDeferred();
    if (deferred !== undefined) return this.awaiting(call, deferred, timed);
    this.end(call, timed);
    return undefined;
  }

  /** Separate, so that only a command that waits allocates closures. */
  private awaiting(call: LocalCall, deferred: Deferred, timed: LocalCommand | undefined): AwaitReply {
    const { reply } = this.parts;
    const { protocol } = call.session;
    const audited = auditedCall(call.session, call.command, call.request);
    return (onReply) =>
      deferred((write, hasWritten) => {
        reply.reset();
        reply.version = protocol;
        write(reply);
        // Only a dry run or a refused restore ends without a write.
        if (audited !== undefined && (hasWritten || call.command.group !== 'hypercache'))
          this.parts.diagnostics.audit.onEnd(audited, errorWord(reply.buffer, 0, reply.length), hasWritten);
        this.end(call, timed);
        onReply();
      });
  }

  private end({ session, command, trace, logged }: LocalCall, timed: LocalCommand | undefined): void {
    const { reply, completions, diagnostics, clock } = this.parts;
    if (reply.length > 0 && reply.buffer[0] === MINUS) completions.countError(command.id, session.traffic);
    const span = trace?.context;
    logged?.onReply(reply.written(), span);
    if (timed === undefined && trace === undefined) return;
    const error = errorWord(reply.buffer, 0, reply.length);
    trace?.end(error);
    if (timed !== undefined) diagnostics.slow.onLocalEnd(timed, clock.monotonicMs(), error, span);
  }
}
