/**
 * A plain model of JSON documents, and random commands for it. Integers are BigInts and objects are Maps. Each command is
 * drawn from the model's state, so that its path usually matches something, and comes with the expected reply.
 */
export type Value = null | boolean | bigint | number | string | Value[] | Map<string, Value>;
export type Random = (bound: number) => number;

/** A match: `holder[key]`. */
interface Place {
  readonly holder: Value[] | Map<string, Value>;
  readonly key: number | string;
  readonly depth: number;
}

interface Step {
  readonly text: string;
  readonly isStatic?: boolean;
  readonly name?: string;
  select(value: Value): (number | string)[];
  readonly isRecursive?: boolean;
}

export interface Case {
  readonly words: string[];
  readonly reply: unknown;
}

/** Stands for any error reply. */
export const ERROR = Symbol('error');

export function seeded(seed: number): Random {
  let state = seed;
  return (bound) => {
    state = (state + 0x9e3779b9) | 0;
    const mixed = Math.imul(state ^ (state >>> 16), 0x21f0aaad);
    return Math.floor(((Math.imul(mixed ^ (mixed >>> 15), 0x735a2d97) >>> 0) / 2 ** 32) * bound);
  };
}

export function textOf(value: Value): string {
  if (Array.isArray(value)) return `[${value.map(textOf).join()}]`;
  if (value instanceof Map) return `{${[...value].map(([name, each]) => `${textOf(name)}:${textOf(each)}`).join()}}`;
  if (typeof value === 'number' && Number.isInteger(value)) return `${Object.is(value, -0) ? '-0' : value}.0`;
  return typeof value === 'string' ? JSON.stringify(value) : String(value);
}

const NAMES = ['a', 'b', 'c', 'with space', 'quo"te', ''];
const isNumber = (value: Value): value is number | bigint => typeof value === 'number' || typeof value === 'bigint';
const isObject = (value: Value): value is Map<string, Value> => value instanceof Map;
const keysOf = (value: Value) => (Array.isArray(value) || isObject(value) ? [...value.keys()] : []);
const get = ({ holder, key }: Omit<Place, 'depth'>): Value =>
  isObject(holder) ? holder.get(key as string)! : holder[key as number];
const copy = (value: Value): Value => structuredClone(value);

function set({ holder, key }: Place, value: Value): void {
  if (isObject(holder)) holder.set(key as string, value);
  else holder[key as number] = value;
}

function typeOf(value: Value): string {
  if (value === null) return 'null';
  if (Array.isArray(value)) return 'array';
  return typeof value === 'bigint' ? 'integer' : typeof value;
}

function isEqual(a: Value, b: Value): boolean {
  if (typeOf(a) !== typeOf(b)) return false;
  if (!Array.isArray(a) && !isObject(a)) return a === b;
  const other = b as typeof a;
  const keys = keysOf(a);
  return (
    keys.length === keysOf(b).length &&
    keys.every(
      (key) =>
        get({ holder: other, key }) !== undefined && isEqual(get({ holder: a, key }), get({ holder: other, key })),
    )
  );
}

function merged(target: Value | undefined, patch: Value): Value {
  if (!isObject(patch)) return copy(patch);
  const object = target instanceof Map ? target : new Map<string, Value>();
  for (const [name, change] of patch) {
    if (change === null) object.delete(name);
    else object.set(name, merged(object.get(name), change));
  }
  return object;
}

export class JsonModel {
  /** Holds the root, if the key exists. */
  private box: Value[] = [];

  /** `width` is the most children that a drawn container has. */
  constructor(
    private readonly random: Random,
    private readonly width: number,
  ) {}

  get text(): string | null {
    return this.box.length === 0 ? null : textOf(this.box[0]);
  }

