import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readStoredSize, writeStoredSize } from './stored-size.js';

let folder: string;
beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), 'hc-size-'))));
afterEach(() => rmSync(folder, { recursive: true }));
const addNodes = (...numbers: number[]) => numbers.forEach((number) => mkdirSync(join(folder, `storage-${number}`)));

describe('the stored size', () => {
  it('is undefined until a storage node has a folder', () => {
    expect(readStoredSize(join(folder, 'missing'))).toBeUndefined();
    writeStoredSize(folder, { storage: 3 });
    expect(readStoredSize(folder)).toBeUndefined();
  });

  it('ignores the folders of joined nodes, and notices deleted ones', () => {
    writeStoredSize(folder, { storage: 3, nodeMemoryBytes: 2 ** 30 });
    addNodes(1, 2, 4);
    expect(readStoredSize(folder)).toEqual({
      storage: 3,
      nodeMemoryBytes: 2 ** 30,
      lastWithData: 2,
      reservesPeak: true,
    });
  });

  it.each([
    ['{"storage":1}', false],
    ['{"storage":1,"reservesPeak":true}', true],
  ])('keeps the memory rule of %s across a start', (text, reservesPeak) => {
    writeFileSync(join(folder, 'size.json'), text);
    addNodes(1);
    writeStoredSize(folder, { storage: 2 });
    expect(readStoredSize(folder)).toMatchObject({ storage: 2, reservesPeak });
  });

  it('comes from cluster.json in a folder of release 0.1.0', () => {
    const processes = ['nats', 'storage-node', 'storage-node', 'gateway'].map((role) => ({ role }));
    writeFileSync(join(folder, 'cluster.json'), JSON.stringify({ processes }));
    addNodes(1, 2);
    expect(readStoredSize(folder)).toEqual({ storage: 2, lastWithData: 2 });
  });

  it.each(['', 'null', '{"storage":1e12}', '{"storage":2,"nodeMemoryBytes":"x"}'])('refuses the file %j', (text) => {
    writeFileSync(join(folder, 'size.json'), text);
    expect(() => readStoredSize(folder)).toThrow('size.json cannot be read');
  });
});
