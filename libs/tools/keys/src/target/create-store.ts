/** `import --together`: creates the target store. It never moves the keys of an existing one. */
import { togetherCommand } from '#libs/control/cluster';
import { Connection, ToolError } from '#libs/tools/client';
import type { Job } from '../job/job.js';
import { listStores } from '../job/store-definitions.js';

/** Accepts a store that already has the prefixes, so that an import can be repeated. */
export function createStore(job: Job, name: string, prefixes: readonly string[]): Promise<void> {
  return Connection.use(job.server, job, async (target) => {
    const store = (await listStores(target)).find((each) => each.name === name);
    if (store === undefined) {
      await target.call(['STORE', 'CREATE', name, ...prefixes.flatMap((prefix) => ['TOGETHER', Buffer.from(prefix)])]);
      return job.reporter.result(`Created the store ${name}.`);
    }
    const missing = prefixes.filter((prefix) => !store.together.some((kept) => prefix.startsWith(kept)));
    if (missing.length === 0) return;
    const command = togetherCommand(name, [...store.together, ...missing]);
    throw new ToolError(
      `the store ${name} exists with other prefixes; name a new one with --store, or first run ${command}`,
    );
  });
}
