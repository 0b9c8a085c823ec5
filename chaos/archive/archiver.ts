/** The `hypercache backup --follow` of a production run. All of its starts write to one log. */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { BenchProcess, plainEnvironment } from '../../bench/lib/child-process.js';
import { inRoot } from '../../bench/lib/root.js';
import type { Address } from '../load/client.js';

export const CLI = inRoot('dist/apps/cli/src/main.js');
const INTERVAL = '10s';
const POINT_LIMIT_MS = 120_000;
const POLL_MS = 500;

export class Archiver {
  kills = 0;
  private process: BenchProcess | undefined;

  constructor(
    readonly folder: string,
    private readonly logFile: string,
    private readonly gateways: () => readonly Address[],
  ) {}

  /** The Unix times of the points so far. */
  get pointsMs(): number[] {
    const times = readFileSync(this.logFile, 'utf8').match(/(?<=^Point \d+ at )\S+Z/gm) ?? [];
    return times.map((time) => Date.parse(time));
  }

  start(): void {
    const gateways = this.gateways();
    const addresses = gateways.map(({ host, port }) => `${host}:${port}`).join();
    this.process = new BenchProcess({
      name: 'archiver',
      command: process.execPath,
      args: [CLI, 'backup', '--follow', this.folder, '--every', INTERVAL, '--gateways', addresses],
      env: { ...plainEnvironment(), HC_PASSWORD: gateways[0].password },
      logFile: this.logFile,
      guarded: true,
    });
  }

  /** Throws if the archiver has ended by itself, which a restart would hide. */
  async kill(): Promise<void> {
    this.requireRunning();
    this.kills++;
    await this.end();
  }

  async end(): Promise<void> {
    await this.process?.kill();
  }

  /** Repeats `write` meanwhile, because an idle cluster gets no point. */
  async pointAfter(timeMs: number, write?: () => Promise<unknown>): Promise<void> {
    const deadlineMs = performance.now() + POINT_LIMIT_MS;
    while (!this.pointsMs.some((atMs) => atMs > timeMs)) {
      this.requireRunning();
      if (performance.now() > deadlineMs)
        throw new Error(`the archiver wrote no point within ${POINT_LIMIT_MS / 1_000} s`);
      await Promise.all([write?.(), sleep(POLL_MS)]);
    }
  }

  private requireRunning(): void {
    if (this.process?.isRunning !== true) throw new Error(`the archiver ended by itself; see ${this.logFile}`);
  }
}
