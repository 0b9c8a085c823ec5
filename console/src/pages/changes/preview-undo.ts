/** Makes the dry run of an undo. A period that begins before the history is shortened, because the gateway refuses it. */
import { historyStartOf, type Selection, undo } from '../../api/changes.js';
import type { Undone } from '../../api/replies.js';

/** Trimming can move the history's start between two attempts. */
const MAX_ATTEMPTS = 4;

export interface UndoPreview {
  readonly outcome: Undone;
  readonly isShortened: boolean;
  readonly isForced: boolean;
}

export async function previewUndo(
  selection: Selection,
  isForced: boolean,
  isWanted: () => boolean,
): Promise<UndoPreview> {
  let { filter } = selection;
  for (let attempt = 1; ; attempt++) {
    try {
      return { outcome: await undo({ ...selection, filter }, isForced, true), isForced, isShortened: attempt > 1 };
    } catch (error) {
      const firstMs = historyStartOf(error)?.firstMs;
      if (firstMs === undefined || attempt === MAX_ATTEMPTS || !isWanted()) throw error;
      filter = { ...filter, from: String(firstMs) };
    }
  }
}
