/** The declared work of a standalone server. It has no reporter, so it can name a long script only after its end. */
import { type Clock, type LongScript, type LongWork, NO_LONG_WORK } from '#libs/foundation/ports';

/** A script is named once it has held a node this long. */
export const LONG_SCRIPT_MS = 1_000;

export function scriptTimer(clock: Clock): LongWork {
  const running = { name: '', user: '', startedMs: 0 };
  let last: LongScript | undefined;
  return {
    ...NO_LONG_WORK,
    beginScript(_kind, name = '', user = '') {
      running.name = name;
      running.user = user;
      running.startedMs = clock.monotonicMs();
    },
    endScript() {
      const atMs = clock.monotonicMs();
      if (atMs - running.startedMs >= LONG_SCRIPT_MS) last = { script: `${running.name} ${running.user}`, atMs };
    },
    lastLongScript: () => last,
  };
}
