/** The code shared by the subcommands of XGROUP. Argument 2 is the key and argument 3 the group. */
import { errorText } from '#libs/foundation/kernel';
import { argumentIs, argumentText, type Request } from '../arguments/request.js';
import { failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import type { ArgumentDoc } from '../table/command-row.js';
import { type Int64, int64Argument } from './int64.js';
import { readStreamForWrite } from './open-stream.js';
import { noGroupText, subcommandSyntaxText } from './stream-errors.js';
import type { Stream } from './stream.js';

export const KEY_AND_GROUP: readonly ArgumentDoc[] = [KEY, { name: 'groupname', type: 'string' }];
export const CONSUMER_ARGUMENT: ArgumentDoc = { name: 'consumername', type: 'string' };
export const GROUP_ID_ARGUMENT: ArgumentDoc = {
  name: 'id',
  type: 'oneof',
  arguments: [
    { name: 'id', type: 'string' },
    { name: 'new_id', type: 'pure-token', token: '$' },
  ],
};
export const ENTRIES_READ_ARGUMENT: ArgumentDoc = {
  name: 'entries_read',
  type: 'integer',
  token: 'ENTRIESREAD',
  since: '7.0.0',
  optional: true,
};

export const KEY_REQUIRED =
  'ERR The XGROUP subcommand requires the key to exist. ' +
  'Note that for CREATE you may want to use the MKSTREAM option to create an empty stream automatically.';

export interface GroupOptions {
  readonly createsStream: boolean;
  readonly entriesRead: Int64 | undefined;
}

/** Parses what follows the id in CREATE and SETID. Returns the options or an error text. */
export function parseGroupOptions(request: Request, allowsMkstream: boolean): GroupOptions | string {
  let createsStream = false;
  let entriesRead: Int64 | undefined = -1;
  for (let index = 5; index < request.count; index++) {
    if (allowsMkstream && argumentIs(request, index, 'mkstream')) {
      createsStream = true;
    } else if (index + 1 < request.count && argumentIs(request, index, 'entriesread')) {
      entriesRead = int64Argument(request, ++index);
      if (entriesRead === undefined) return errorText('NOT_AN_INTEGER');
      if (entriesRead < -1) return 'ERR value for ENTRIESREAD must be positive or -1';
    } else {
      return subcommandSyntaxText(request, 'XGROUP');
    }
  }
  return { createsStream, entriesRead: entriesRead === -1 ? undefined : entriesRead };
}

/** A group cannot have read more entries than were ever added to its stream. */
export function cappedEntriesRead({ entriesRead }: GroupOptions, stream: Stream): Int64 | undefined {
  const { entriesAdded } = stream.header();
  return entriesRead !== undefined && entriesRead > entriesAdded ? entriesAdded : entriesRead;
}

/** Opens the stream and checks that the group exists. Returns undefined after replying with an error. */
export function openGroup(context: StorageContext): Stream | undefined {
  const { request } = context;
  const stream = readStreamForWrite(context, 2);
  if (stream === undefined || stream.group(argumentText(request, 3)) !== undefined) return stream;
  failWith(context, stream.exists ? noGroupText(request) : KEY_REQUIRED);
  return undefined;
}
