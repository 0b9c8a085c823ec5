import type { Scripts } from '#libs/foundation/ports';

let shared: Scripts | undefined;

/**
 * Gives all simulated hosts a Lua runtime. The simulator imports no adapters, so `npm run sim` and the specs that run
 * scripts install the real one, which is deterministic.
 */
export function useScripts(scripts: Scripts): void {
  shared = scripts;
}

export function scriptPorts(): { readonly scripts?: Scripts } {
  return shared === undefined ? {} : { scripts: shared };
}