  /** Draws a command for the key `k`, and applies it to the model. */
  next(): Case {
    if (this.box.length === 0 || (keysOf(this.box[0]).length === 0 && this.random(4) === 0)) {
      this.box = [new Map(NAMES.slice(0, 3).map((name) => [name, this.container(this.width, 2)]))];
      return { words: ['JSON.SET', 'k', '$', this.text!], reply: 'OK' };
    }
    const steps = this.path();
    const places = this.select(steps);
    const [name, rest, reply] = this.command(steps, places);
    return { words: [`JSON.${name}`, 'k', `$${steps.map(({ text }) => text).join('')}`, ...rest], reply };
  }

  private command(steps: Step[], places: Place[]): [string, string[], unknown] {
    const { random } = this;
    const values = places.map(get);
    const read = (use: (value: Value) => unknown) => values.map((value) => use(value) ?? null);
    const value = this.value(places.length > 8 ? 2 : random(8) === 0 ? this.width : 4, 2);
    const text = textOf(value);
    const length = Array.isArray(values[0]) ? values[0].length : 2;
    const [first, last] = [random(2 * length + 3) - length - 1, random(2 * length + 3) - length - 1];
    const isRoot = steps.length === 0;
    switch (random(20)) {
      case 0:
        return ['GET', [], textOf(values)];
      case 1:
        return ['TYPE', [], values.map(typeOf)];
      case 2:
        return ['OBJKEYS', [], read((each) => (isObject(each) ? keysOf(each) : null))];
      case 3:
        return random(2) === 0
          ? ['OBJLEN', [], read((each) => (isObject(each) ? each.size : null))]
          : ['ARRLEN', [], read((each) => (Array.isArray(each) ? each.length : null))];
      case 4: {
        const wanted = Array.isArray(values[0]) ? (values[0].at(first) ?? value) : value;
        const indexIn = (each: Value) => (Array.isArray(each) ? each.findIndex((it) => isEqual(it, wanted)) : null);
        return ['ARRINDEX', [textOf(wanted)], read(indexIn)];
      }
      case 5:
      case 6:
      case 7:
        if (isRoot) return ['STRLEN', [], read((each) => (typeof each === 'string' ? each.length : null))];
        for (const place of places) set(place, copy(value));
        return ['SET', [text], places.length > 0 ? 'OK' : this.add(steps, value)];
      case 8:
        for (const place of places.toSorted((a, b) => b.depth - a.depth)) set(place, merged(get(place), value));
        return ['MERGE', [text], places.length > 0 ? 'OK' : this.add(steps, value)];
      case 9:
      case 10:
      case 11:
        return isRoot ? ['TYPE', [], values.map(typeOf)] : ['DEL', [], this.remove(this.outermost(places))];
      case 12: {
        const by = random(2) === 0 ? BigInt(random(2000) - 1000) : random(64) / 4;
        const add = (each: number | bigint) =>
          typeof each === 'bigint' && typeof by === 'bigint' ? each + by : Number(each) + Number(by);
        const results = this.edit(places, (each, put) => (isNumber(each) ? put(add(each)) : null));
        return ['NUMINCRBY', [textOf(by)], textOf(results as Value[])];
      }
      case 13: {
        const suffix = 'y'.repeat(random(places.length > 8 ? 4 : 400));
        const lengths = this.edit(places, (each, put) => (typeof each === 'string' ? put(each + suffix).length : null));
        return ['STRAPPEND', [textOf(suffix)], lengths];
      }
      case 14:
        return [
          'TOGGLE',
          [],
          this.edit(places, (each, put) => (typeof each === 'boolean' ? Number(put(!each)) : null)),
        ];
      case 15:
        return ['ARRAPPEND', [text, '7'], this.editArrays(places, (array) => array.push(copy(value), 7n))];
      case 16: {
        const arrays = values.filter((each) => Array.isArray(each));
        // A repeated match sees a longer array, which does not change whether the first one fails.
        if (arrays.some((array) => Math.abs(first) > array.length)) return ['ARRINSERT', [`${first}`, text], ERROR];
        const insert = (array: Value[]) => (array.splice(first, 0, copy(value)), array.length);
        return ['ARRINSERT', [`${first}`, text], this.editArrays(places, insert)];
      }
      case 17: {
        const pop = (array: Value[]) =>
          array.length === 0 ? null : textOf(array.splice(Math.min(first, array.length - 1), 1)[0]);
        return ['ARRPOP', [`${first}`], this.editArrays(places, pop)];
      }
      case 18: {
        const trim = (array: Value[]) => {
          const kept = array.slice(first, (last < 0 ? Math.max(array.length + last, 0) : last) + 1);
          array.splice(0, array.length, ...kept);
          return kept.length;
        };
        return ['ARRTRIM', [`${first}`, `${last}`], this.editArrays(places, trim)];
      }
      default: {
        if (steps.length < 2) return ['GET', [], textOf(values)];
        const isFilled = (each: Value) => (isNumber(each) ? Number(each) !== 0 : keysOf(each).length > 0);
        const cleared = this.outermost(places.filter((place) => isFilled(get(place))));
        for (const place of cleared) set(place, isNumber(get(place)) ? 0n : isObject(get(place)) ? new Map() : []);
        return ['CLEAR', [], cleared.length];
      }
    }
  }

