import { StorageBench } from '../testing/storage-bench.support.spec.js';

const MIB = 1024 * 1024;
export const MILLION = 1_000_000;

/** Returns a large store that has the document under the key `k`. */
export function storeWith(text: string): StorageBench {
  const bench = new StorageBench(256 * MIB);
  bench.maxValueBytes = 64 * MIB;
  expect(bench.runWords(['JSON.SET', 'k', '$', text])).toBe('+OK\r\n');
  return bench;
}

export const list = (count: number, item: string) => `[${Array(count).fill(item).join()}]`;
