/** Puts `TRACEPARENT <header>` in front of commands, on the connections whose server accepts it. */
import { call, isReply, type RespClient, type Word } from './resp-client.js';

/** Returns the W3C `traceparent` header of the active span, if there is one. */
export type TraceSource = () => string | undefined;

/** Valid and not sampled, so the probe leaves no span. */
const PROBE_HEADER = `00-${'0'.repeat(31)}1-${'0'.repeat(15)}1-00`;
/** An older server does not know the command, and an ACL rule can deny it. Both errors name it. */
const REFUSED = /'traceparent'/i;

export class TracePrefix {
  private readonly probes = new WeakMap<RespClient, Promise<boolean>>();

  constructor(readonly source: TraceSource) {}

  /**
   * Calls `send` with the words to put in front of each command. The first traced call on a connection probes the
   * server. All later calls wait for the same probe, so that commands keep their order.
   */
  apply<T>(client: RespClient, header: string | undefined, send: (prefix: readonly Word[]) => Promise<T>): Promise<T> {
    let probe = this.probes.get(client);
    if (probe === undefined) {
      if (header === undefined) return send([]);
      probe = call(client, ['traceparent', PROBE_HEADER, 'ping']).then(
        () => true,
        (error: unknown) => isReply(error, /^NOPERM/) && !isReply(error, REFUSED),
      );
      this.probes.set(client, probe);
    }
    return probe.then((isAccepted) => send(isAccepted && header !== undefined ? ['traceparent', header] : []));
  }
}
