import type { DiskError, DiskStep } from '#libs/foundation/ports';

/** Steps one after the other. One that fails ends the run, and the next run goes on with it; none is repeated after its success. */
export class ResumableSteps {
  private taken = 0;

  constructor(private readonly steps: readonly DiskStep[]) {}

  run(done: (error: DiskError | undefined) => void): void {
    const step = this.steps[this.taken];
    if (step === undefined) return done(undefined);
    step((error) => {
      if (error !== undefined) return done(error);
      this.taken++;
      this.run(done);
    });
  }
}
