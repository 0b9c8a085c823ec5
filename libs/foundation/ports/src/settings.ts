/** The types that the configuration, the gateway and REST use to show and change settings. */

/** A setting with its value as text, as CONFIG GET and REST show it. */
export interface SettingView {
  /** The path in the configuration file, such as `logging.level`. */
  readonly path: string;
  readonly value: string;
  /** The value that applies if the setting is not set. */
  readonly defaultValue: string;
  /** Whether the setting can be changed at run time. */
  readonly runtime: boolean;
  /** Where the value was set: a file line, an environment variable, a flag, `default`, or a run-time change. */
  readonly origin: string;
}

export interface SettingChange {
  readonly path: string;
  /** Undefined resets the setting to the value that the nodes were started with. */
  readonly value: string | undefined;
}

export interface SettingFault {
  readonly path: string;
  /** The problem, as a sentence that begins in lower case. */
  readonly reason: string;
}

/** What CONFIG SET does with a Redis directive that is no setting. It accepts a secret too, but does not keep it. */
export type DirectiveVerdict =
  | { readonly kind: 'ignored' | 'secret' }
  | { readonly kind: 'refused'; readonly reason: string };
