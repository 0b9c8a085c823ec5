/**
 * The one place that records a destructive command, as a log line and a cluster event. The first command of a series is
 * recorded at once. Its repeats are counted, and recorded at intervals that double until one passes without a repeat.
 */
import { auditedText, type CommandRow, type Request } from '#libs/commands';
import type { AuditedCommand, Requester } from '#libs/control/cluster';
import { latin1Bytes, utf8Text } from '#libs/foundation/kernel';
import type { ChangeCluster, GatewayBase } from '../context/gateway-base.js';
import { identityOf } from '../sessions/client-identity.js';
import type { GatewaySession } from '../sessions/gateway-session.js';

const FIRST_INTERVAL_MS = 60_000;
const LONGEST_INTERVAL_MS = 3_600_000;
/** The further commands of a user on one host form a single series. */
const MAX_SERIES_PER_HOST = 16;
/** Beyond this many pairs of user and host, a user's further hosts count as one. */
const MAX_HOSTS = 256;
/** Events that wait for a coordinator. Further ones are only logged. */
const MAX_UNSENT_EVENTS = 256;
const RETRY_MS = 5_000;
/** The errors after which a command may have taken effect. */
const UNCERTAIN = new Set(['TIMEOUT', 'IOERR']);

/** `command` is the result of `auditedText`. */
export type AuditedCall = Pick<AuditedCommand, 'command' | 'store' | 'database'> & { readonly client: Requester };
type Entry = AuditedCall & Pick<AuditedCommand, 'error' | 'count'>;
type Series = { repeats?: Entry | undefined; intervalMs: number; dueAtMs: number };

/** Returns undefined if the command is not audited. */
export function auditedCall(session: GatewaySession, row: CommandRow, request: Request): AuditedCall | undefined {
  const command = auditedText(row, request);
  return command === undefined
    ? undefined
    : { command, client: identityOf(session), store: session.store, database: session.database };
}

export class CommandAudit {
  change: ChangeCluster | undefined;
  private readonly hosts = new Map<string, Map<string, Series>>();
  private readonly unsent: Entry[] = [];
  private sendAtMs = 0;

  constructor(private readonly parts: GatewayBase) {}

  /** `error` is the first word of an error reply. A refused command is not recorded, unless a step of it `hasWritten`. */
  onEnd(call: AuditedCall, error: string, hasWritten = false): void {
    if (error !== '' && !UNCERTAIN.has(error) && !hasWritten) return;
    const { client, command, store, database } = call;
    const own = JSON.stringify([client.user, client.address.replace(/:\d+$/, '')]);
    const host = this.hosts.has(own) || this.hosts.size < MAX_HOSTS ? own : JSON.stringify([client.user]);
    const all = this.hosts.get(host) ?? new Map<string, Series>();
    this.hosts.set(host, all);
    const exact = `${store} ${database} ${command}`;
    const key = all.has(exact) || all.size < MAX_SERIES_PER_HOST ? exact : '';
    const series = all.get(key);
    const entry = { ...call, error, count: (series?.repeats?.count ?? 0) + 1 };
    if (series !== undefined) return void (series.repeats = entry);
    all.set(key, { intervalMs: FIRST_INTERVAL_MS, dueAtMs: this.parts.clock.monotonicMs() + FIRST_INTERVAL_MS });
    this.record(entry);
  }

  /** Records the repeats that are due. With Infinity, that is all of them. */
  tick(nowMs: number): void {
    for (const [host, all] of this.hosts) {
      for (const [key, { repeats, intervalMs: lastMs, dueAtMs }] of all) {
        if (nowMs < dueAtMs) continue;
        const intervalMs = Math.min(2 * lastMs, LONGEST_INTERVAL_MS);
        all.set(key, { intervalMs, dueAtMs: nowMs + intervalMs });
        if (repeats === undefined) all.delete(key);
        else this.record(repeats);
      }
      if (all.size === 0) this.hosts.delete(host);
    }
    this.send();
  }

  private record(entry: Entry): void {
    const { client, ...fields } = { ...entry, command: utf8Text(latin1Bytes(entry.command)) };
    const details = {
      event: 'CommandAudited',
      ...fields,
      user: utf8Text(latin1Bytes(client.user)),
      address: client.address,
    };
    // A standalone server logs nothing below WARN by default.
    const level = this.parts.options.mode === 'standalone' ? 'WARN' : 'INFO';
    this.parts.logger.log(level, 'GATEWAY', 'a client ran a destructive command', { details });
    if (this.unsent.length < MAX_UNSENT_EVENTS) this.unsent.push({ client, ...fields });
    this.send();
  }

  /** Sends one event at a time, so that the changes of clients find room. A stopping gateway does not wait for more. */
  private send(): void {
    const { clock, lifecycle } = this.parts;
    if (this.unsent.length === 0 || clock.monotonicMs() < this.sendAtMs || lifecycle.isStopping) return;
    const { client, ...fields } = this.unsent[0];
    this.sendAtMs = Infinity;
    const onOutcome: Parameters<ChangeCluster>[1] = (outcome) => {
      const isDone = outcome.ok || outcome.code === 'invalid';
      this.sendAtMs = isDone ? 0 : clock.monotonicMs() + RETRY_MS;
      if (isDone) this.unsent.shift();
      this.send();
    };
    this.change?.([{ type: 'AuditCommand', ...fields }], onOutcome, client);
  }
}
