/**
 * Remembers where each script last ran, for the calls whose declared keys do not show that: they have none, or pass data in
 * KEYS. A route is only a guess, because the storage node checks every key. See docs/internals/scripts.md.
 */
import { isSamePlacement, type RoutingTable } from '#libs/control/cluster';
import type { ScriptItem } from '#libs/protocol/wire';
import type { Footprint } from '../../sessions/footprint.js';

/** What the earlier calls of one script or function have shown, in one store. */
export class ScriptRoute {
  /** True once a call has left the partition of its declared keys. */
  hasLeftDeclared = false;
  /** True once a call has run out of time on a node. It can run again only if no later call has followed it. */
  hasOutgrownNode = false;
  /** False while guesses miss. Each miss would make a node defer the calls behind it. */
  isSteady = true;
  /** The partition of the last call, `declared` if that was its first declared key's, or `across` if it needed several. */
  private last: number | 'declared' | 'across' | 'unknown' = 'unknown';

  get isAcross(): boolean {
    return this.last === 'across';
  }

  /** Returns the partition to try, `declared` if the declared keys decide, or `across` for two-phase commit. */
  choose({ hasKeys, spans, partition }: Footprint, isConfined: boolean): number | 'declared' | 'across' {
    const { last } = this;
    if (isConfined && !spans) return 'declared';
    if (typeof last === 'number') return last;
    if (spans) return last === 'declared' ? partition : 'across';
    if (hasKeys) return 'declared';
    return last === 'across' ? last : partition;
  }

  noteMiss(): void {
    this.isSteady = false;
  }

  /** `partition` is undefined if the call did not run in exactly one. */
  noteRun(footprint: Footprint, partition: number | undefined): void {
    const place = footprint.hasKeys && partition === footprint.partition ? 'declared' : (partition ?? 'across');
    this.isSteady = place === this.last || this.last === 'unknown';
    this.last = place;
  }
}

interface StoreRoutes {
  readonly together: readonly string[];
  /** A route is collected with its code, so the limits of the script cache and of the libraries bound this map. */
  readonly byCode: WeakMap<object, ScriptRoute>;
}

export class ScriptRoutes {
  private routing: RoutingTable | undefined = undefined;
  private stores = new Map<number, StoreRoutes>();

  /** A call keeps its route, so one that began under other prefixes cannot affect the current routes. */
  of({ routing, storeId }: Footprint, { code }: ScriptItem): ScriptRoute | undefined {
    if (routing !== this.routing) this.adopt(routing);
    const byCode = this.stores.get(storeId)?.byCode;
    if (byCode === undefined || code === undefined) return undefined;
    let route = byCode.get(code);
    if (route === undefined) byCode.set(code, (route = new ScriptRoute()));
    return route;
  }

  /** Keeps only the routes of the stores whose keys are placed as before. */
  private adopt(routing: RoutingTable): void {
    const earlier = routing.partitionCount === this.routing?.partitionCount ? this.stores : undefined;
    this.routing = routing;
    this.stores = new Map();
    for (const { id, together } of routing.table.stores) {
      const kept = earlier?.get(id);
      const isValid = kept !== undefined && isSamePlacement(kept.together, together);
      this.stores.set(id, isValid ? kept : { together, byCode: new WeakMap() });
    }
  }
}
