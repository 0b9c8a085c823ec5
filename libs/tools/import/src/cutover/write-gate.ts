/** Lets the batches of several primaries run together, and a change of expiries run alone, in the order of arrival. */
export class WriteGate {
  private readonly unfinished = new Set<Promise<unknown>>();
  private lastAlone: Promise<unknown> = Promise.resolve();

  together<Result>(task: () => Promise<Result>): Promise<Result> {
    const result = this.lastAlone.then(task);
    const ended: Promise<unknown> = result.catch(() => undefined).then(() => this.unfinished.delete(ended));
    this.unfinished.add(ended);
    return result;
  }

  alone<Result>(task: () => Promise<Result>): Promise<Result> {
    const result = Promise.all([this.lastAlone, ...this.unfinished]).then(task);
    this.lastAlone = result.catch(() => undefined);
    return result;
  }
}