  private edit(places: Place[], change: (value: Value, put: <T extends Value>(value: T) => T) => unknown): unknown[] {
    return places.map((place) => change(get(place), (value) => (set(place, value), value)));
  }

  /** Inner arrays change first, so a popped element shows their changes. */
  private editArrays(places: Place[], change: (array: Value[]) => unknown): unknown[] {
    const values = places.map(get);
    const results: unknown[] = [];
    for (const nth of [...places.keys()].sort((a, b) => places[b].depth - places[a].depth)) {
      const value = values[nth];
      results[nth] = Array.isArray(value) ? change(value) : null;
    }
    return results;
  }

  private add(steps: Step[], value: Value): unknown {
    const { name } = steps.at(-1)!;
    if (name === undefined || !steps.every(({ isStatic }) => isStatic)) return ERROR;
    const [object] = this.select(steps.slice(0, -1)).map(get);
    if (!isObject(object)) return null;
    object.set(name, copy(value));
    return 'OK';
  }

  private remove(places: Place[]): number {
    for (const { holder, key } of places.toSorted((a, b) => (Number(b.key) || 0) - (Number(a.key) || 0))) {
      if (isObject(holder)) holder.delete(key as string);
      else holder.splice(key as number, 1);
    }
    if (places.length > 0 && keysOf(this.box[0]).length === 0) this.box = [];
    return places.length;
  }

  private outermost(places: Place[]): Place[] {
    const inner = new Set<unknown>();
    const mark = (value: Value): void => {
      if ((!Array.isArray(value) && !isObject(value)) || inner.has(value)) return;
      inner.add(value);
      value.forEach(mark);
    };
    places.map(get).forEach(mark);
    const seen = new Map(places.map(({ holder }) => [holder, new Set()]));
    return places.filter(
      ({ holder, key }) => !inner.has(holder) && !seen.get(holder)!.has(key) && seen.get(holder)!.add(key),
    );
  }

  private select(steps: Step[]): Place[] {
    let places: Place[] = [{ holder: this.box, key: 0, depth: 0 }];
    for (const step of steps) {
      const visit = (place: Place): Place[] => {
        const holder = get(place) as Place['holder'];
        const placeOf = (key: string | number) => ({ holder, key, depth: place.depth + 1 });
        const own = step.select(holder).map(placeOf);
        return step.isRecursive ? [...own, ...keysOf(holder).map(placeOf).flatMap(visit)] : own;
      };
      places = places.flatMap(visit);
    }
    return places;
  }

  private path(): Step[] {
    const steps: Step[] = [];
    for (let left = this.random(12) === 0 ? 0 : 1 + this.random(3); left > 0; left--) {
      const [sample] = this.select(steps).map(get);
      if (!Array.isArray(sample) && !isObject(sample) && this.random(8) > 0) break;
      // A dynamic first step would soon empty the document.
      steps.push(this.random(steps.length === 0 ? 10 : 3) === 0 ? this.dynamicStep(sample) : this.staticStep(sample));
    }
    return steps;
  }

