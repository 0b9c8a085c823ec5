/** Why a history lacks a part of its retention. The codes are stored and sent, and 0 means no loss. */
export const LOSS_CAUSES = {
  'size-limit': { code: 1, text: 'it reached MAXHISTORY' },
  'not-supplied': { code: 2, text: 'a new owner of the partition did not receive it' },
  'log-gap': { code: 3, text: 'the event log lacks some changes' },
  lag: { code: 4, text: 'its disk did not keep up with the event log' },
  'too-large': { code: 5, text: 'the current values alone exceeded MAXHISTORY' },
  missing: { code: 6, text: 'its files were missing or incomplete' },
  damaged: { code: 7, text: 'its files were damaged' },
} as const;
export type LossCause = keyof typeof LOSS_CAUSES;

export function lossCode(cause: LossCause | undefined): number {
  return cause === undefined ? 0 : LOSS_CAUSES[cause].code;
}

export function lossCauseOf(code: number | undefined): LossCause | undefined {
  return (Object.keys(LOSS_CAUSES) as LossCause[]).find((cause) => LOSS_CAUSES[cause].code === code);
}
