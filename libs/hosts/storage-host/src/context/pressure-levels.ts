import { assert } from '#libs/foundation/kernel';

/** Thresholds of a store's memory usage, in percent and in ascending order. */
export interface PressureLevels {
  /** From this level on, the space of removed entries is reclaimed eagerly. */
  readonly cleanPercent: number;
  /** From this level on, entries are evicted in the background, in bounded steps. */
  readonly evictPercent: number;
  /** From this level on, a write must evict what it needs before it is accepted. */
  readonly backPressurePercent: number;
}

/** The default thresholds. */
export const PRESSURE_LEVELS: PressureLevels = { cleanPercent: 85, evictPercent: 90, backPressurePercent: 95 };

export function checkLevels({ cleanPercent, evictPercent, backPressurePercent }: PressureLevels): void {
  assert(cleanPercent > 0 && cleanPercent < evictPercent, 'cleaning must begin before evicting');
  assert(evictPercent < backPressurePercent && backPressurePercent <= 100, 'evicting must begin before back-pressure');
}
