import { POLICY_NAMES, REDIS_POLICIES, STORE_PRESETS, STORE_TYPES } from '#libs/control/cluster';
import { POLICIES } from '#libs/data/engine';
import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { replyFields } from './definition-reply.js';

/** STORE POLICIES: the eviction policies, what they do, and what Redis calls them. */
export const storePolicies = defineGatewayCommand({
  id: 916,
  name: 'store|policies',
  arity: 2,
  flags: ['loading', 'stale'],
  group: 'store',
  since: 'hypercache',
  summary: 'Returns the eviction policies.',
  complexity: 'O(1)',
  run: (context: GatewayContext) => {
    const { reply } = context;
    const rows = policyRows();
    reply.arrayHeader(rows.length);
    for (const row of rows) {
      replyFields(reply, [
        ['name', row.name],
        ['doc', row.doc],
        ['bytes_per_entry', row.bytesPerEntry],
        ['redis_names', row.redisNames.join(', ')],
        ['default_of', row.defaultOf.join(', ')],
      ]);
    }
  },
});

export interface PolicyRow {
  readonly name: string;
  readonly doc: string;
  /** The policy's memory overhead per entry. */
  readonly bytesPerEntry: number;
  readonly redisNames: readonly string[];
  /** The store types that use this policy by default. */
  readonly defaultOf: readonly string[];
}

export function policyRows(): readonly PolicyRow[] {
  return POLICY_NAMES.map((name) => {
    const { doc, bytesPerEntry } = POLICIES[name];
    const redisNames = [...REDIS_POLICIES].filter(([, { policy }]) => policy === name).map(([redisName]) => redisName);
    const defaultOf = STORE_TYPES.filter((type) => STORE_PRESETS[type].policy === name);
    return { name, doc, bytesPerEntry, redisNames, defaultOf };
  });
}
