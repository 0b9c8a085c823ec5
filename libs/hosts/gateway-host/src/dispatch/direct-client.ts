import type { ConsistencyLevel } from '#libs/control/cluster';
import { BOUNDS } from '#libs/foundation/kernel';
import type { ClientSocket, TraceContext } from '#libs/foundation/ports';

export interface ExecuteOptions {
  readonly store: string;
  readonly database: number;
  /** Undefined for the level of the store. */
  readonly consistency?: ConsistencyLevel | undefined;
  /** A caller's span: the operation is traced under it. */
  readonly trace?: TraceContext;
}

/** A caller inside the process in the place of a client connection: takes one reply. */
export class DirectClient implements ClientSocket {
  readonly remoteAddress = 'internal';
  readonly localAddress = 'internal';
  readonly queuedBytes = 0;

  constructor(private readonly onReply: (reply: Uint8Array) => void) {}

  write(bytes: Uint8Array): boolean {
    this.onReply(bytes.length > BOUNDS.largeBytes ? bytes : bytes.slice());
    return true;
  }

  pauseReading(): void {}

  resumeReading(): void {}

  end(): void {}

  destroy(): void {}
}
