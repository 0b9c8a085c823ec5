import { DEFAULT_STORE_ID, type InfoFigures, type MemberStats } from '#libs/control/cluster';
import type { StoreTraffic } from '../../context/store-traffic.js';
import type { GatewaySession } from '../../sessions/gateway-session.js';

/** The `field:value` lines of an INFO section. */
export type Rows = readonly (readonly [field: string, value: string | number])[];

/** What INFO describes to a confined user: its store, and this gateway's clients that are confined to it. */
export interface OwnScope {
  readonly storeId: number;
  readonly traffic: StoreTraffic;
  sessions(): readonly GatewaySession[];
}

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

/** Whether a node's figures by database are those of this store. */
export function describesStore({ describedStoreId = DEFAULT_STORE_ID }: MemberStats, storeId: number): boolean {
  return describedStoreId === storeId;
}
