import { type CommandTable, hcTx } from '#libs/commands';

/** A shorter time is not reported to the gateway. This also bounds the number of reports in a second. */
export const MIN_REPORTED_MS = 1;

/** Returns, by command id, 1 for the commands whose cost varies. The others are not worth a reading of the clock. */
export function timedCommands(commands: CommandTable): Uint8Array {
  const timed = new Uint8Array(commands.maxId + 1);
  for (const { id, flags, complexity } of [...commands.all(), hcTx])
    timed[id] = flags.includes('fast') || complexity === 'O(1)' ? 0 : 1;
  return timed;
}
