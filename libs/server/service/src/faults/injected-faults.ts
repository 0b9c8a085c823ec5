/** The failures that a test asks of its embedded server. Only the parent process can reach them. */
import type { Command } from '#libs/commands';
import { latin1Text, utf8Bytes } from '#libs/foundation/kernel';
import type { GatewayHost, GatewaySession } from '#libs/hosts/gateway-host';
import { ReplyDelays } from './reply-delays.js';

const ANY_COMMAND = '*';
const MAX_FAILURES = 10_000;

interface ClientPort {
  interrupt(): Promise<void>;
  listen(): Promise<void>;
}

interface Failure {
  readonly name: string;
  readonly error: string;
  readonly isOnce: boolean;
}

export class InjectedFaults {
  readonly delays = new ReplyDelays();
  private readonly ports: ClientPort[] = [];
  private readonly offline = new Set<ClientPort>();
  /** Oldest first. */
  private failures: readonly Failure[] = [];
  private gateway: GatewayHost | undefined;

  attach(gateway: GatewayHost): void {
    this.gateway = gateway;
  }

  addPort(port: ClientPort): void {
    this.ports.push(port);
  }

  async goOffline(): Promise<void> {
    for (const port of this.ports) this.offline.add(port);
    await Promise.all(this.ports.map((port) => port.interrupt()));
  }

  /** Rejects if another program has taken a port. A later call tries that port again. */
  async goOnline(): Promise<void> {
    for (const port of this.offline) {
      await port.listen();
      this.offline.delete(port);
    }
  }

  /** `command` is a name such as `GET`, `CONFIG` or `CONFIG GET`, or `*`. */
  fail(command: string, error: string, isOnce: boolean): void {
    const name = command.trim().toLowerCase().replace(/ +/, '|');
    if (name !== ANY_COMMAND && this.gateway?.commands.byName(name) === undefined)
      throw new Error(`Unknown command "${command}"`);
    if (this.failures.length >= MAX_FAILURES) throw new Error(`At most ${MAX_FAILURES} failures can be set`);
    const bytes = utf8Bytes(error);
    this.setFailures([...this.failures, { name, error: latin1Text(bytes, 0, bytes.length), isOnce }]);
  }

  async clear(): Promise<void> {
    this.setFailures([]);
    this.delays.set(0);
    await this.goOnline();
  }

  private setFailures(failures: readonly Failure[]): void {
    this.failures = failures;
    this.gateway?.injectErrors(failures.length === 0 ? undefined : this.errorOf);
  }

  /** The oldest single failure applies first, and then the newest lasting one. The server's own commands never fail. */
  private readonly errorOf = (command: Command, session: GatewaySession): string | undefined => {
    if (session.isStep || session.isObserver) return undefined;
    const names = [ANY_COMMAND, command.name, command.name.split('|')[0]];
    const matching = this.failures.filter(({ name }) => names.includes(name));
    const single = matching.find(({ isOnce }) => isOnce);
    if (single !== undefined) this.setFailures(this.failures.filter((each) => each !== single));
    return (single ?? matching.at(-1))?.error;
  };
}
