/** An archiver's side of HC.BACKUP ARCHIVE. */
import { type ArchiveReport, MAX_DESTINATION_LENGTH } from '#libs/control/cluster';
import { fieldsOf, listOf, textOf } from '#libs/protocol/rdb';
import type { Connection } from '#libs/tools/client';
import { sha256Of } from './point.js';

const DIGEST_LENGTH = 8;

type Report = Pick<ArchiveReport, 'restorableMs' | 'intervalMs' | 'asksForPause' | 'cleanUpFailures'> & {
  /** Undefined keeps the reported number. */
  readonly heldLosses: number | undefined;
};

export class Reports {
  private readonly destination: string;

  constructor(name: string) {
    const text = encodeURI(name);
    const digest = sha256Of(Buffer.from(text)).toString('hex').slice(0, DIGEST_LENGTH);
    this.destination =
      text.length <= MAX_DESTINATION_LENGTH
        ? text
        : `${text.slice(0, MAX_DESTINATION_LENGTH - DIGEST_LENGTH)}${digest}`;
  }

  /** The name of the cluster's folder. Undefined before the cluster's first report. */
  async clusterId(connection: Connection): Promise<string | undefined> {
    const reply = await connection.call(['HC.BACKUP', 'ARCHIVE']);
    if (reply === null) return undefined;
    const all = fieldsOf(reply);
    const own = listOf(all.get('destinations') ?? [])
      .map(fieldsOf)
      .find((fields) => textOf(fields.get('destination')) === this.destination);
    return textOf((own ?? all).get('id'));
  }

  async send(connection: Connection, report: Report): Promise<void> {
    const { restorableMs, intervalMs, asksForPause, cleanUpFailures, heldLosses } = report;
    const times = [String(restorableMs), String(intervalMs), ...(asksForPause ? ['PAUSE'] : [])];
    const details = ['TO', this.destination, String(cleanUpFailures), String(heldLosses ?? -1)];
    await connection.call(['HC.BACKUP', 'ARCHIVE', ...times, ...details]);
  }
}
