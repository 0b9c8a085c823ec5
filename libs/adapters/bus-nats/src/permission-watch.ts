/**
 * Tracks the permissions that the server denies. NATS reports only denials, so a permission counts as missing until its
 * denial has not been repeated for a while. Probes repeat the denial of a subject that is rarely used.
 */
import { errors } from '@nats-io/transport-node';
import type { NeededSubjects } from './nats-options.js';

/** Marks an empty message that only tests a permission. Receivers drop it. */
export const PROBE_HEADER = 'HC-Probe';
/** Maximum denials that are remembered. Further ones are still reported as errors. */
const MAX_DENIALS = 64;
/** A denial is forgotten after this many retry intervals without a repetition. */
const KEPT_INTERVALS = 2.5;

interface Denial {
  readonly probeSubject: string | undefined;
  readonly atMs: number;
}

export class PermissionWatch {
  /** By description. */
  private readonly denials = new Map<string, Denial>();
  private timer: ReturnType<typeof setInterval> | undefined;

  constructor(
    private readonly needed: NeededSubjects | undefined,
    private readonly intervalMs: number,
    private readonly probe: (subject: string) => void,
  ) {}

  /** The missing permissions, such as `publish to hc.a.v1.ctl.change`. */
  get missing(): readonly string[] {
    return [...this.denials.keys()];
  }

  /** Call this for each new connection, because its server may have other permissions. */
  probeAll(): void {
    for (const subject of this.needed?.probed ?? []) this.probe(subject);
  }

  /** Takes every error that the server has sent. */
  onError(error: unknown): void {
    if (!(error instanceof errors.PermissionViolationError)) return;
    const { subject } = error;
    const isPublish = error.operation === 'publish';
    if (this.needed?.includes(subject) === false) return;
    const description = `${isPublish ? 'publish' : 'subscribe'} to ${subject}`;
    if (this.denials.size >= MAX_DENIALS && !this.denials.has(description)) return;
    const probeSubject = isPublish && this.needed?.mayProbe(subject) === true ? subject : undefined;
    this.denials.set(description, { probeSubject, atMs: performance.now() });
    this.timer ??= setInterval(() => this.recheck(), this.intervalMs).unref();
  }

  stop(): void {
    clearInterval(this.timer);
    this.timer = undefined;
  }

  private recheck(): void {
    for (const [description, { probeSubject, atMs }] of this.denials) {
      if (performance.now() - atMs > KEPT_INTERVALS * this.intervalMs) this.denials.delete(description);
      else if (probeSubject !== undefined) this.probe(probeSubject);
    }
    if (this.denials.size === 0) this.stop();
  }
}
