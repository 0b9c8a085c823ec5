/** Decides changes to the function libraries and flushes of the script caches. The texts of conflicts are those of Redis. */
import { CLUSTER_LIMITS, libraryCapacityBytes } from '../limits.js';
import type { LoadLibraries, ScriptChange } from '../messages/cluster-change.js';
import { librariesBytes, libraryFault, type TableLibrary } from '../scripts/library.js';
import type { ClusterTable } from '../table/cluster-table.js';
import type { Refusal } from './cluster-command.js';
import type { ClusterEvent } from './cluster-event.js';
import { refusedAs as refused } from './decide-parts.js';
import { markersBytes } from '../stores/forget-markers.js';
import { indexesBytes } from '../stores/store-indexes.js';

export function decideScriptChange(
  table: ClusterTable,
  requestId: string,
  change: ScriptChange,
): readonly ClusterEvent[] | Refusal {
  switch (change.type) {
    case 'FlushScripts':
      return [{ type: 'ScriptsFlushed', requestId }];
    case 'DeleteLibrary': {
      const { name } = change;
      const exists = table.libraries?.some((library) => library.name === name) === true;
      return exists ? [{ type: 'LibraryDeleted', name, requestId }] : refused('unknown', 'Library not found');
    }
    case 'LoadLibraries':
      return loadLibraries(table, requestId, change);
  }
}

function loadLibraries(
  { libraries: before = [], partitions, stores }: ClusterTable,
  requestId: string,
  { libraries: loaded, policy, maxBytes }: LoadLibraries,
): readonly ClusterEvent[] | Refusal {
  const fault = loaded.map(libraryFault).find((each) => each !== undefined);
  if (fault !== undefined) return refused('invalid', fault);
  const names = new Set(loaded.map(({ name }) => name));
  const others = before.filter(({ name }) => !names.has(name));
  const after = [...{ append: before, replace: others, flush: [] }[policy], ...loaded];
  const conflict = conflictOf(after);
  if (conflict !== undefined) return refused('exists', conflict);
  const { maxLibraries } = CLUSTER_LIMITS;
  if (after.length > maxLibraries) return refused('full', `There can be at most ${maxLibraries} libraries`);
  const capacityBytes = Math.max(
    0,
    Math.min(maxBytes, libraryCapacityBytes(partitions.length)) - indexesBytes(stores) - markersBytes(stores),
  );
  if (librariesBytes(after) > capacityBytes) {
    return refused('full', `All libraries together can have at most ${capacityBytes} bytes`);
  }
  const deleted = policy === 'flush' ? others : [];
  return [
    ...deleted.map(({ name }) => ({ type: 'LibraryDeleted', name, requestId }) as const),
    ...loaded.map((library) => ({ type: 'LibraryLoaded', library, requestId }) as const),
  ];
}

/** Library names are case-sensitive, and function names are not. */
function conflictOf(libraries: readonly TableLibrary[]): string | undefined {
  const libraryNames = new Set<string>();
  const functionNames = new Set<string>();
  for (const { name } of libraries) {
    if (libraryNames.has(name)) return `Library '${name}' already exists`;
    libraryNames.add(name);
  }
  for (const { name } of libraries.flatMap(({ functions }) => functions)) {
    if (functionNames.has(name.toLowerCase())) return `Function ${name} already exists`;
    functionNames.add(name.toLowerCase());
  }
  return undefined;
}
