/** `hypercache import`, `export`, `backup` and `restore`: their flags and help texts. */
import { type Command, Option } from 'commander';
import { withConnectionFlags } from '../connection/connection-options.js';
import type { Invocation } from '../invocation.js';
import { togetherOption } from '../together-flag.js';
import type { BackupFlags, ExportFlags, ImportFlags, RestoreFlags } from './flags.js';

const IMPORT = `Copies keys with their types, databases and expiries, and function libraries,
into an empty store of HyperCache. The source is one of:

  dump.rdb                         an RDB file of Redis or Valkey
  appendonlydir, appendonly.aof    an append-only file
  redis://[user:password@]host     Redis, Valkey or any node of a cluster
  rediss://[user:password@]host    the same with TLS
  memcached://host                 Memcached 1.6

For the append-only files of a cluster, name those of all its primaries.
An address can end with :port. HC_SOURCE_PASSWORD replaces the password in it.
Writes that reach the source during the import may be missed.

With --check, the command reads the source, and lists the keys, commands, search
indexes, directives and ACL rules that HyperCache would not take, and the memory
that it needs. It exits with 1 if there are any. It checks a target only if you
pass --gateways or --port.

With --follow, the command attaches to Redis or Valkey as a replica. It copies
all keys, and applies later writes until you stop it with Ctrl-C.
Copied keys expire only when the source says so, until it has stopped.
After a crash, the same command continues from its position in the target.`;

const EXPORT = `Writes one store and the function libraries as an RDB file that Redis 7.0 and
later versions load. The keys are those of one moment. If something would be
lost, the command fails and names the flag to pass. The file - is standard output.`;

const EXPORT_FOLLOW = `With --follow, the target is redis://[user:password@]host[:port] or rediss://...:
Redis 7.0 or later, Valkey, any node of a cluster, or another HyperCache. The
command copies all keys, and applies later changes until you stop it with Ctrl-C.
After a crash, the same command continues from its position in the target.
HC_TARGET_PASSWORD replaces the password in the address.`;

const BACKUP = `Writes the keys of all stores, the store definitions, the users and the function
libraries to a checksummed file, while clients keep working. The keys are those
of one moment. The file holds password hashes, so only its owner can read it.
The file - is standard output. s3://bucket/name is a compressed object; the AWS_*
variables give the credentials, the region and the endpoint.

With --follow, the command keeps an archive in a folder or under s3://bucket/path
until it is stopped: a full backup, and then the changed keys at each interval.
After a crash, the same command continues the archive. If the cluster loses its
data, the archive holds the last point before that until --release.

With --from-log and --at, the command replays data folders up to a past moment,
and needs no server. Give the folder of a standalone server or of the launcher,
or those of the storage nodes. They may be in use, and are not changed. Without
--at and a file, it lists the moments at which many keys were deleted.`;

const RESTORE = `Loads a backup into a standalone server or a cluster of any size. It checks the
whole file first, and refuses a target that is not empty. The file - is standard
input, which is first copied to the temporary folder.

The source can also be s3://bucket/name, or the archive of backup --follow. An
archive is restored to its latest point, or to the latest one up to --to. After
the cluster has lost data, --to is required. A time without a zone is UTC.

With --missing, the command puts back only the keys that are gone, while clients
keep working. It never changes a key that exists. With --match and --overwrite,
it replaces the matching keys. Neither changes settings, users or functions.`;

const STREAM_FORMAT = '8.8 for Redis 8.8, Valkey 9.1 and later; 7.0 for earlier servers';
const FIELD_EXPIRIES = 'write the expiries of hash fields for Redis 7.4 or Valkey 9, or drop them';
const KEY_BY_KEY = 'read without a cut: outlasts failovers, but is not one moment';
const ALLOW_EVICTION = 'continue when a full store evicts keys';

function collect(value: string, earlier: readonly string[] = []): string[] {
  return [...earlier, value];
}

function jobCommand(program: Command, name: string, summary: string, description: string): Command {
  const level = new Option('--consistency <level>', 'consistency level of the reads and writes');
  return withConnectionFlags(program.command(name).summary(summary).description(description))
    .addOption(level.choices(['one', 'quorum', 'all']).default('quorum'))
    .option('--retry-seconds <n>', 'how long to retry while a server is unavailable', '30');
}

