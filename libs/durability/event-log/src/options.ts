import { EVENT_LOG_BOUNDS } from './bounds.js';

/** When the log syncs to disk, like Redis's `appendfsync`. */
export type SyncPolicy = 'always' | 'everysec' | 'no';

export interface EventLogOptions {
  /** The log's folder, relative to the disk's root. */
  readonly folder: string;
  readonly policy: SyncPolicy;
  /** A random number from 1 to 2^53 - 1 that marks the files of this log. Used only if the folder holds no log yet. */
  readonly newLogId: number;
  readonly segmentBytes?: number;
  readonly pushBackBytes?: number;
  /** How the disk appends to segments; see `DiskOpenOptions`. */
  readonly appends?: 'background' | 'inline';
  readonly checkpointMinLogBytes?: number;
  /** The next checkpoint is due once the log since the last one exceeds this multiple of that checkpoint's size. */
  readonly checkpointFactor?: number;
  /**
   * Retention of segments that recovery no longer needs, so that lagging readers can resume. Such a segment is kept
   * while the newer ones of them total less than `retentionBytes`.
   * Retention also applies across restarts. 0 also turns off the window that `tick` is given.
   */
  readonly retentionBytes?: number;
  /** Whether such segments are always kept at startup, so that a reader can pin them and resume. */
  readonly retainsAtStart?: boolean;
  /** Whether an earlier checkpoint is a whole base for recovery. It is not if it refers to data that has been deleted since. */
  readonly trustsEarlierCheckpoints?: boolean;
}

export type LogSettings = Required<EventLogOptions>;

export function settingsOf(options: EventLogOptions): LogSettings {
  const { segmentBytes, pushBackBytes, checkpointMinLogBytes } = EVENT_LOG_BOUNDS;
  return {
    segmentBytes,
    pushBackBytes,
    appends: 'inline',
    checkpointMinLogBytes,
    checkpointFactor: 1,
    retentionBytes: 0,
    retainsAtStart: false,
    trustsEarlierCheckpoints: true,
    ...options,
  };
}
