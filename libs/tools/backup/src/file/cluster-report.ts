import { textOf } from '#libs/protocol/rdb';
import { RespError } from '#libs/protocol/resp';
import { type Connection, NO_CLUSTER_SUPPORT, readClusterReport } from '#libs/tools/client';

/** Undefined for a standalone server, and empty if the user may not ask. */
export function clusterReportOf(connection: Connection): Promise<string | undefined> {
  return readClusterReport(async (subcommand) => {
    const reply = await connection.reply(['CLUSTER', subcommand]);
    if (!(reply instanceof RespError)) return textOf(reply);
    return NO_CLUSTER_SUPPORT.test(reply.message) ? undefined : '';
  });
}
