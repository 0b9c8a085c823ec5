/** Makes the dry run of an undo. A period that begins before the history is shortened, because the gateway refuses it. */
import { type Selection, undo } from '../../api/changes.js';
import { ApiError, get, storePath } from '../../api/client.js';
import type { StoreStatistics, Undone } from '../../api/replies.js';

/** A refusal names the start of one partition's history, and that of another partition can be later. */
const MAX_ATTEMPTS = 256;

export interface UndoPreview {
  readonly outcome: Undone;
  readonly isShortened: boolean;
}

interface Options {
  /** The statistics name the start for all partitions, which saves attempts. */
  readonly mayReadStatistics: boolean;
  readonly isWanted: () => boolean;
}

export async function previewUndo(selection: Selection, options: Options): Promise<UndoPreview> {
  let { filter } = selection;
  for (let attempt = 1; ; attempt++) {
    try {
      return { outcome: await undo({ ...selection, filter }, true), isShortened: attempt > 1 };
    } catch (error) {
      const firstMs = refusedBeforeMs(error);
      if (firstMs === undefined || attempt === MAX_ATTEMPTS || !options.isWanted()) throw error;
      const sinceMs = options.mayReadStatistics && attempt === 1 ? await historySinceMs(selection.store) : 0;
      filter = { ...filter, from: String(Math.max(firstMs, sinceMs)) };
    }
  }
}

/** Returns undefined for any error other than a time before the history. */
function refusedBeforeMs(error: unknown): number | undefined {
  const first = error instanceof ApiError && error.code === 'HISTORY_TRIMMED' && /first=(\d+)/.exec(error.detail);
  return first ? Number(first[1]) : undefined;
}

async function historySinceMs(store: string): Promise<number> {
  return (await get<StoreStatistics>(`${storePath(store)}/stats`)).history_since_ms;
}
