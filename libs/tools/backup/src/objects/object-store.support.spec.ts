// The contract of an object store, and one in memory.
import type { ObjectStore } from './object-store.js';

export class MemoryObjects implements ObjectStore {
  readonly name = 'memory';
  address = 'memory';
  readonly all = new Map<string, Buffer>();

  async list(folder: string): Promise<string[]> {
    const prefix = folder && `${folder}/`;
    const inside = [...this.all.keys()].filter((name) => name.startsWith(prefix));
    return [...new Set(inside.map((name) => name.slice(prefix.length).split('/')[0]))];
  }

  async read(name: string): Promise<Buffer | undefined> {
    return this.all.get(name);
  }

  async create(name: string, bytes: Uint8Array): Promise<boolean> {
    return !this.all.has(name) && Boolean(this.all.set(name, Buffer.from(bytes)));
  }

  async remove(name: string): Promise<void> {
    this.all.delete(name);
  }

  async abortUnfinished(): Promise<void> {}
}

export async function expectObjectStore(objects: ObjectStore): Promise<void> {
  expect([await objects.list(''), await objects.read('a/b/one')]).toEqual([[], undefined]);
  const created = await Promise.all([0, 1, 2, 3].map((writer) => objects.create('a/b/one', Buffer.of(writer))));
  expect(created.filter(Boolean)).toHaveLength(1);
  expect(await objects.create('a/b/one', Buffer.of(9))).toBe(false);
  expect(await objects.read('a/b/one')).toEqual(Buffer.of(created.indexOf(true)));
  await objects.create('a/b2', Buffer.of(1));
  expect([await objects.list(''), (await objects.list('a')).toSorted(), await objects.list('a/b')]).toEqual([
    ['a'],
    ['b', 'b2'],
    ['one'],
  ]);
  for (let i = 0; i < 2; i++) await objects.remove('a/b/one');
  expect(await objects.list('a/b')).toEqual([]);
}
