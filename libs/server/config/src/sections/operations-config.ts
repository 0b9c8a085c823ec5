import { LOG_COMPONENTS, LOG_LEVELS, type LogComponent, type LogLevel } from '#libs/foundation/ports';
import { COMPONENT_ALIASES } from './debug-config.js';
import { BooleanSetting, BytesSetting, ChoiceSetting, LevelsSetting, TextSetting } from '../schema/setting-types.js';

/** The same policies as Redis's `appendfsync`. */
export const FSYNC_POLICIES = ['always', 'everysec', 'no'] as const;
export type FsyncPolicy = (typeof FSYNC_POLICIES)[number];

const DAMAGE_POLICIES = ['heal', 'refuse'] as const;
type DamagePolicy = (typeof DAMAGE_POLICIES)[number];

export class LoggingConfig {
  @ChoiceSetting({
    doc: 'Minimum level that is logged.',
    env: ['HC_LOG_LEVEL'],
    flag: 'log-level',
    choices: LOG_LEVELS,
    defaultText: '`INFO`; `WARN` in standalone',
    runtime: true,
  })
  level: LogLevel = 'INFO';

  @LevelsSetting({
    doc: 'Levels of individual components, such as `RAFT: DEBUG`.',
    defaultText: 'none',
    env: ['HC_LOG_COMPONENTS'],
    flag: 'log-components',
    components: LOG_COMPONENTS,
    aliases: COMPONENT_ALIASES,
    levels: LOG_LEVELS,
    runtime: true,
  })
  components: Readonly<Partial<Record<LogComponent, LogLevel>>> = {};

  @BooleanSetting({
    doc: "Adds a request's first key to its log lines, which a sampled request has at INFO. Keys often hold personal data.",
    defaultText: 'only while `debug.enabled` is on',
    runtime: true,
  })
  includeKeys = false;
}

export class PersistenceConfig {
  @TextSetting({
    doc: 'Data folder. Each node needs its own.',
    defaultText: '`data/<role>`',
    env: ['HC_DATA_DIR'],
    flag: 'data-dir',
  })
  dataDir = '';

  @BooleanSetting({
    doc: 'Whether a storage node logs all changes to disk, so that entries survive a restart.',
    env: ['HC_PERSISTENCE'],
    flag: 'persistence',
  })
  enabled = true;

  @ChoiceSetting({
    doc: 'When the log is synced to disk: before each write is acknowledged, every second, or when the OS decides.',
    env: ['HC_APPENDFSYNC'],
    flag: 'appendfsync',
    choices: FSYNC_POLICIES,
    runtime: true,
  })
  appendfsync: FsyncPolicy = 'everysec';

  @BytesSetting({
    doc: 'Approximate size of a log segment. The log is trimmed by whole segments.',
    min: 64 * 1_024,
    max: 1_024 ** 3,
  })
  segmentBytes = 64 * 1_024 ** 2;

  @BytesSetting({
    doc: 'Log growth that triggers a checkpoint. The log must also be as large as the last checkpoint.',
    min: 64 * 1_024,
    max: 1_024 ** 4,
  })
  checkpointBytes = 256 * 1_024 ** 2;

  @BytesSetting({
    doc:
      'Log retained before the last checkpoint, for lagging replicas and change feed readers. Unless it is 0, a node also ' +
      'keeps the files that replay the last 15 minutes, within a tenth of the volume.',
    min: 0,
    max: 1_024 ** 4,
  })
  retentionBytes = 256 * 1_024 ** 2;

  @ChoiceSetting({
    doc:
      'What a storage node does with a damaged log at startup. `heal` reads up to the damage and takes snapshots ' +
      'from other owners. `refuse` exits, as a node without replicas does unless `accept_loss` is set.',
    choices: DAMAGE_POLICIES,
  })
  onDamage: DamagePolicy = 'heal';

  @BooleanSetting({
    doc:
      'Whether a storage node may rejoin with an empty data folder, or start with a damaged or missing log. ' +
      'Data that no other node has is then lost. If false, the former waits for its folder or for `CLUSTER FORGET`, ' +
      'and the latter does not start. A node that shares a `failover: safe` store never rejoins empty: it must be ' +
      'forgotten.',
  })
  acceptLoss = false;

  @BooleanSetting({
    doc:
      'Whether a storage node trusts a data folder that is older than what it had acknowledged. If false, the node ' +
      'catches up from other owners before it votes or leads. Set it for one start after restoring most nodes from ' +
      'backups. Writes made after the backups are then lost.',
  })
  acceptRollback = false;
}
