/**
 * The bits of Redis's `notify-keyspace-events` setting. In its text form, one letter enables each class of events, `K`
 * and `E` select the channels, and `A` enables all classes except `new` and `miss`.
 */
export const EVENT_CLASSES = {
  generic: 1,
  string: 2,
  list: 4,
  set: 8,
  hash: 16,
  zset: 32,
  expired: 64,
  evicted: 128,
  stream: 256,
  module: 512,
  /** A key was created. */
  new: 1024,
  /** These two bits select the channels `__keyspace@…` and `__keyevent@…`. */
  keyspace: 2048,
  keyevent: 4096,
  /** A read found no key. */
  miss: 8192,
} as const;

/** The letter of each bit, in the order in which Redis prints them. */
const LETTERS: readonly (readonly [letter: string, bit: number])[] = [
  ['g', EVENT_CLASSES.generic],
  ['$', EVENT_CLASSES.string],
  ['l', EVENT_CLASSES.list],
  ['s', EVENT_CLASSES.set],
  ['h', EVENT_CLASSES.hash],
  ['z', EVENT_CLASSES.zset],
  ['x', EVENT_CLASSES.expired],
  ['e', EVENT_CLASSES.evicted],
  ['t', EVENT_CLASSES.stream],
  ['d', EVENT_CLASSES.module],
  ['n', EVENT_CLASSES.new],
  ['K', EVENT_CLASSES.keyspace],
  ['E', EVENT_CLASSES.keyevent],
  ['m', EVENT_CLASSES.miss],
];
const ALL = 1023;

/** Parses the text form of the setting into bits. Returns undefined if it contains an unknown letter. */
export function parseEventClasses(text: string): number | undefined {
  let classes = 0;
  for (const letter of text) {
    const bit = letter === 'A' ? ALL : LETTERS.find(([known]) => known === letter)?.[1];
    if (bit === undefined) return undefined;
    classes |= bit;
  }
  return classes;
}

export function eventClassesText(classes: number): string {
  const hasAll = (classes & ALL) === ALL;
  const rest = hasAll ? classes & ~ALL : classes;
  const letters = LETTERS.filter(([, bit]) => (rest & bit) !== 0).map(([letter]) => letter);
  return (hasAll ? 'A' : '') + letters.join('');
}
