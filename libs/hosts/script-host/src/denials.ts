/**
 * Reports a command that ACL rules refused inside a script to the gateway, for ACL LOG. The report travels among the
 * commands that the gateway runs after the commit, as the RESP array `DENIED reason object`.
 */
import { argumentIs, argumentText, type Denial, DENIAL_REASONS, type Request } from '#libs/commands';
import { latin1Bytes } from '#libs/foundation/kernel';
import { encodeCommand } from '#libs/protocol/resp';

export function encodeDenial({ reason, object }: Denial): Uint8Array {
  return encodeCommand(['DENIED', reason, object].map(latin1Bytes));
}

/** Returns undefined if the command is not a report. */
export function readDenial(command: Request): Denial | undefined {
  if (command.count !== 3 || !argumentIs(command, 0, 'denied')) return undefined;
  const reason = DENIAL_REASONS.find((each) => argumentIs(command, 1, each));
  return reason && { reason, object: argumentText(command, 2) };
}