  private staticStep(sample: Value | undefined): Step {
    const keys = keysOf(sample ?? null);
    if (Array.isArray(sample)) {
      const index = this.random(2 * keys.length + 2) - keys.length - 1;
      const select = (value: Value) => {
        const key = Array.isArray(value) ? keysOf(value).at(Math.max(index, -value.length)) : undefined;
        return key === undefined ? [] : [key];
      };
      return { text: `[${index}]`, isStatic: true, select };
    }
    const name = keys.length === 0 || this.random(4) === 0 ? this.name() : (this.pick(keys) as string);
    const select = (value: Value) => (isObject(value) && value.has(name) ? [name] : []);
    return { text: /^\w+$/.test(name) ? `.${name}` : `[${textOf(name)}]`, isStatic: true, name, select };
  }

  private dynamicStep(sample: Value | undefined): Step {
    const { random } = this;
    const bracketed = ({ text, name }: Step) => (name === undefined ? text.slice(1, -1) : textOf(name));
    switch (random(7)) {
      case 0:
        return { text: random(2) === 0 ? '.*' : '[*]', select: keysOf };
      case 1: {
        const inner = this.staticStep(sample);
        return { text: `..[${bracketed(inner)}]`, isRecursive: true, select: (value) => inner.select(value) };
      }
      case 2: {
        const parts = [this.staticStep(sample), this.staticStep(sample)];
        return {
          text: `[${parts.map(bracketed).join()}]`,
          select: (value) => parts.flatMap((part) => part.select(value)),
        };
      }
      case 3: {
        const { length } = keysOf(sample ?? null);
        const [start, end, step] = [random(length + 2) - 2, random(2 * length + 2) - length, 1 + random(3)];
        const select = (value: Value) =>
          Array.isArray(value)
            ? keysOf(value)
                .slice(start, end)
                .filter((_, nth) => nth % step === 0)
            : [];
        return { text: `[${start}:${end}:${step}]`, select };
      }
      case 4: {
        const isNegated = random(2) === 0;
        const hasNull = (value: Value) => keysOf(value).some((key) => get({ holder: value as Value[], key }) === null);
        const select = (value: Value) =>
          keysOf(value).filter((key) => hasNull(get({ holder: value as Value[], key })) !== isNegated);
        return { text: `[?(@.* ${isNegated ? '!=' : '=='} null)]`, select };
      }
      default: {
        const bound = random(100);
        const holds = (value: Value) =>
          (isNumber(value) && value >= bound) || (isObject(value) && value.has('a') && value.get('b') !== true);
        const select = (value: Value) => keysOf(value).filter((key) => holds(get({ holder: value as Value[], key })));
        return { text: `[?(@ >= ${bound} || (@.a && @.b != true))]`, select };
      }
    }
  }

  private value(width: number, depth: number): Value {
    const { random } = this;
    switch (random(depth > 0 ? 10 : 7)) {
      case 0:
        return this.pick([null, true, false]);
      case 1:
        return random(400) / 4;
      case 2:
        return this.pick(['', 'text', 'line\n"two"\\\u0001']);
      case 3:
        return 'x'.repeat(random(random(10) === 0 ? 1200 : 30));
      case 4:
      case 5:
      case 6:
        return BigInt(random(100));
      default:
        return this.container(width, depth);
    }
  }

  private container(width: number, depth: number): Value {
    const children = Array.from({ length: this.random(width + 1) }, () =>
      this.value(width > 40 ? 4 : width, depth - 1),
    );
    return this.random(2) === 0 ? children : new Map(children.map((child) => [this.name(width), child]));
  }

  private name(width = this.width): string {
    if (this.random(200) === 0) return 'n'.repeat(400 + this.random(300));
    return this.random(width) < 4 ? this.pick(NAMES) : `m${this.random(4 * width)}`;
  }

  private pick<T>(choices: readonly T[]): T {
    return choices[this.random(choices.length)];
  }
}
