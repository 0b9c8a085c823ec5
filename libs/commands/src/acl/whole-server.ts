/** The commands that a confined user may not run whatever its rules say, because they reveal or change what others own. */
import type { CommandRow } from '../table/command-row.js';

/** The administrative commands that limit themselves to the user's store and clients, or show nothing of any store. */
const HARMLESS = new Set(
  `client|list client|kill client|unblock client|no-evict config|get hotkeys store|advice acl|dryrun role lastsave
  replconf module|list cluster|replicas cluster|slaves cluster|members hc.backup|renew hc.backup|end latency|latest
  latency|history latency|graph latency|doctor latency|histogram slowlog|get slowlog|len slowlog|reset`.split(/\s+/),
);
const REPORTS_OF_ALL_STORES = new Set(['memory|doctor', 'cluster_info']);

/** An administrative command covers the whole server unless it declares what it uses. */
export function coversWholeServer({ name, flags, categories, uses }: CommandRow): boolean {
  const isAdmin = flags.includes('admin') || categories.includes('admin');
  return (isAdmin && uses === undefined && !HARMLESS.has(name)) || REPORTS_OF_ALL_STORES.has(name);
}
