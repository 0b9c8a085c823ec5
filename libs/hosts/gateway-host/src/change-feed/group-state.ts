/** Where a consumer group stands, as the text of an entry. */
import { type ChangeId, FIRST_ID, idText, parseId } from '#libs/data/change-feed';

export interface PendingChange {
  readonly id: ChangeId;
  readonly consumer: string;
}

export interface GroupState {
  /** The last change that any consumer has got, or a later id up to which there is none. */
  readonly last: ChangeId;
  /** Got and not acknowledged, in the order of their ids. */
  readonly pending: readonly PendingChange[];
}

export function groupText({ last, pending }: GroupState): string {
  return JSON.stringify({ last: idText(last), pending: pending.map(({ id, consumer }) => [idText(id), consumer]) });
}

/** Undefined where it is no group's text: somebody else has written there. */
export function parseGroup(text: string): GroupState | undefined {
  try {
    const { last, pending } = JSON.parse(text) as {
      readonly last: string;
      readonly pending: readonly [string, string][];
    };
    return {
      last: parseId(last) ?? FIRST_ID,
      pending: pending.map(([id, consumer]) => ({ id: parseId(id) ?? FIRST_ID, consumer })),
    };
  } catch {
    return undefined;
  }
}
