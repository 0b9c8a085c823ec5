/** Warns when a Compose cluster has fewer storage containers than its shared volume has folders with data. */
import { existsSync } from 'node:fs';
import { basename } from 'node:path';
import { type ClusterTable, isLive, sharesOf } from '#libs/control/cluster';
import type { Logger, TimerHandle, Timers } from '#libs/foundation/ports';

/** A node is reported if two checks in a row miss it, so that a quick restart causes no warning. */
const CHECK_INTERVAL_MS = 15_000;

/** Whether infra/docker/own-folder.sh has chosen the folder. */
export function isInSharedVolume(dataDir: string): boolean {
  return /^\d+$/.test(basename(dataDir)) && existsSync(`${dataDir}.lock`);
}

export function watchIdleFolders(
  { timers, logger }: { readonly timers: Timers; readonly logger: Logger },
  currentTable: () => ClusterTable | undefined,
): TimerHandle {
  let previous: string | undefined;
  let logged: string | undefined;
  return timers.every(CHECK_INTERVAL_MS, () => {
    const table = currentTable();
    const warning = table && warningOf(table);
    if (warning === previous && warning !== logged) {
      if (warning !== undefined) logger.log('WARN', 'MEMBERSHIP', warning);
      logged = warning;
    }
    previous = warning;
  });
}

function warningOf(table: ClusterTable): string | undefined {
  const needed = table.nodes.filter(
    ({ role, status, nodeId }) => role === 'storage-node' && (isLive(status) || sharesOf(table, nodeId) > 0),
  );
  const absent = needed.filter(({ status }) => !isLive(status)).map(({ nodeId }) => nodeId);
  if (absent.length === 0) return undefined;
  return `no container serves the data of ${absent.join(', ')}: unless one is starting, run infra/docker/scale.sh ${needed.length}`;
}
