/** Three replicas and two gateways, with a way to stop a change of prefixes between its steps. */
import { AuthoredCluster } from '../history/undo.support.spec.js';

export class RelocatingCluster extends AuthoredCluster {
  readonly operator = this.login();

  constructor({ store = {}, ...options } = {}) {
    super({ partitionCount: 8, store: { historyMs: 0, ...store }, ...options });
  }

  /** For example `together q:` or `notogether`. */
  alter(words: string) {
    return this.operator.run(`store alter default ${words}`);
  }

  /** Runs `action` while all keys are copied and the switch is not requested yet. Returns the command's reply. */
  alterAround(words: string, action: () => void) {
    const { changes } = this.gateways.get('g1')['parts'];
    const { request } = changes;
    let held;
    changes.request = (...call) => (call[0][0].action === 'switch' ? (held = call) : request.apply(changes, call));
    this.operator.post(`store alter default ${words}`);
    for (let ms = 0; held === undefined && ms < 5_000; ms += 5) this.advance(5);
    delete changes.request;
    if (held === undefined) throw new Error(this.operator.reply());
    action();
    changes.request(...held);
    return this.operator.reply();
  }

  /** The entries of each storage node, including strays. */
  get entryCounts(): number[] {
    return Array.from(this.storage.values(), ({ host }) => {
      const store = host.nodeStores.byId.get(0);
      return Array.from({ length: store.engine.partitionCount }, (_, i) => store.count(i)).reduce((a, b) => a + b);
    });
  }
}
