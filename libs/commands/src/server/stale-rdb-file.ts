import { RespError } from '#libs/protocol/resp';
import type { GatewayContext } from '../context/gateway-context.js';

export const STALE_RDB_DIFFERENCE =
  "It writes no RDB file. While a standalone server's data folder has `dump.rdb`, it does its work and then replies with an error.";

/** Throws while the data folder has Redis's RDB file. After a successful save, a backup script would copy its old data. */
export function checkNoStaleRdbFile({ staleRdbFile }: GatewayContext<'staleRdbFile'>['services']): void {
  const name = staleRdbFile?.();
  if (name === undefined) return;
  throw new RespError(
    `ERR ${name} stays old, because HyperCache saves only to its own checkpoint. Back up with redis-cli --rdb or hypercache backup, and move ${name} out of the data folder`,
  );
}
