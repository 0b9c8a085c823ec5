import type { DiskCallback, OrderedStore } from '#libs/foundation/ports';
import { type LevelOpenOptions, LevelOrderedStores } from '../level-ordered-stores.js';
import { loadLevel } from '../load-level.js';
import type { Call, Report } from './messages.js';

/** Makes this process run the calls of an isolated store, until its parent ends it or dies. */
export function serveStore(root: string, name: string): void {
  const stores = new LevelOrderedStores(loadLevel(), root);
  const send = (report: Report): void => void process.send?.(report, () => undefined);
  const onSalvaged = (): void => send('salvaged');
  let store: OrderedStore;
  // A signal to the whole process group must not end this process before the parent has finished its writes.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => undefined);
  // An ordinary exit would wait for a running compaction, while the next server already opens the folder.
  process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'));
  process.on('message', ({ id, method, args }: Call) => {
    const done: DiskCallback<unknown> = (error, value) =>
      send({ id, value, error: error && { code: error.code, message: error.message } });
    if (method !== 'open') return void Reflect.apply(store[method], store, [...args, done]);
    const onOpened: DiskCallback<OrderedStore> = (error, opened) => {
      store = opened;
      done(error, undefined);
    };
    stores.open(name, onOpened, { ...(args[0] as LevelOpenOptions), onSalvaged });
  });
}
