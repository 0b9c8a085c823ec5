import type { DirectiveVerdict, SettingChange, SettingFault, SettingView } from '#libs/foundation/ports';
import type { ClusterTable, ClusterUser } from '#libs/control/cluster';
import type { ConfiguredUsers } from './options.js';

/** Both methods return all configured users as they are with the file's new content, or the reason why they fail. */
export interface AclFile {
  load(): ConfiguredUsers | string;
  save(users: readonly ClusterUser[]): ConfiguredUsers | string;
}

/** The gateway's view of the configuration. The service that starts the gateway implements it. */
export interface SettingsSource {
  readonly aclFile?: AclFile | undefined;
  /** Returns every setting with its current value. */
  views(): readonly SettingView[];
  /** Decides about a Redis directive that the gateway has no setting for. Returns undefined for an unknown name. */
  directiveVerdict(name: string, value: string): DirectiveVerdict | undefined;
  /** Returns the values of those directives, as far as CONFIG GET may show them. `changed` are those of CONFIG SET. */
  directiveValues(changed: ReadonlyMap<string, string>): ReadonlyMap<string, string>;
  /** Replaces a directive's value that only Redis supports, as it is replaced in a file. */
  nearestValue(name: string, value: string): string;
  /** Validates changes that are to be applied together. Returns an empty list if they are valid. */
  faultsOf(changes: readonly SettingChange[]): readonly SettingFault[];
  /** Returns the entries of the table that record when these changes are made, and over which configuration. */
  stampsOf?(
    changes: readonly SettingChange[],
    table: Pick<ClusterTable, 'settings' | 'tableVersion'>,
  ): readonly SettingChange[];
  /**
   * Writes the run-time changes to the configuration file. `defaultStore` holds the settings of that store by their
   * Redis names. Returns the reason if that fails.
   */
  rewrite(defaultStore?: ReadonlyMap<string, string>): string | undefined;
}

/** The error that Redis returns for CONFIG REWRITE on a server without a configuration file. */
export const NO_CONFIG_FILE = 'The server is running without a config file';

/** The source for a gateway without a configuration, as in tests and the simulator. */
export const NO_SETTINGS: SettingsSource = {
  views: () => [],
  directiveVerdict: () => undefined,
  directiveValues: (changed) => changed,
  nearestValue: (_name, value) => value,
  faultsOf: (changes) => changes.map(({ path }) => ({ path, reason: 'no such setting' })),
  rewrite: () => NO_CONFIG_FILE,
};