export function addMigrationCommands(program: Command, { setExitCode }: Invocation): void {
  const jobs = (): Promise<typeof import('./start-job.js')> => import('./start-job.js');
  jobCommand(program, 'import', 'copy data from Redis, Valkey, Memcached or their files', IMPORT)
    .argument('<source...>')
    .option('--check', 'only list what would be lost or refused; writes nothing')
    .option('--store <name>', "store to import into (default, or the user's own)")
    .addOption(togetherOption('create that store with key prefixes that each share a partition; "" for all keys'))
    .option('--database <n>', 'import only this database of the source')
    .option('--all-databases', "with --store, keep the number of the source's only database")
    .option('--follow', 'keep applying the writes of the source, until interrupted')
    .option('--overwrite', "delete the target's keys first")
    .option('--merge', "keep the target's keys, but replace those that the source has too")
    .option('--restore-expiries', 'only let keys expire again, after such an import was killed')
    .option('--resume', 'continue an interrupted import')
    .option('--state-file <file>', 'where to record the position for --resume', 'hypercache-import.json')
    .option('--verify', 'compare every key with the source, afterwards or while following')
    .option('--verify-only', 'compare without importing')
    .option('--skip-unsupported', 'leave out keys that cannot be read, such as module types')
    .option('--allow-aof-base', 'import the base of an append-only file without its later writes')
    .option('--drop-flags', 'import the items of Memcached without their client flags')
    .option('--skip-functions', 'leave out function libraries')
    .option('--allow-eviction', 'import into a store that evicts, also when it is full')
    .option('--source-cacert <file>', "CAs that sign the source's certificates (Node's own)")
    .option('--source-cert <file>', 'client certificate for the source')
    .option('--source-key <file>', 'key of that certificate')
    .option('--source-sni <name>', "name to expect in the source's certificates (the host)")
    .action(async (sources: string[], flags: ImportFlags) =>
      setExitCode(await (await jobs()).startImport(sources, flags)),
    );
  jobCommand(
    program,
    'export',
    'write a store as an RDB file, or keep a server equal to it',
    `${EXPORT}\n\n${EXPORT_FOLLOW}`,
  )
    .argument('<file>', 'the file, or with --follow the address of the target')
    .option('--store <name>', 'store to export; needed unless only the store default has keys')
    .option('--follow', 'copy to a server and keep applying the changes, until interrupted')
    .option('--all-databases', 'with --follow and --store, use all databases of the target, not only one')
    .option('--from-cutover', 'with --follow, start where import --follow ended, without a copy')
    .option('--overwrite', "with --follow, delete the target's keys first")
    .option('--verify', 'with --follow, compare every key with the target')
    .option('--restore-expiries', 'with --follow, only hand the target over after a failed export')
    .option('--skip-functions', 'with --follow, leave out function libraries')
    .option('--allow-eviction', 'with --follow, accept a target that evicts keys')
    .option('--target-cacert <file>', "CAs that sign the target's certificates (Node's own)")
    .option('--target-cert <file>', 'client certificate for the target')
    .option('--target-key <file>', 'key of that certificate')
    .option('--target-sni <name>', "name to expect in the target's certificates (the host)")
    .option('--key-by-key', KEY_BY_KEY)
    .addOption(new Option('--stream-format <version>', STREAM_FORMAT).choices(['7.0', '8.8']))
    .addOption(new Option('--field-expiries <server>', FIELD_EXPIRIES).choices(['redis', 'valkey', 'none']))
    .option('--skip-unsupported', 'leave out time series, filters and sketches, which no other server can load')
    .option('--skip-json', 'leave out JSON keys, for a server without that module')
    .action(async (path: string, flags: ExportFlags) => setExitCode(await (await jobs()).startExport(path, flags)));
  jobCommand(program, 'backup', 'write a backup of a running cluster or server', BACKUP)
    .argument('[file]')
    .option('--store <name,...>', 'back up only these stores, without users and functions')
    .option('--key-by-key', KEY_BY_KEY)
    .option('--from-log <folder...>', 'read a past moment from the logs in these data folders')
    .option('--at <time>', 'with --from-log, the moment, such as 2027-01-31T09:30:00Z or now-10m')
    .option('--match <pattern>', 'with --at, back up only keys that match; can be repeated', collect)
    .option('--follow', 'keep an archive of all stores, until interrupted')
    .option('--every <duration>', 'with --follow, the time between points (1m)')
    .option('--keep <duration>', 'with --follow, how far back a restore can go (7d)')
    .option('--name <name>', 'with --follow, the destination in metrics (its address)')
    .option('--release', 'only release the points that an archive holds after a loss')
    .addOption(new Option('--sse <method>', 'server-side encryption in the bucket').choices(['AES256', 'aws:kms']))
    .option('--sse-kms-key-id <id>', 'key for --sse aws:kms')
    .action(async (path: string | undefined, flags: BackupFlags) =>
      setExitCode(await (await jobs()).startBackup(path, flags)),
    );
  jobCommand(program, 'restore', 'load a backup', RESTORE)
    .argument('<file>')
    .option('--check', 'only check the file or archive, without connecting')
    .option('--to <time>', 'latest time to restore, such as 2027-01-31T09:30:00Z or now-10m')
    .option('--cluster-id <id>', 'cluster to restore, if the archive has several')
    .option('--store <name,...>', 'restore only these stores, without users and functions')
    .option('--match <pattern>', 'restore only keys that match, as in SCAN; can be repeated', collect)
    .option('--missing', 'restore only keys that do not exist')
    .option('--dry-run', 'with --match or --missing, only count the keys')
    .option('--replicas <store=n,...>', 'replication factors in place of those in the backup')
    .option('--overwrite', "delete the target's keys and functions; with --match, only replace keys")
    .option('--keep-settings', "keep the settings of the target's stores, such as MAXMEMORY")
    .option('--allow-weaker', "also apply settings that are less safe than the target's")
    .option('--single', 'take the single backup, if an archive has the same address')
    .option('--replace-users', 'also replace users that exist, such as "default"')
    .option('--verify', 'afterwards, compare every key with the backup')
    .option('--allow-eviction', ALLOW_EVICTION)
    .action(async (path: string, flags: RestoreFlags) => setExitCode(await (await jobs()).startRestore(path, flags)));
}
