/**
 * Builds the changes to the users in the cluster table. Each stored user records the configured one that it overrides (its
 * basis), so that a gateway which starts with another configuration can tell that the configuration is newer.
 */
import type { StoreDropPlan, UserChange, UserFilePlan, UserStorage } from '#libs/commands';
import {
  basisOf,
  type ChangeOutcome,
  channelRules,
  CLUSTER_LIMITS,
  type ClusterChange,
  type ClusterUser,
  confiningStore,
  DEFAULT_STORE_NAME,
  isSameUser,
  newUser,
  NO_RIGHTS,
  NOT_CONFIGURED,
  replacingEdits,
  SUPERSEDED,
  userFault,
} from '#libs/control/cluster';
import type { GatewayBase } from '../context/gateway-base.js';
import type { AclFile } from '../context/settings-source.js';
import { UserConfiguration, type UserDirectory } from '../sessions/user-directory.js';

const NO_ACL_FILE =
  'This instance is not configured to use an ACL file. Name one with aclfile; ACL SETUSER survives restarts without it.';

export interface GatewayUserStorageParts extends Pick<GatewayBase, 'options' | 'logger'> {
  readonly users: UserDirectory;
  readonly file: AclFile | undefined;
  change(changes: readonly ClusterChange[], onOutcome: (outcome: ChangeOutcome) => void): void;
  /** The changes that must be made before the configured users are served. */
  scopeChanges(): readonly ClusterChange[];
  /** Called when the users have changed without a new table. */
  onConfigured(): void;
}

export class GatewayUserStorage implements UserStorage {
  private hasTable = false;
  private isUpdating = false;

  constructor(private readonly parts: GatewayUserStorageParts) {}

  /** A standalone server has no other gateway that could still need a stored user. */
  private get isAlone(): boolean {
    return this.parts.options.mode === 'standalone';
  }

  /** Updates the bases of the stored users. After a failure, the next table repeats that. */
  onTable(): void {
    const { users, options, logger } = this.parts;
    for (const stored of this.hasTable ? [] : users.stored) {
      const { name, basis } = stored;
      if (basis === SUPERSEDED || !users.isOutdated(stored) || (!stored.isEnabled && !users.has(name))) continue;
      const state = users.get(name)?.isEnabled === false ? '; the user stays off' : '';
      logger.log('WARN', 'GATEWAY', `the configuration of the user "${name}" replaces its changes at run time${state}`);
    }
    this.hasTable = true;
    // The configuration of a cluster port may lack the users of the gateways.
    if (this.isUpdating || options.storageNodeId !== undefined) return;
    const changes = users.stored.flatMap((user) => this.updateOf(user));
    if (changes.length === 0) return;
    this.isUpdating = true;
    this.parts.change(changes.splice(0, CLUSTER_LIMITS.maxChangesAtOnce), ({ ok }) => {
      this.isUpdating = false;
      if (ok && changes.length > 0) this.onTable();
    });
  }

  edit({ initial, edits }: UserChange): ClusterChange {
    const { users } = this.parts;
    const stored = this.storedOf(initial.name);
    const isOutdated = stored !== undefined && users.isOutdated(stored);
    const start = isOutdated ? replacingEdits(users.get(initial.name) ?? blankUser(initial.name)) : [];
    // The coordinator does not start from `initial` if it holds what is left of an earlier user of this name.
    if (stored !== undefined && !users.has(initial.name))
      start.push(...channelRules((initial.rules ?? NO_RIGHTS).root));
    // The coordinator would refuse `new` for the stored changes of a user that is no longer configured.
    const isNew = isOutdated && !users.has(initial.name);
    return {
      type: 'ChangeUser',
      initial: { ...initial, basis: this.basisFor(initial.name) },
      edits: [...start, ...edits.filter((edit) => !isNew || edit !== 'new')],
    };
  }

  removal(name: string): readonly ClusterChange[] {
    const { users } = this.parts;
    if (users.configuration.users.has(name)) return [replacement(removedUser(name), this.basisFor(name))];
    // Another gateway, or the next start, may have the user in its configuration.
    const stored = this.storedOf(name);
    if (stored !== undefined && !stored.isEnabled && users.isOutdated(stored)) return [];
    const basis = stored?.basis ?? NOT_CONFIGURED;
    if (basis !== NOT_CONFIGURED) return [replacement(removedUser(name), basis)];
    return stored?.isRemoved === true ? [] : [{ type: 'RemoveUser', name }];
  }

