/** Describes what a StoreAltered event has changed, for its notice. */
import { latin1Bytes, utf8Text } from '#libs/foundation/kernel';
import { requestedFactor } from '../stores/factor-raises.js';
import { gatheringOf, gatheringReason } from '../stores/gathered-prefixes.js';
import type { TableIndex } from '../stores/store-indexes.js';
import type { TableStore } from '../table/cluster-table.js';

/** Returns one text for each changed setting, such as `history_ms 0 -> 60000`, with the names of STORE INFO. */
export function changedSettings(before: TableStore, after: TableStore): string[] {
  const old = settingsOf(before);
  return [...settingsOf(after)]
    .filter(([name, value]) => old.get(name) !== value)
    .map(([name, value]) => `${name} ${old.get(name)} -> ${value}`);
}

/** Returns one text for each changed search index, such as `created items`. */
export function changedIndexes({ indexes: before = [] }: TableStore, { indexes: after = [] }: TableStore): string[] {
  const dropped = before.filter((index) => !after.some(({ name }) => name === index.name));
  const changes = [
    ...after.flatMap((index) =>
      indexChanges(
        before.find(({ name }) => name === index.name),
        index,
      ),
    ),
    ...dropped.map(({ name }) => `dropped ${name}`),
  ];
  // Names have one character per byte.
  return changes.map((text) => utf8Text(latin1Bytes(text)));
}

function indexChanges(before: TableIndex | undefined, { name, aliases, definition }: TableIndex): string[] {
  if (before === undefined) return [`created ${name}`];
  return [
    ...(definition.length > before.definition.length ? [`added fields to ${name}`] : []),
    ...aliases.filter((alias) => !before.aliases.includes(alias)).map((alias) => `added alias ${alias} to ${name}`),
    ...before.aliases.filter((alias) => !aliases.includes(alias)).map((alias) => `removed alias ${alias} from ${name}`),
  ];
}

function settingsOf(store: TableStore): Map<string, string> {
  const {
    indexes: _indexes,
    flushedIndexes: _flushed,
    isPlacedByName: _isPlacedByName,
    placement,
    raises: _raises,
    raisingTo: _raisingTo,
    changesAfterMs: _changesAfterMs,
    valuesAfterMs: _valuesAfterMs,
    filter,
    ...rest
  } = store;
  const { forgetMarkers: _markers, retentionGrace: _grace, isHistoryAmbiguous: _isAmbiguous, ...plain } = rest;
  const settings = [
    ...Object.entries({ ...plain, replicas: requestedFactor(store), isRelocating: placement?.pending !== undefined }),
    ['gathered', gatheringOf(store).prefixes.map((each) => `${each.prefix} (${gatheringReason(each)})`)] as const,
    ['declined', gatheringOf(store).declined] as const,
    ...Object.entries(filter).map(([name, value]) => [`filter_${name}`, value] as const),
  ];
  return new Map(settings.map(([name, value]) => [name.replaceAll(/[A-Z]/g, '_$&').toLowerCase(), textOf(value)]));
}

function textOf(value: TableStore['ttlPrefixes'] | TableStore['together'] | string | number | boolean): string {
  if (typeof value !== 'object') return String(value);
  return `[${value.map((each) => (typeof each === 'string' ? each : `${each.prefix}=${each.ttlMs}`)).join(' ')}]`;
}
