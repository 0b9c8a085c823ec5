/** A cluster whose default store keeps a history, with clients that wait for their replies. */
import { storeFromPreset } from '#libs/control/cluster';
import { decodeReply, RespError } from '#libs/protocol/resp';
import { Cluster } from '../whole-stack.support.spec.js';

function plain(value) {
  if (value instanceof RespError) return `-${value.message}`;
  if (value instanceof Uint8Array) return Buffer.from(value).toString('latin1');
  return Array.isArray(value) ? value.map(plain) : value;
}

/** Converts a map in its RESP2 form, and sorts its lists. */
export function fields(reply) {
  if (!Array.isArray(reply)) throw new Error(`not a map: ${reply}`);
  const sorted = (value) => (Array.isArray(value) ? value.toSorted() : value);
  return Object.fromEntries(reply.flatMap((name, i) => (i % 2 === 0 ? [[name, sorted(reply[i + 1])]] : [])));
}

export class AuthoredCluster extends Cluster {
  private connections = 0;

  constructor({ store = {}, ...options } = {}) {
    const definition = { name: 'default', replicas: 3, historyMs: 3_600_000, ...store };
    super({ isKept: true, stores: [storeFromPreset('general', definition)], ...options });
    const mode = options['isStandalone'] === true ? 'standalone' : 'cluster';
    this.addGateway('g1', { mode });
    if (mode === 'cluster') this.addGateway('g2');
    this.advance(3_000);
  }

  /** Returns a time that follows all changes so far, and precedes all later ones. */
  mark(): number {
    this.advance(5);
    const nowMs = Math.floor(this.network.time.wallMs());
    this.advance(5);
    return nowMs;
  }

  /** Connects a client. With `rules`, it creates the user first. */
  login(user = 'default', { gateway = 'g1', rules = '~* +@all', host = '10.0.0.1' } = {}) {
    const client = this.client(gateway);
    Object.assign(client.socket, { remoteAddress: `${host}:${5000 + this.connections++}` });
    const reply = () => {
      let text = client.socket.take();
      for (let ms = 0; text === '' && ms < 60_000; ms += ms < 20 ? 1 : 20) {
        this.advance(ms < 20 ? 1 : 20);
        text = client.socket.take();
      }
      return plain(decodeReply(Buffer.from(text, 'latin1')));
    };
    const run = (command: string | readonly string[]) => {
      client.post(command);
      this.network.settle();
      return reply();
    };
    if (user !== 'default') {
      expect(run(`acl setuser ${user} reset on >secret ${rules}`)).toBe('OK');
      expect(run(`auth ${user} secret`)).toBe('OK');
    }
    const scan = (options = '') => {
      const changes: Record<string, unknown>[] = [];
      for (let cursor = '0'; ;) {
        const page = run(`history-scan ${cursor} ${options}`.trim());
        if (!Array.isArray(page)) throw new Error(page);
        changes.push(...page[1].map(fields));
        if ((cursor = page[0]) === '0') return changes;
      }
    };
    return {
      ...client,
      address: client.socket.remoteAddress,
      reply,
      run,
      scan,
      all: (...commands: (string | readonly string[])[]) => commands.map(run),
      undo: (options: string) => fields(run(`undo ${options}`)),
      latest: (key: string) => fields(run(`history ${key}`)[0]),
    };
  }

  restart(node: string): void {
    this.cutOff(node, true);
    this.storage.get(node)?.host.stop(() => undefined);
    this.advance(100);
    this.addStorage(node);
    this.advance(6_000);
  }
}
