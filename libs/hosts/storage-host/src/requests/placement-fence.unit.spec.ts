import { ALL_COMMANDS, type StorageCommand } from '#libs/commands';
import type { StoreShards } from '../stores/store-shards.js';
import { awaitsSweep } from './placement-fence.js';

describe('after a change of prefixes', () => {
  it.each(['dbsize', 'hc.dbsizes'])('%s waits until the strays are counted', (name) => {
    const command = ALL_COMMANDS.find((each) => each.name === name) as StorageCommand;
    const waits = (isCounted: boolean): boolean =>
      awaitsSweep(command, { homes: { unswept: new Map([[0, { cursor: 0, isCounted }]]) } } as unknown as StoreShards);
    expect([waits(false), waits(true)]).toEqual([true, false]);
  });
});
