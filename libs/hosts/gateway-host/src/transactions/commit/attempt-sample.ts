/** Collects the keys that a sampled attempt sends to storage nodes, so it includes those that a script does not declare. */
import type { TableStore } from '#libs/control/cluster';
import type { CrossingSample, CrossingSamples } from '../../diagnostics/advice/crossing-samples.js';
import type { DraftCall } from './drafts.js';
import type { Program } from '../program/program.js';
import type { CrossPartitionRequest } from './transaction-request.js';

const MAX_KEYS_PER_PARTITION = 16;

export class AttemptSample {
  private readonly byPartition = new Map<number, CrossingSample['uses'][number][]>();
  private commands = 0;

  private constructor(
    private readonly program: Program,
    private readonly weight: number,
    /** In a shared commit, the transaction whose keys are collected. */
    private readonly change: number | undefined,
  ) {}

  /** Returns a sample for each of the request's transactions and scripts that is drawn. Single commands never are. */
  static draw(request: CrossPartitionRequest, program: Program, samples: CrossingSamples): AttemptSample[] {
    return (request.members ?? [request]).flatMap(({ kind }, nth) => {
      const weight = kind === 'command' ? 0 : samples.draw();
      return weight === 0 ? [] : [new AttemptSample(program, weight, request.members && nth + 1)];
    });
  }

  add({ partition, request }: DraftCall): void {
    const keys = this.byPartition.get(partition) ?? [];
    if (request.kind !== 'run' || keys.length === MAX_KEYS_PER_PARTITION) return;
    const { change } = this;
    const items = request.items.filter(
      (item) => change === undefined || (item.kind === 'command' && item.change === change),
    );
    if (items.length === 0) return;
    for (const item of items) {
      if (keys.length === MAX_KEYS_PER_PARTITION) break;
      const named = this.program.keysOf([item], partition).slice(0, MAX_KEYS_PER_PARTITION - keys.length);
      // This step only locks keys. A script may declare some that it never uses, such as the name of a channel.
      if (item.kind === 'command' && item.isSilent === true && named[0]?.command?.name === 'exists') continue;
      // A view would keep the command's values in memory.
      for (const { key, command } of named) keys.push({ key: new Uint8Array(key), command });
    }
    this.commands += items.filter((item) => item.kind === 'command' && item.isSilent !== true).length;
    if (keys.length > 0) this.byPartition.set(partition, keys);
  }

  /** No prefix would help an attempt whose keys are already in one partition. */
  report(samples: CrossingSamples, store: TableStore | undefined): void {
    const { commands } = this;
    if (store !== undefined && this.byPartition.size > 1)
      samples.add(store, { uses: [...this.byPartition.values()].flat(), commands }, this.weight);
  }
}
