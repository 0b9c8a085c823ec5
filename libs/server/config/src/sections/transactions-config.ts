import { BytesSetting, IntegerSetting, MillisecondsSetting } from '../schema/setting-types.js';

const MIB = 1_024 ** 2;

/** The bounds of transactions, which include scripts and commands whose keys are in several partitions. */
export class TransactionsConfig {
  @IntegerSetting({ doc: 'Commands that one client may queue after `MULTI`.', min: 1, max: 10_000_000 })
  maxQueuedCommands = 100_000;

  @BytesSetting({
    doc: 'Size limit of one transaction. It applies separately to the queued commands, the published messages, the logged changes, and the values that are copied between partitions.',
    min: 1_024,
    max: 128 * MIB,
  })
  maxBytes = 65 * MIB;

  @IntegerSetting({
    doc: 'Keys that one client may watch, and that one storage node tracks for `WATCH`. Beyond it, the node drops the oldest key of the store that has the most, and `EXEC` compares that key with its version at the `WATCH`.',
    min: 1,
    max: 10_000_000,
  })
  maxWatchedKeys = 100_000;

  @MillisecondsSetting({
    doc: 'Time for which a transaction or script may occupy a storage node before it is undone. 0 allows 10 s on a node and 30 s across partitions, but only 1 s for the script of a user who is confined to one of several stores.',
    min: 0,
    max: 60_000,
  })
  maxRunMs = 0;

  @MillisecondsSetting({
    doc: 'Time for which a transaction across partitions waits for locks and retries before it fails with `TRYAGAIN`.',
    min: 1,
    max: 60_000,
  })
  lockWaitMs = 5_000;

  @MillisecondsSetting({
    doc: 'Time after which a storage node considers the gateway of an idle transaction gone. It then releases the locks, or asks another gateway to finish the transaction.',
    min: 100,
    max: 60_000,
  })
  lockTimeoutMs = 1_000;
}
