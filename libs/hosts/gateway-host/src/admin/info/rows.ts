import type { InfoFigures, MemberStats } from '#libs/control/cluster';

/** The `field:value` lines of an INFO section. */
export type Rows = readonly (readonly [field: string, value: string | number])[];

export function sumOf<T>(items: readonly T[], pick: (item: T) => number): number {
  return items.reduce((total, item) => total + pick(item), 0);
}

/** Adds up one of the storage nodes' figures. */
export function figureOf(nodes: readonly MemberStats[], name: Exclude<keyof InfoFigures, `${string}TtlMs`>): number {
  return sumOf(nodes, ({ details }) => details?.figures?.[name] ?? 0);
}

export function ratio(part: number, whole: number): string {
  return (whole === 0 ? 0 : part / whole).toFixed(2);
}
