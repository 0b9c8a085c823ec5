/** Checks a store's history against a model of its entries' past states, under random operations and restarts. */
import fc from 'fast-check';
import { HistoryRig, NIL, text } from './history-rig.support.spec.js';

const KEYS = 6;
const DATABASES = [0, 3];
/** A database that no step touches. */
const CLOCK_DATABASE = 9;
const key = fc.nat(KEYS - 1).map((i) => `key${i}`);
const database = fc.constantFrom(0, 0, 3);

const step = fc.oneof(
  { weight: 10, arbitrary: fc.record({ type: fc.constant('set' as const), key, value: fc.string(), database }) },
  {
    weight: 4,
    arbitrary: fc.record({ type: fc.constant('expire' as const), key, ms: fc.integer({ min: 1, max: 900 }), database }),
  },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('persist' as const), key, database }) },
  { weight: 4, arbitrary: fc.record({ type: fc.constant('del' as const), key, database }) },
  { weight: 2, arbitrary: fc.record({ type: fc.constantFrom('flushdb' as const, 'flushall' as const), database }) },
  { weight: 2, arbitrary: fc.record({ type: fc.constant('kill' as const) }) },
  {
    weight: 2,
    arbitrary: fc.record({ type: fc.constant('step' as const), ms: fc.integer({ min: -5_000, max: 5_000 }) }),
  },
  { weight: 3, arbitrary: fc.record({ type: fc.constant('restore' as const), back: fc.nat(20), database }) },
);

interface Entry {
  readonly value: string;
  readonly expiresAtMs: number;
}
type State = ReadonlyMap<string, Entry>;

class Model {
  readonly entryHistory: { readonly atMs: number; readonly state: State }[] = [];
  now = new Map<string, Entry>();

  note(atMs: number): void {
    for (const [name, { expiresAtMs }] of this.now) if (expiresAtMs <= atMs) this.now.delete(name);
    this.entryHistory.push({ atMs, state: new Map(this.now) });
  }

  clear(prefix: string): void {
    for (const name of this.now.keys()) if (name.startsWith(prefix)) this.now.delete(name);
  }
}

const NEVER = Infinity;

it('returns past states and restores them', () => {
  fc.assert(
    fc.property(fc.array(step, { minLength: 5, maxLength: 40 }), (steps) => {
      const rig = new HistoryRig();
      const model = new Model();
      let latestMs = 0;
      // Reads the node's own time from the timestamp of a write. That time advances whatever the clock does.
      const readTime = (): void => {
        rig.run([['set', 'clock', '']], CLOCK_DATABASE);
        const [history] = rig.run([['history', 'clock', 'count', '1']], CLOCK_DATABASE);
        const nowMs = Number(/at_ms\r\n:(\d+)/.exec(history)?.[1]);
        expect(nowMs).toBeGreaterThanOrEqual(Math.max(latestMs, rig.nowMs));
        latestMs = nowMs;
      };
      const pass = (): void => {
        const beforeMs = latestMs;
        rig.bench.time.advance(100);
        readTime();
        // Time runs at nine tenths, less up to 50 ms if the clock was set back, because the last reading can be that
        // old.
        expect(latestMs - beforeMs).toBeGreaterThanOrEqual(40);
        model.note(latestMs);
        // Make the next step happen in another millisecond.
        rig.bench.time.advance(2);
      };
      pass();
      for (const each of steps) {
        const name = 'key' in each ? `${each.database}/${each.key}` : '';
        const entry = model.now.get(name);
        readTime();
        for (const [other, { expiresAtMs }] of model.now) if (expiresAtMs <= latestMs) model.now.delete(other);
        if (each.type === 'set') {
          rig.run([['set', each.key, each.value]], each.database);
          model.now.set(name, { value: each.value, expiresAtMs: NEVER });
        } else if (each.type === 'expire') {
          rig.run([['pexpire', each.key, String(each.ms)]], each.database);
          if (model.now.has(name) && entry !== undefined)
            model.now.set(name, { ...entry, expiresAtMs: latestMs + each.ms });
        } else if (each.type === 'persist') {
          rig.run([['persist', each.key]], each.database);
          if (model.now.has(name) && entry !== undefined) model.now.set(name, { ...entry, expiresAtMs: NEVER });
        } else if (each.type === 'del') {
          rig.run([['del', each.key]], each.database);
          model.now.delete(name);
        } else if (each.type === 'restore') {
          const { atMs, state } = model.entryHistory[Math.max(0, model.entryHistory.length - 1 - each.back)];
          expect(rig.restore(atMs, { database: each.database })).toEqual(expect.any(Array));
          model.clear(`${each.database}/`);
          for (const [other, was] of state) {
            if (other.startsWith(`${each.database}/`) && was.expiresAtMs > latestMs) model.now.set(other, was);
          }
        } else if (each.type === 'kill') rig.kill();
        else if (each.type === 'step') rig.bench.time.wallOffsetMs += each.ms;
        else {
          rig.clear(each.type, each.database);
          model.clear(each.type === 'flushall' ? '' : `${each.database}/`);
        }
        pass();
      }
      const names = Array.from({ length: KEYS }, (_, i) => `key${i}`);
      for (const { atMs, state } of model.entryHistory) {
        for (const inDatabase of DATABASES) {
          const answers = rig.run(
            names.map((each) => ['getat', each, String(atMs)]),
            inDatabase,
          );
          const was = names.map((each) => state.get(`${inDatabase}/${each}`)?.value);
          expect(answers).toEqual(was.map((value) => (value === undefined ? NIL : text(value))));
        }
      }
    }),
    { numRuns: 25 },
  );
});
