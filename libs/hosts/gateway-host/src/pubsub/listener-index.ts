import type { GatewaySession } from '../sessions/gateway-session.js';

/** Clients of this gateway by the names that they listen to. */
export class ListenerIndex {
  private readonly byName = new Map<string, Set<GatewaySession>>();

  /** Different names. */
  get size(): number {
    return this.byName.size;
  }

  names(): Iterable<string> {
    return this.byName.keys();
  }

  listenersOf(name: string): ReadonlySet<GatewaySession> | undefined {
    return this.byName.get(name);
  }

  /** True where nobody listened to it before. */
  add(name: string, session: GatewaySession): boolean {
    const listeners = this.byName.get(name);
    if (listeners === undefined) this.byName.set(name, new Set([session]));
    else listeners.add(session);
    return listeners === undefined;
  }

  /** True where nobody listens to it any more. */
  remove(name: string, session: GatewaySession): boolean {
    const listeners = this.byName.get(name);
    if (listeners === undefined) return false;
    listeners.delete(session);
    return listeners.size === 0 && this.byName.delete(name);
  }
}
