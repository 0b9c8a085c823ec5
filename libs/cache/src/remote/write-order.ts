/**
 * Keeps the writes of this process in the order of their calls. A `set` may need several requests for its markers
 * before it can be sent, and a later write must not overtake it meanwhile.
 */
import type { Change } from '../namespace.js';

export interface Turn {
  /** Resolves when the write may be sent. It is `undefined` if there is nothing to wait for. */
  readonly ready: Promise<unknown> | undefined;
  /** Lets later writes of the same keys follow, because the backend has received this one. */
  pass(): void;
  /** The write has succeeded or failed. */
  end(): void;
}

interface RunningSet {
  readonly prefix: string;
  readonly tags: ReadonlySet<string>;
  readonly ended: Promise<void>;
}

export class WriteOrder {
  /** For each backend key, resolves when its latest write has been sent. */
  private readonly unsent = new Map<string, Promise<void>>();
  private readonly sets = new Set<RunningSet>();

  /** The turn of a `set` or `delete`. It follows earlier ones of the same keys, without waiting for their replies. */
  ofKeys(ids: readonly string[]): Turn {
    const ready = allOf(ids.flatMap((id) => this.unsent.get(id) ?? []));
    const [sent, onSent] = signal();
    for (const id of ids) this.unsent.set(id, sent);
    const release = (): void => {
      for (const id of ids) if (this.unsent.get(id) === sent) this.unsent.delete(id);
      onSent();
    };
    // A write that fails before its turn must not let later ones overtake the earlier ones.
    const pass = (): void => (ready === undefined ? release() : void ready.then(release));
    return { ready, pass, end: pass };
  }

  /** The turn of a `set`, for which `deleteByTag` and `clear` wait too. */
  ofSet(prefix: string, ids: readonly string[], tags: readonly string[]): Turn {
    const turn = this.ofKeys(ids);
    const [ended, onEnded] = signal();
    const running = { prefix, tags: new Set(tags), ended };
    this.sets.add(running);
    const end = (): void => {
      turn.end();
      this.sets.delete(running);
      onEnded();
    };
    return { ...turn, end };
  }

  /** The turn of a `deleteByTag` or `clear`. It uses other keys than the sets that it affects, so it awaits their end. */
  ofGroup({ kind, prefix, names }: Change): Turn {
    const affects = (set: RunningSet): boolean =>
      kind === 'clear'
        ? set.prefix.startsWith(prefix)
        : set.prefix === prefix && names.some((tag) => set.tags.has(tag));
    return { ready: allOf([...this.sets].filter(affects).map(({ ended }) => ended)), pass() {}, end() {} };
  }
}

function allOf(promises: readonly Promise<void>[]): Promise<unknown> | undefined {
  return promises.length === 0 ? undefined : Promise.all(new Set(promises));
}

function signal(): [Promise<void>, () => void] {
  let resolve!: () => void;
  return [new Promise<void>((done) => (resolve = done)), resolve];
}
