/**
 * CONFIG SET for Redis's `appendonly` and `save`. Persistence is fixed when a storage node starts, so a request succeeds
 * only if it asks for what is already the case.
 */
import { SettingRefusal } from './redis-settings.js';
import type { LoggingNodes } from './storage-reports.js';

const RESTART = 'set persistence.enabled on the storage nodes and restart them';
const SAVE_POINTS = /^\d+\s+\d+(?:\s+\d+\s+\d+)*$/;

const APPENDONLY_REFUSALS: Readonly<Record<LoggingNodes, string>> = {
  all: `persistence cannot be turned off at run time: ${RESTART}`,
  none: `persistence cannot be turned on at run time: ${RESTART}`,
  some: `only some storage nodes have persistence, which cannot change at run time: ${RESTART}`,
  unknown: 'not every storage node has reported whether it has persistence',
};

/** The checks by parameter name. Each returns undefined if the value is in effect. */
export const PERSISTENCE_SETTINGS = new Map<
  string,
  (value: string, logging: LoggingNodes) => SettingRefusal | undefined
>([
  ['appendonly', checkAppendonly],
  ['save', checkSave],
]);

function checkAppendonly(value: string, logging: LoggingNodes): SettingRefusal | undefined {
  if (!/^(?:yes|no)$/i.test(value)) return new SettingRefusal("argument must be 'yes' or 'no'");
  const wanted = value.toLowerCase() === 'yes' ? 'all' : 'none';
  return logging === wanted ? undefined : new SettingRefusal(APPENDONLY_REFUSALS[logging]);
}

/** As in Redis, an empty value means no snapshot schedule and leaves the log as it is. A log makes a schedule needless. */
function checkSave(value: string, logging: LoggingNodes): SettingRefusal | undefined {
  if (value.trim() === '') return undefined;
  if (!SAVE_POINTS.test(value.trim())) return new SettingRefusal('Invalid save parameters');
  return logging === 'all' ? undefined : new SettingRefusal(`snapshot schedules are not supported: ${RESTART}`);
}
