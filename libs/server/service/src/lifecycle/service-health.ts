/**
 * With `process`, a check ignores faults elsewhere in the cluster that leave this process able to serve in part. With
 * `all-keys`, a gateway also requires that every partition is known to be served.
 */
export type CheckScope = 'cluster' | 'process' | 'all-keys';

/** Tracks whether the service is ready, and the reasons if it is not. /readyz reports this state. */
export class ServiceHealth {
  private readonly checks: ((scope: CheckScope) => string | undefined)[] = [];
  private readonly catchUpChecks: (() => Promise<string | undefined>)[] = [];
  private readonly notices: (() => readonly string[])[] = [];
  private stopping = false;

  /** Adds a readiness check. `check` returns the reason why its component is not ready, or undefined. */
  addCheck(check: (scope: CheckScope) => string | undefined): void {
    this.checks.push(check);
  }

  /** Adds a check of replicated state. `check` resolves to the reason why its component is behind, or undefined. */
  addCatchUpCheck(check: () => Promise<string | undefined>): void {
    this.catchUpChecks.push(check);
  }

  /** Adds a degradation check. `notice` returns what limits a working component, such as memory pressure. */
  addNotice(notice: () => readonly string[]): void {
    this.notices.push(notice);
  }

  /** Marks the service as not ready, so that load balancers stop sending traffic before its listeners close. */
  beginShutdown(): void {
    this.stopping = true;
  }

  get isShuttingDown(): boolean {
    return this.stopping;
  }

  reasons(scope: CheckScope = 'cluster'): readonly string[] {
    if (this.stopping) return ['the service is shutting down'];
    return this.checks.map((check) => check(scope)).filter((reason) => reason !== undefined);
  }

  /** Returns the reasons why the service is not ready or, if it is, why it has not caught up with its peers. */
  async reasonsBehind(): Promise<readonly string[]> {
    const reasons = this.reasons();
    if (reasons.length > 0) return reasons;
    return (await Promise.all(this.catchUpChecks.map((check) => check()))).filter((reason) => reason !== undefined);
  }

  /** Returns the reasons why a ready service is degraded. */
  limitations(): readonly string[] {
    return this.notices.flatMap((notice) => notice());
  }

  get ready(): boolean {
    return this.reasons().length === 0;
  }
}
