/** The REST form of the statistics of stores. */
import type { TableStore } from '#libs/control/cluster';
import {
  type Field,
  filterStatistics,
  type NearFilterFigures,
  nearFilterStatistics,
  NO_NEAR_FILTER,
  statisticsFields,
  type StoreSummary,
  trailingStatistics,
} from '#libs/commands';

/** The fields of HSTATS, with numeric ones converted to numbers. */
export type StoreStatisticsReply = Readonly<Record<string, number | string | boolean>>;

export function statisticsReply(
  { name, replicas, filter }: Pick<TableStore, 'name' | 'replicas' | 'filter'>,
  summary: StoreSummary,
  near: NearFilterFigures = NO_NEAR_FILTER,
  keys = 0,
): StoreStatisticsReply {
  return {
    store: name,
    replicas,
    keys,
    ...numbersOf(statisticsFields(summary)),
    filter_enabled: filter.enabled,
    filter_false_positive_rate: filter.falsePositiveRate,
    filter_near_staleness_ms: filter.nearStalenessMs,
    ...numbersOf(nearFilterStatistics(near)),
    ...numbersOf(trailingStatistics(summary)),
  };
}

export function filterStatisticsReply(
  summary: StoreSummary,
  near: NearFilterFigures = NO_NEAR_FILTER,
): Readonly<Record<string, number | string>> {
  const fields = filterStatistics(summary).map(([name, value]): Field => [name.replace(/^filter_/, ''), value]);
  const nearFields = nearFilterStatistics(near).map(([name, value]): Field => [name.replace('_filter', ''), value]);
  return numbersOf([...fields, ...nearFields]);
}

function numbersOf(fields: readonly Field[]): Record<string, number | string> {
  return Object.fromEntries(fields.map(([name, value]) => [name, numberOf(value)]));
}

/** RESP writes ratios as text, and JSON as numbers. */
function numberOf(value: unknown): number | string {
  const number = Number(value);
  return Number.isFinite(number) ? number : String(value);
}
