/** Runs one admin command against a gateway, and turns its failure into a message and an exit code. */
import type { ServerAccess } from '#libs/tools/client';
import { onStopSignal } from '../stop-signals.js';
import { exitOnOutputError } from '../tools/output-errors.js';
import type { AdminContext } from './admin-context.js';
import { AdminError, EXIT_CODES, failureOf } from './failures.js';
import { GatewaySession } from './gateway-session.js';
import { Output } from './output.js';

export type AdminAction = (context: AdminContext) => Promise<number>;

export async function runAdmin(
  name: string,
  connection: ServerAccess,
  isJson: boolean,
  action: AdminAction,
): Promise<number> {
  process.stdout.off('error', exitOnOutputError).on('error', exitOnOutputError);
  const output = new Output(process.stdout, process.stderr, isJson);
  const gateway = new GatewaySession(connection, (message) => output.noteOnce(message));
  const interrupt = new AbortController();
  const ignoreSignals = onStopSignal(() => {
    interrupt.abort();
    gateway.close();
  });
  try {
    return await action({ gateway, output, interrupt: interrupt.signal });
  } catch (error) {
    const isCutShort = interrupt.signal.aborted && !(error instanceof AdminError);
    const { kind, message } = isCutShort ? new AdminError('interrupted', 'interrupted') : failureOf(error);
    if (isJson) output.result({ error: { kind, message } }, []);
    else output.note(`${name}: ${message}`);
    return EXIT_CODES[kind];
  } finally {
    ignoreSignals();
    gateway.close();
  }
}
