/**
 * Moves a connection off a server that does not answer pings. The client library's list can hold that server several
 * times, by name and by the addresses that the cluster announces, and each attempt at it would take the whole timeout.
 */
import type { ClientInternals } from './client-internals.js';

/** The timeout of an attempt in the first round, because the silent server may have further addresses. */
const FIRST_ROUND_TIMEOUT_MS = 1_000;

/** One pass through the server list that skips the silent server's address. Later passes try every address in full. */
interface FirstRound {
  readonly host: string | undefined;
  readonly port: number | undefined;
  entriesLeft: number;
}

/** Makes the connection ask `isAlive` before it gives up a server that does not answer pings, and then leave for another at once. */
export function takeOverStaleCheck(internals: ClientInternals, isAlive: () => boolean): void {
  const { heartbeats, servers } = internals;
  const beginRound = takeOverDialing(internals);
  const cancel = heartbeats.cancel.bind(heartbeats);
  heartbeats.cancel = (isStale = false) => {
    if (!isStale) return cancel();
    if (isAlive()) return heartbeats.start();
    const { socket } = internals.transport;
    const hasChoice = servers.length() > 1 || (servers.getCurrentServer().resolves?.length ?? 0) > 1;
    if (hasChoice) beginRound({ host: socket?.remoteAddress, port: socket?.remotePort, entriesLeft: servers.length() });
    cancel(true);
    // The library waits for the unwritten bytes before it reconnects, but a frozen or unreachable server never takes them.
    if (socket !== undefined && socket.writableLength > 0) socket.destroy();
  };
}

/** Returns the function that begins a first round. */
function takeOverDialing(internals: ClientInternals): (round: FirstRound) => void {
  const dialEntry = internals._doDial.bind(internals);
  const dial = internals.dial.bind(internals);
  const timeoutMs = internals.options.timeout;
  let round: FirstRound | undefined;
  internals._doDial = async (entry) => {
    if (round !== undefined && round.entriesLeft-- === 0) round = undefined;
    await dialEntry(entry);
    round = undefined;
  };
  internals.dial = async (address) => {
    if (address.hostname === round?.host && address.port === round.port) throw new Error('the server is silent');
    internals.options.timeout = round === undefined ? timeoutMs : Math.min(timeoutMs, FIRST_ROUND_TIMEOUT_MS);
    try {
      await dial(address);
    } catch (error) {
      // The library leaves the socket of an attempt open if the server has not greeted it.
      internals.transport.socket?.destroy();
      throw error;
    }
  };
  return (next) => void (round = next);
}
