/**
 * Applies the configured stores to an existing cluster. Missing stores are added. Existing stores are kept as they are,
 * because they may have been changed at run time, and differences from the settings are logged.
 */
import {
  DEFAULT_STORE_NAME,
  differingFields,
  isSamePlacement,
  newStore,
  storeSettingName,
  ownPrefixes,
  type TableStore,
  togetherCommand,
  type ClusterTable,
  type StoreChanges,
  type StoreDefinition,
} from '#libs/control/cluster';
import type { LimitedLog } from '../context/limited-log.js';
import type { CoordinatorOptions } from '../context/options.js';
import type { StateManager } from '../state/state-manager.js';

export function alterDefaultStore(
  changes: StoreChanges | undefined,
  stateManager: StateManager,
  log: LimitedLog,
): void {
  if (changes === undefined) return;
  const outcome = stateManager.apply({
    type: 'Change',
    requestId: '',
    changes: [{ type: 'AlterStore', name: DEFAULT_STORE_NAME, changes }],
  });
  if (!outcome.ok) log.log('ERROR', 'COORDINATOR', `cannot configure store "${DEFAULT_STORE_NAME}": ${outcome.reason}`);
}

/** Never lowers the retention or the limit, because an election would then discard versions that STORE ALTER asked to keep. */
export function extendDefaultHistory(
  { minDefaultHistoryMs: historyMs = 0, minDefaultHistoryBytes: maxHistoryBytes = 0 }: CoordinatorOptions,
  stateManager: StateManager,
  log: LimitedLog,
): void {
  const store = stateManager.state.table?.stores.find(({ name }) => name === DEFAULT_STORE_NAME);
  if (store === undefined) return;
  if (store.maxHistoryBytes < maxHistoryBytes) alterDefaultStore({ maxHistoryBytes }, stateManager, log);
  if (store.historyMs < historyMs) alterDefaultStore({ historyMs }, stateManager, log);
}

export function addConfiguredStores(
  { stores, storesWithDefaultPlacement = [] }: CoordinatorOptions,
  stateManager: StateManager,
  log: LimitedLog,
): void {
  for (const definition of stores) {
    const known = stateManager.state.table?.stores.find(({ name }) => name === definition.name);
    if (known === undefined) {
      const outcome = stateManager.apply({
        type: 'Change',
        requestId: '',
        changes: [{ type: 'CreateStore', definition }],
      });
      if (!outcome.ok) log.log('ERROR', 'COORDINATOR', `store "${definition.name}" of the settings: ${outcome.reason}`);
      continue;
    }
    if (!storesWithDefaultPlacement.includes(known.name)) warnOfPlacement(known, definition, log);
    const asked = fieldsAskedFor(definition).filter((field) => field !== 'together');
    const fields = differingFields(known, definition).filter((field) => asked.includes(field));
    if (fields.length === 0) continue;
    const names = fields.map(storeSettingName).join(', ');
    const advice = `those of the settings count for new stores only, and STORE ALTER ${known.name} … changes this one`;
    log.log('WARN', 'COORDINATOR', `store "${known.name}" keeps its own ${names}: ${advice}`);
  }
}

function warnOfPlacement(store: TableStore, configured: StoreDefinition, log: LimitedLog): void {
  const [name, together] = [store.name, ownPrefixes(store)];
  if ([together, store.together].some((list) => isSamePlacement(list, configured.together))) return;
  const [kept, setting] = [together, configured.together].map((prefixes) => JSON.stringify(prefixes));
  const message = `store "${name}" has together ${kept} and keeps it; to move its keys for the setting ${setting}, run ${togetherCommand(name, configured.together)}`;
  log.log('WARN', 'COORDINATOR', message);
}

/** A field with its default value was probably omitted, so a run-time change to it does not contradict the settings. */
function fieldsAskedFor(definition: StoreDefinition): readonly string[] {
  return differingFields(definition, newStore({ name: definition.name }));
}

export function warnOfPartitionCount({ partitions }: ClusterTable, setting: number, log: LimitedLog): void {
  if (partitions.length === setting) return;
  const message = `the cluster was formed with ${partitions.length} partitions and keeps them; the setting ${setting} has no effect`;
  log.log('WARN', 'COORDINATOR', message);
}
