/** After random commands of all types, a restore gives the state that clients read at that time. */
import fc from 'fast-check';
import { SeededRng } from '#libs/testing/test-ports';
import { explorationSize } from '../../../../../test/support/long-run.js';
import { ReplicatedBench } from '../replication/replicated-bench.support.spec.js';
import { MIB } from '../storage-bench.support.spec.js';
import { restoreIn } from './history-rig.support.spec.js';
import { randomCommands, stateOf } from './large-values.support.spec.js';

export const HOUR = 3_600_000;
const PERSISTENCE = { sync: 'everysec', segmentBytes: MIB, checkpointBytes: MIB } as const;

export class Run extends ReplicatedBench {
  past: { readonly atMs: number; readonly state: readonly string[] }[] = [];
  private readonly rng: SeededRng;
  private gateways = 0;

  constructor(seed: number, replicas: number) {
    super({ persistence: PERSISTENCE, backlogBytes: 256 * 1024 }, { replicas, memoryLimitBytes: 64 * MIB }, 1);
    this.rng = new SeededRng(seed);
    this.own(replicas === 1 ? ['s1'] : ['s1', 's2']);
  }

  one(command: readonly string[], database = 0): string {
    const gateway = this.bench.gateway(this.bench.partitions[0].owner, 100, `c${++this.gateways}`);
    const commandId = this.bench.table.byName(`${command[0]}|${command[1]}`)?.id;
    gateway.call({ command, commandId, database, partition: 0 });
    for (let i = 0; i < 1_000 && gateway.replies.length === 0; i++) this.bench.time.advance(1);
    return gateway.replies.at(0)?.text ?? 'no reply';
  }

  keep(historyMs: number): void {
    this.bench.stores = this.bench.stores.map((store) => ({ ...store, historyMs }));
    this.bench.publishTable();
  }

  write(rounds: number): void {
    for (let i = 0; i < rounds; i++) {
      for (const command of randomCommands(this.rng))
        expect(this.one(command)).not.toMatch(/^no reply|unknown|syntax|wrong number/);
      this.bench.time.advance(this.rng.nextU32() % 8);
    }
  }

  note(): void {
    this.wait(1_500);
    this.past.push({ state: stateOf((command) => this.one(command)), atMs: this.bench.time.wallMs() });
    this.wait(25);
  }

  check(into?: number): void {
    for (const { atMs, state } of this.past) {
      const any = expect.any(Number);
      expect(restoreIn(this.bench, undefined, atMs, { into })).toEqual([any, any, any, 0]);
      expect(stateOf((command) => this.one(command, into))).toEqual(state);
      expect(restoreIn(this.bench, undefined, atMs, { into, mode: 'dryrun' })).toEqual([0, 0, any, 0]);
    }
  }
}

export function itRestoresAfter(disturbance: string, replicas: number, disturb: (run: Run) => void): void {
  it(`gives the state of each earlier time, also after ${disturbance} and trimming`, () => {
    const property = fc.property(fc.noShrink(fc.nat()), (seed) => {
      const run = new Run(seed, replicas);
      run.write(30);
      // The history begins during writes, on a slow disk.
      run.diskMs = 3;
      run.keep(HOUR);
      run.write(40);
      run.diskMs = 0;
      run.note();
      run.write(30);
      run.note();
      disturb(run);
      run.wait(3_000);
      run.write(20);
      run.note();
      run.check(1);
      expect(run.one(['flushall'])).toBe('+OK\r\n');
      run.check();
      run.write(40);
      run.wait(12_000);
      run.past = [];
      run.note();
      run.write(20);
      run.keep(5_000);
      run.note();
      run.keep(HOUR);
      run.check();
    });
    fc.assert(property, { numRuns: explorationSize({ short: 1, long: 2 }) });
  }, 120_000);
}
