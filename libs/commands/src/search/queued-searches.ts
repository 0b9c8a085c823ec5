import { findIndex, type TableStore } from '#libs/control/cluster';
import { argumentIs, argumentText, type Request } from '../arguments/request.js';
import { isScriptCall } from '../scripting/script-call-command.js';
import type { CommandRow } from '../table/command-row.js';
import { maxIdleMsOf } from './definitions.js';

const QUERIES = new Set(['ft.search', 'ft.aggregate', 'ft.hybrid', 'ft.tagvals', 'ft.info']);
const WRITES_FIRST = 'ERR a search query runs after the commit: queue all writes before it';

/** The FT commands of a transaction run after its commit. A later command is refused if that order could change a result. */
export class QueuedSearches {
  private readsKeys = false;
  /** The queued command that deletes documents, if there is one. */
  private deletion: string | undefined;

  clear(): void {
    this.readsKeys = false;
    this.deletion = undefined;
  }

  /** Records the next command of the transaction, or returns the reason why it is refused. */
  admit(command: CommandRow, request: Request, stores: readonly TableStore[], storeId: number): string | undefined {
    const { name, route, flags } = command;
    if (route === 'gateway' && !isScriptCall(command)) {
      this.readsKeys ||= QUERIES.has(name);
      this.deletion ??= deletionOf(name, request);
      if (
        name === 'ft.dropindex' &&
        namesTemporaryIndex(
          request,
          stores.find(({ id }) => id === storeId),
        )
      )
        this.deletion ??= 'FT.DROPINDEX of a temporary index';
      return undefined;
    }
    if (this.deletion !== undefined)
      return `ERR ${this.deletion} runs after the commit: queue all commands on keys before it`;
    return this.readsKeys && !flags.includes('readonly') ? WRITES_FIRST : undefined;
  }
}

function namesTemporaryIndex(request: Request, store: TableStore | undefined): boolean {
  const index = store && request.count > 1 ? findIndex(store, argumentText(request, 1)) : undefined;
  return index !== undefined && maxIdleMsOf(index) !== undefined;
}

function deletionOf(name: string, request: Request): string | undefined {
  const has = (option: string): boolean => request.count > 2 && argumentIs(request, 2, option);
  if (name === 'ft.dropindex' && has('dd')) return 'FT.DROPINDEX DD';
  return name === 'ft.drop' && !has('keepdocs') ? 'FT.DROP' : undefined;
}
