import { BooleanSetting, BytesSetting, MillisecondsSetting } from './setting-types.js';

/** How storage nodes compare copies of entries between their owners. */
export class RepairConfig {
  @BooleanSetting({
    doc: 'Whether storage nodes compare copies by themselves; `CLUSTER REPAIR` does in any case.',
  })
  enabled = true;

  @MillisecondsSetting({
    doc: 'Pause between two times that a storage node compares all that it leads.',
    min: 1_000,
    max: 7 * 86_400_000,
  })
  intervalMs = 3_600_000;

  @BytesSetting({
    doc: 'Bytes per second that a storage node reads for it, answers to others included.',
    min: 1_024,
    max: 1_024 ** 4,
  })
  bytesPerSecond = 8 * 1_024 ** 2;
}
