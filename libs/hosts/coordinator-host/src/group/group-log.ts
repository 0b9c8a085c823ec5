/** Creates a coordinator's log files once, and opens them at every start. */
import { type Disk, type DiskStep, inTurn } from '#libs/foundation/ports';
import { type Configuration, NO_ID, type StoredLog } from '#libs/control/raft';
import { RaftLogFiles, type RaftLogError } from '#libs/control/raft-log';
import { CoordinatorFilesError, IDENTITY_PATH, LOG_REPORTS_PATH, RAFT_FOLDER } from './identity-file.js';

/** While this file exists, the identity and the log are void, and may be partly removed. */
const DISCARD_PATH = 'coordinator/discarded';

/** Calls back with the open files and their contents, or with an error if the log is missing. */
export function openLog(
  disk: Disk,
  nodeId: string,
  done: (error: Error | undefined, files?: RaftLogFiles, log?: StoredLog) => void,
): void {
  const files = new RaftLogFiles(disk, RAFT_FOLDER);
  files.load((error, log) => {
    if (error !== undefined) return done(error.code === 'damaged' ? withCommand(error, nodeId) : error);
    if (log === undefined) {
      const advice = `Remove that file too, CLUSTER FORGET ${nodeId} and start it again`;
      return done(
        new CoordinatorFilesError(`${RAFT_FOLDER} is empty although ${IDENTITY_PATH} says it is not. ${advice}`),
      );
    }
    const { snapshot, entries, hardState } = log;
    const isBareFounder = snapshot.index === 0 && entries.length === 0 && snapshot.configuration.voters.length === 1;
    if (!isBareFounder || hardState.term === 0) return done(undefined, files, log);
    // Without its entries, a founder would elect itself beside the real group. Reports show that it has had entries.
    disk.readFile(LOG_REPORTS_PATH, (readError) => {
      if (readError !== undefined) return done(undefined, files, log);
      const advice = `Empty the folder "coordinator", CLUSTER FORGET ${nodeId} and start it again. Without other coordinators, see "Lost coordinator folders" in docs/operations/durability.md`;
      files.close(() => done(new CoordinatorFilesError(`${RAFT_FOLDER} has lost its log. ${advice}`)));
    });
  });
}

/** Adds the remedy to the error. The log itself knows neither the member's name nor the command that removes it. */
function withCommand(cause: RaftLogError, nodeId: string): CoordinatorFilesError {
  const command = `CLUSTER FORGET ${nodeId} removes it; its folder is "coordinator" in its data folder`;
  return new CoordinatorFilesError(`${cause.message} ${command}`, { cause });
}

/**
 * Writes the first log files. Files left by an interrupted attempt are replaced, because no other member knows of them.
 * A log with more than its initial contents belongs to a coordinator whose identity file is missing.
 */
export function createLog(disk: Disk, configuration: Configuration, done: (error: Error | undefined) => void): void {
  const files = new RaftLogFiles(disk, RAFT_FOLDER);
  files.load((error, log) => {
    if (error !== undefined) return done(error);
    if (log !== undefined && !isFirst(log)) {
      const advice = 'Restore that file, or empty the folder "coordinator", forget this coordinator and start it again';
      return done(new CoordinatorFilesError(`${RAFT_FOLDER} has a log, and ${IDENTITY_PATH} is missing. ${advice}`));
    }
    files.create(configuration, (createError) => {
      if (createError !== undefined) return done(createError);
      files.close((closeError) => done(closeError));
    });
  });
}

/** Puts a state into a new log as its first snapshot, which the leader then sends to every member that joins. */
export function seedLog(
  disk: Disk,
  configuration: Configuration,
  data: Uint8Array,
  done: (error?: Error) => void,
): void {
  const files = new RaftLogFiles(disk, RAFT_FOLDER);
  files.load((error) => {
    if (error !== undefined) return done(error);
    const seed = {
      hardState: { term: 1, vote: NO_ID },
      snapshot: { index: 1, term: 1, configuration, data },
      entries: [],
    };
    files.write(seed, (writeError) => files.close((closeError) => done(writeError ?? closeError)));
  });
}

/** Marks the identity and the log for {@link removeDiscarded}. */
export function markDiscarded(disk: Disk, done: (error?: Error) => void): void {
  disk.writeFileAtomic(DISCARD_PATH, new Uint8Array(0), done);
}

export function removeDiscarded(disk: Disk, done: (error?: Error) => void): void {
  disk.readFile(DISCARD_PATH, (error) => {
    if (error !== undefined) return done(error.code === 'not-found' ? undefined : error);
    disk.list(RAFT_FOLDER, (listError, names) => {
      if (listError !== undefined) return done(listError);
      const paths = [...names.map((name) => `${RAFT_FOLDER}/${name}`), IDENTITY_PATH, DISCARD_PATH];
      inTurn(
        paths.map(
          (path): DiskStep =>
            (next) =>
              disk.remove(path, next),
        ),
        done,
      );
    });
  });
}

function isFirst({ hardState, snapshot, entries }: StoredLog): boolean {
  return hardState.term === 0 && snapshot.index === 0 && entries.length === 0;
}
