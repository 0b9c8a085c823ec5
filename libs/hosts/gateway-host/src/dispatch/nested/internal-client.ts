import type { VisibleKeys } from '#libs/commands';
import type { ConsistencyLevel } from '#libs/control/cluster';
import { BOUNDS } from '#libs/foundation/kernel';
import type { ClientSocket, TraceContext } from '#libs/foundation/ports';
import type { ClientIdentity } from '../../sessions/client-state.js';

/** The session state for one command that a caller in this process executes. */
export interface ExecuteOptions {
  /** The name of the store. */
  readonly store: string;
  /** Excludes a later store of the same name. */
  readonly storeId?: number;
  readonly database: number;
  /** The consistency level. Defaults to the store's level. */
  readonly consistency?: ConsistencyLevel | undefined;
  /** The caller's span, which becomes the parent of the operation's span. */
  readonly trace?: TraceContext;
  /** The caller has decided against a trace, so the gateway does not sample the request again. */
  readonly isUnsampled?: boolean;
  /** Makes the operations carry this id to the primary and the replicas, even if the request is not sampled. */
  readonly correlationId?: string | undefined;
  /** Applies the ACL rules of this user, as on a connection. Without a user, no rules apply. */
  readonly user?: string | undefined;
  /** Keeps the command out of the slow log and the hot keys, because it only observes the cluster. */
  readonly isObserver?: boolean | undefined;
  /** The command is a step of another one that has begun, so CLIENT PAUSE holds it only if it writes. */
  readonly isNested?: boolean;
  /** The caller keeps its session as a RESP client does, so it may use commands such as WATCH. */
  readonly isConnection?: boolean;
  /** Returns the author of the command's changes. The same object should stand for the same client. */
  readonly client?: (() => ClientIdentity) | undefined;
  /** Limits the keys that HOTKEYS and HISTORY-SCAN list. The caller has checked all other rights itself. */
  readonly visibleKeys?: VisibleKeys | undefined;
}

/** The remote client of a caller that keeps a session for several commands. */
export type InternalPeer = Pick<ClientSocket, 'remoteAddress' | 'localAddress' | 'queuedBytes' | 'end' | 'destroy'>;

/** The caller's side of such a session. No method may be called from within one of the session's callbacks. */
export interface InternalConnection {
  send(commands: Uint8Array): void;
  /** Reports that the peer has taken all queued bytes. */
  onDrain(): void;
  /** Ends the session, with its blocking command or subscriptions. The caller must always call this. */
  close(): void;
}

/** Takes the place of a client socket for a caller in this process. Each write consists of whole replies. */
export class InternalClient implements ClientSocket {
  readonly remoteAddress: string;
  readonly localAddress: string;

  constructor(
    readonly options: ExecuteOptions,
    private readonly onReply: (reply: Uint8Array) => void,
    private readonly peer?: InternalPeer,
  ) {
    this.remoteAddress = peer?.remoteAddress ?? 'internal';
    this.localAddress = peer?.localAddress ?? 'internal';
  }

  get caller(): ExecuteOptions {
    return this.options;
  }

  get queuedBytes(): number {
    return this.peer?.queuedBytes ?? 0;
  }

  write(buffer: Uint8Array, length = buffer.length): boolean {
    const bytes = buffer.subarray(0, length);
    this.onReply(bytes.length > BOUNDS.largeBytes ? bytes : bytes.slice());
    return true;
  }

  pauseReading(): void {}

  resumeReading(): void {}

  end(): void {
    this.peer?.end();
  }

  destroy(): void {
    this.peer?.destroy();
  }
}

/** Whether the socket belongs to a caller that no user's rules apply to. */
export function hasNoUser(socket: ClientSocket): boolean {
  return socket instanceof InternalClient && socket.options.user === undefined;
}

/** Whether the socket belongs to a RESP client, or to a caller that acts like one. */
export function isConnection(socket: ClientSocket): boolean {
  return !(socket instanceof InternalClient) || socket.options.isConnection === true;
}
