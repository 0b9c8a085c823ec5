/**
 * When each request of an open-loop run is due, and which connection carries it. Requests are evenly spaced. The connections take
 * turns in short time slices, so the sending and the receiving thread both know the order without communicating.
 */
import { Xorshift } from '../../lib/xorshift.js';
import { DELETE, GET, SET } from './protocol.js';

const SLICE_MS = 0.2;
const SEED = 0x1f123bb5;

/** The shares of the commands in a run. */
export const MIX = { GET: 0.6, SET: 0.2, DELETE: 0.2 } as const;

export class Schedule {
  private readonly intervalMs: number;
  /** How many consecutive requests use the same connection. */
  readonly sliceRequests: number;

  constructor(
    perSecond: number,
    private readonly connections: number,
  ) {
    this.intervalMs = 1_000 / perSecond;
    this.sliceRequests = Math.max(Math.round(SLICE_MS / this.intervalMs), 1);
  }

  /** The time from the start of the run at which a request is due. */
  dueMs(request: number): number {
    return request * this.intervalMs;
  }

  connectionOf(request: number): number {
    return Math.floor(request / this.sliceRequests) % this.connections;
  }

  firstOn(connection: number): number {
    return connection * this.sliceRequests;
  }

  endsSlice(request: number): boolean {
    return (request + 1) % this.sliceRequests === 0;
  }

  /** The next request on the same connection. */
  nextAfter(request: number): number {
    return request + 1 + (this.endsSlice(request) ? (this.connections - 1) * this.sliceRequests : 0);
  }
}

/** The command and the key of each request. */
export interface Plan {
  readonly commands: Uint8Array;
  readonly keys: Uint32Array;
  /** The keys that must be stored before each run, because the run deletes them. */
  readonly deletedKeys: Uint32Array;
}

/** GET and SET use uniformly random keys below `keyCount`. Each DELETE has its own key above those, so no request misses. */
export function planOf(requests: number, keyCount: number): Plan {
  const rng = new Xorshift(SEED);
  const commands = new Uint8Array(requests).map(() => {
    const drawn = rng.next();
    if (drawn < MIX.GET) return GET;
    return drawn < MIX.GET + MIX.SET ? SET : DELETE;
  });
  let nextDeleted = keyCount;
  const keys = Uint32Array.from(commands, (command) => (command === DELETE ? nextDeleted++ : rng.below(keyCount)));
  return { commands, keys, deletedKeys: keys.filter((key) => key >= keyCount) };
}