  /** The gateway plans this, because the coordinators do not know the configured users. */
  storeDrop(name: string): StoreDropPlan {
    const known = name === DEFAULT_STORE_NAME ? [] : this.parts.users.all();
    const users = known
      .filter(({ isEnabled, rules }) => isEnabled && confiningStore(rules) === name)
      .map((user) => user.name);
    const changes = users.map((user) => {
      const initial = this.parts.users.configuration.users.has(user) ? this.parts.users.get(user) : undefined;
      return this.edit({ type: 'ChangeUser', initial: initial ?? blankUser(user), edits: ['off'] });
    });
    changes.push({ type: 'DropStore', name });
    const steps: ClusterChange[][] = [];
    while (changes.length > 0) steps.unshift(changes.splice(-CLUSTER_LIMITS.maxChangesAtOnce));
    return { users, steps };
  }

  load(): UserFilePlan | string {
    const loaded = this.parts.file?.load() ?? NO_ACL_FILE;
    if (typeof loaded === 'string') return loaded;
    const { configuration: before, stored } = this.parts.users;
    const next = new UserConfiguration(loaded);
    const names = new Set([...stored.map(({ name }) => name), ...before.users.keys(), ...next.users.keys()]);
    const changes = this.isAlone
      ? stored.map(({ name }) => ({ type: 'RemoveUser', name }) as const)
      : [...names].flatMap((name) => this.loadedChange(name, next));
    for (const change of changes) {
      if (change.type !== 'ChangeUser') continue;
      const fault = userFault(change.initial);
      if (fault !== undefined) return `${fault}, unless the gateways are restarted to read it`;
    }
    this.configure(next);
    return {
      changes: [...changes, ...(this.isAlone ? this.parts.scopeChanges() : [])],
      undo: () => this.configure(before),
    };
  }

  save(): UserFilePlan | string {
    const { users, file } = this.parts;
    const saved = file?.save(users.all()) ?? NO_ACL_FILE;
    if (typeof saved === 'string') return saved;
    const inForce = users.stored.filter((user) => !users.isOutdated(user));
    const next = new UserConfiguration(saved);
    this.configure(next);
    const changes = inForce.flatMap((user): ClusterChange[] => {
      const { name, basis, isRemoved } = user;
      if (this.isAlone && isRemoved === true && !next.users.has(name)) return [{ type: 'RemoveUser', name }];
      return basis === next.basisOf(name) ? [] : [rebased(user, next.basisOf(name))];
    });
    return { changes };
  }

  private configure(configuration: UserConfiguration): void {
    this.parts.users.configure(configuration);
    this.parts.onConfigured();
  }

  private storedOf(name: string): ClusterUser | undefined {
    return this.parts.users.stored.find((user) => user.name === name);
  }

  /** A stored user that is in force keeps its basis, because another gateway may have read a newer ACL file. */
  private basisFor(name: string): number {
    const { users } = this.parts;
    const stored = this.storedOf(name);
    const own = users.configuration.basisOf(name);
    if (stored?.basis === undefined || users.isOutdated(stored)) return own;
    return stored.basis === SUPERSEDED && users.wasOutdatedAtStart(name) ? own : stored.basis;
  }

  private updateOf(user: ClusterUser): ClusterChange[] {
    const { users } = this.parts;
    const { name, basis, isEnabled, isRemoved } = user;
    const own = users.configuration.basisOf(name);
    if (basis === undefined) return [rebased(user, own)];
    if (!users.isOutdated(user)) return [];
    // A start without the user ends no override, because the next one may have the configuration again. A user that
    // ACL SAVE has written overrides nothing.
    if (own === NOT_CONFIGURED)
      return this.isAlone && isEnabled && basis === basisOf(user) ? [{ type: 'RemoveUser', name }] : [];
    if (this.isAlone && (isEnabled || isRemoved === true)) return [{ type: 'RemoveUser', name }];
    // Gateways that have not restarted yet keep the user.
    return basis === SUPERSEDED ? [] : [rebased(user, SUPERSEDED)];
  }

  /** The other gateways still have the earlier configuration, so each difference from it is stored. */
  private loadedChange(name: string, next: UserConfiguration): ClusterChange[] {
    const stored = this.storedOf(name);
    const [before, wanted] = [this.parts.users.configuration.users.get(name), next.users.get(name)];
    if (stored === undefined && before !== undefined && wanted !== undefined && isSameUser(before, wanted)) return [];
    const wasConfigured = before !== undefined || stored?.isRemoved === true || (stored?.basis ?? 0) > NOT_CONFIGURED;
    if (wanted === undefined && !wasConfigured) return [{ type: 'RemoveUser', name }];
    return [replacement(wanted ?? removedUser(name), next.basisOf(name))];
  }
}

function blankUser(name: string): ClusterUser {
  return { ...newUser(name), rules: NO_RIGHTS };
}

function removedUser(name: string): ClusterUser {
  return { ...blankUser(name), isRemoved: true };
}

function replacement(user: ClusterUser, basis: number): ClusterChange {
  return { type: 'ChangeUser', initial: { ...user, basis }, edits: replacingEdits(user) };
}

function rebased(user: ClusterUser, newBasis: number): ClusterChange {
  return { type: 'ChangeUser', initial: user, edits: [], newBasis };
}
