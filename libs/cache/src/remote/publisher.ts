/**
 * Sends invalidation messages, and retries those that fail. A write that got no reply can still be executed when its
 * server resumes, after other processes have read the old value again. Its message is therefore sent once more, one
 * `timeout` after the backend has replied to a ping.
 */
import { BackendUnavailableError, CircuitOpenError } from '../errors.js';
import { chunksOf, groupBy } from '../lists.js';
import type { Change, Namespace } from '../namespace.js';
import type { Monitor } from '../observer.js';
import { pause, retryDelayMs } from '../timing.js';
import type { GuardedBackend } from './guarded-backend.js';

/** This many of the longest keys fit into a HyperCache message. */
const MAX_NAMES_PER_MESSAGE = 100;
const MAX_BACKLOG_NAMES = 10_000;

export interface PublisherParts {
  readonly backend: GuardedBackend;
  /** The outermost namespace. */
  readonly namespace: Namespace;
  readonly monitor: Monitor;
  send(change: Change): Promise<void>;
  /** Called for a write without a reply, once it is not expected to arrive any more. */
  onSettled(change: Change): void;
}

export class Publisher {
  private readonly unsent: Backlog;
  private readonly unanswered: Backlog;
  private readonly closing = new AbortController();

  constructor(private readonly parts: PublisherParts) {
    const { namespace, monitor } = parts;
    const options = { namespace, signal: this.closing.signal, report: monitor.report };
    this.unsent = new Backlog(options, (changes) => this.resend(changes));
    this.unanswered = new Backlog(options, (changes) => this.settle(changes));
  }

  /** Announces a write in the background. `failure` is the error with which the write ended, if any. */
  publish(change: Change, failure?: unknown): void {
    const { backend, monitor, send } = this.parts;
    if (failure instanceof BackendUnavailableError && !(failure instanceof CircuitOpenError)) {
      this.unanswered.add(change);
    }
    void backend.holding(async () => {
      try {
        for (const message of messagesOf([change])) await backend.send(() => send(message));
      } catch (error) {
        if (error instanceof BackendUnavailableError) this.unsent.add(change);
        monitor.report(error);
      }
    });
  }

  /** Makes a last attempt, for which the backend's `close` waits. */
  close(): void {
    const { backend, monitor } = this.parts;
    const changes = [...this.unsent.pending, ...this.unanswered.pending];
    this.closing.abort();
    if (changes.length > 0) backend.holding(() => this.resend(changes)).catch(monitor.report);
  }

  /** Retries have their own pauses, so they bypass the circuit breaker. */
  private async resend(changes: readonly Change[]): Promise<void> {
    const { backend, send } = this.parts;
    for (const message of messagesOf(changes)) await backend.attempt(() => send(message));
  }

  private async settle(changes: readonly Change[]): Promise<void> {
    const { backend, onSettled } = this.parts;
    await backend.probe();
    await pause(backend.timeoutMs, this.closing.signal, { keepsAlive: false });
    for (const change of changes) {
      onSettled(change);
      this.unsent.add(change);
    }
  }
}

interface BacklogOptions {
  readonly namespace: Namespace;
  readonly signal: AbortSignal;
  report(error: unknown): void;
}

/** Passes changes to `work` until the backend is available. Too many changes become one clear of the namespace. */
class Backlog {
  private queued: Change[] = [];
  private active: readonly Change[] = [];
  private names = 0;
  private isRunning = false;

  constructor(
    private readonly options: BacklogOptions,
    private readonly work: (changes: readonly Change[]) => Promise<void>,
  ) {}

  get pending(): Change[] {
    return this.options.signal.aborted ? [] : [...this.active, ...this.queued];
  }

  add(change: Change): void {
    this.names += Math.max(1, change.names.length);
    if (this.names <= MAX_BACKLOG_NAMES) this.queued.push(change);
    else this.queued = [this.options.namespace.change('clear')];
    if (!this.isRunning) void this.run();
  }

  private async run(): Promise<void> {
    const { signal, report } = this.options;
    this.isRunning = true;
    for (let failures = 0; this.queued.length > 0;) {
      await pause(retryDelayMs(failures), signal, { keepsAlive: false });
      if (signal.aborted) return;
      [this.active, this.queued, this.names] = [this.queued, [], 0];
      try {
        await this.work(this.active);
        failures = 0;
      } catch (error) {
        failures++;
        if (error instanceof BackendUnavailableError) for (const change of this.active) this.add(change);
        else if (!signal.aborted) report(error);
      }
      this.active = [];
    }
    this.isRunning = false;
  }
}

/** Merges changes of the same kind and namespace, and splits them into messages. */
function messagesOf(changes: readonly Change[]): Change[] {
  return [...groupBy(changes, ({ kind, prefix }) => kind + prefix).values()].flatMap((group) => {
    const [first] = group;
    const names = [...new Set(group.flatMap((change) => change.names))];
    return first.kind === 'clear'
      ? first
      : chunksOf(names, MAX_NAMES_PER_MESSAGE).map((names) => ({ ...first, names }));
  });
}
