/** Decides what a step of a restore or an undo does with one entry, and how it reports the result. */
import type { KeyEffect, RestoreStep } from '#libs/commands';
import type { DatabaseKey } from '#libs/data/events';
import type { UndoPlan } from '#libs/data/history';

export interface EntryDecision {
  /**
   * - `write`: the key gets its past state now.
   * - `preview`: the step only finds out what that would change.
   * - `stage`: like `preview`, but the past state is kept for the commit of the key's group.
   */
  readonly action: 'write' | 'preview' | 'stage';
  /** The key has a later change that is not being undone, so it stays as it is. */
  readonly isContested: boolean;
  /** The gateway decides on the key, and counts it, once it knows all keys of the group. */
  readonly isGrouped: boolean;
  /** The partners that the gateway has yet to find. */
  readonly partners: readonly DatabaseKey[];
  readonly reportsLinks: boolean;
}

/** Only an undo has plans. A step that stages is a dry run. */
export function decideEntry({ mode, undo }: RestoreStep, isDryRun: boolean, plan: UndoPlan | undefined): EntryDecision {
  const isContested = plan?.isContested === true;
  const partners = undo?.pair === undefined ? (plan?.partners ?? []) : [];
  const isDetailed = undo?.isDetailed === true;
  const hasIds = isDetailed && plan?.changeIds !== undefined;
  const isGrouped = partners.length > 0 || (hasIds && undo.whole !== undefined);
  const writes = !isDryRun && !isContested && !isGrouped;
  const action = writes ? 'write' : mode === 'stage' && !isContested ? 'stage' : 'preview';
  return { action, isContested, isGrouped, partners, reportsLinks: hasIds || (isDetailed && isGrouped) };
}

/** `absent`: the entry existed neither then nor now. */
export function reportedEffect(
  { isContested }: EntryDecision,
  effect: Exclude<KeyEffect, 'conflict'> | 'absent',
): KeyEffect {
  if (effect === 'absent' || effect === 'left') return 'left';
  return isContested ? 'conflict' : effect;
}

/** Whether the step's result names the key. */
export function isNamed({ isGrouped, reportsLinks }: EntryDecision, effect: KeyEffect, step: RestoreStep): boolean {
  if (isGrouped || reportsLinks || effect === 'skipped' || effect === 'conflict') return true;
  return effect !== 'left' && step.namesChanges === true;
}
