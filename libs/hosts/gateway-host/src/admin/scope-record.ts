/**
 * Records the key scopes of this gateway's configured users in the cluster table, so that the storage nodes keep their
 * dictionaries apart. A user is not served until its scope is there. Each gateway adds what the record lacks, and removes
 * the scopes that no gateway has once after each change of its own.
 */
import { BLIND_SCOPE, keyScopesOf } from '#libs/commands';
import { type ClusterChange, isUsed, KEY_SCOPES_PATHS, piecesOfScopes, recordedScopes } from '#libs/control/cluster';
import type { ChangeCluster } from '../context/gateway-base.js';
import type { Query, QueryParts } from '../diagnostics/gateway-queries.js';
import { textAt } from '../diagnostics/rows.js';
import type { UserConfiguration, UserDirectory } from '../sessions/user-directory.js';

const RETRY_MS = 1_000;
const TOO_MANY = 'the key patterns of the configured users do not fit the cluster table, so no new value is compressed';

export interface ScopeRecordParts extends QueryParts {
  readonly users: UserDirectory;
  readonly change: ChangeCluster;
}

export class ScopeRecord {
  /** The names of the users whose scopes the table has neither in the record nor among its users. */
  readonly unrecorded = new Set<string>();
  /** The changes in flight. They can be repeated. */
  pending: readonly ClusterChange[] = [];
  private configuration: UserConfiguration | undefined;
  /** The users that were served before the feature level had a record. The upgrade does not interrupt them. */
  private servedEarlier: UserConfiguration | undefined;
  private scopes: ReadonlyMap<string, string> = new Map();
  private mayRemove = false;
  private isUpdating = false;
  private readonly askScopes: Query;

  constructor(private readonly parts: ScopeRecordParts) {
    this.askScopes = parts.queries.defineRemote('key-scopes', () => [...this.scopes.values()].map((scope) => [scope]));
  }

  /** Call this with each table, and when the configured users have changed. */
  update(): void {
    const { users, commands, lifecycle } = this.parts;
    const table = this.parts.routing()?.table;
    if (table === undefined) return;
    if (!isUsed('keyScopes', table.featureLevel)) {
      this.servedEarlier = users.configuration;
      return;
    }
    if (users.configuration !== this.configuration) {
      this.configuration = users.configuration;
      this.scopes = keyScopesOf(users.configuration.users.values(), commands);
      this.mayRemove = true;
    }
    const recorded = new Set(recordedScopes(table));
    const missing = recorded.has(BLIND_SCOPE) ? [] : [...this.scopes].filter(([, scope]) => !recorded.has(scope));
    const stored = new Set(missing.length === 0 ? [] : keyScopesOf(users.stored, commands).values());
    this.unrecorded.clear();
    if (users.configuration !== this.servedEarlier)
      for (const [name, scope] of missing) if (!stored.has(scope)) this.unrecorded.add(name);
    if (this.isUpdating || lifecycle.isStopping) return;
    const own = new Set(this.scopes.values());
    this.mayRemove &&= [...recorded].some((scope) => !own.has(scope));
    if (!this.mayRemove && missing.length === 0) return;
    this.isUpdating = true;
    if (!this.mayRemove) return this.record([...own, ...recorded]);
    this.mayRemove = false;
    this.askScopes([], (rows, unanswered) =>
      this.record([...own, ...rows.map((row) => textAt(row, 0)), ...(unanswered.length > 0 ? recorded : [])]),
    );
  }

  private record(scopes: readonly string[]): void {
    const { lifecycle, timers, logger } = this.parts;
    const pieces = piecesOfScopes([...new Set(scopes)].toSorted());
    if (pieces === undefined) logger.log('WARN', 'GATEWAY', TOO_MANY);
    // Another gateway may have written a longer text meanwhile, so all further pieces are reset.
    this.pending = KEY_SCOPES_PATHS.map((path, index): ClusterChange => {
      const value = (pieces ?? [BLIND_SCOPE]).at(index);
      return value === undefined ? { type: 'ResetSetting', path } : { type: 'ChangeSetting', path, value };
    });
    const resume = (): void => {
      this.isUpdating = false;
      this.update();
    };
    this.parts.change(this.pending, ({ ok }) => {
      this.pending = [];
      if (ok || lifecycle.isStopping) return resume();
      logger.log('WARN', 'GATEWAY', 'the key patterns of the configured users could not be recorded; trying again');
      timers.after(RETRY_MS, resume);
    });
  }
}
