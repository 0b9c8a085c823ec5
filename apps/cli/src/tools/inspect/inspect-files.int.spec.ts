import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Writable } from 'node:stream';
import { decodeSegment, encodeLoss } from '#libs/control/raft-log';
import { crc32 } from '#libs/foundation/kernel';
import { ToolError } from '#libs/tools/client';
import { Printer } from '../printer.js';
import { inspectFiles, type InspectedPart } from './inspect-files.js';

const SEGMENT = 'events/log/0000000000000001.log';
const CHECKPOINT = 'events/checkpoint/0000000000000001.ckp';
const MANIFEST = 'events/MANIFEST';
const RAFT_SEGMENT = 'coordinator/raft/log-0000000000000001.seg';

describe('inspecting the data folder of release 0.1.0', () => {
  const root = fs.mkdtempSync(join(tmpdir(), 'hypercache-inspect-'));
  const original = join(root, 'standalone-1');
  const folder = join(root, 'copy');
  const at = (name: string) => join(folder, name);

  beforeAll(() => void execFileSync('tar', ['-xzf', 'test/release/fixtures/0.1.0/standalone.tar.gz', '-C', root]));
  beforeEach(() => {
    fs.rmSync(folder, { recursive: true, force: true });
    fs.cpSync(original, folder, { recursive: true, filter: (path) => !/\/(?:tier|history|ballast)$/.test(path) });
  });
  afterAll(() => fs.rmSync(root, { recursive: true }));

  async function inspect(part: InspectedPart, path = folder, showsValues = false) {
    let text = '';
    const output = new Writable({ write: (chunk, _, done) => done(void (text += chunk)) });
    const error = await inspectFiles({ part, path, showsValues }, new Printer(output, true)).catch((thrown) => thrown);
    if (error !== undefined) expect(error).toBeInstanceOf(ToolError);
    const lines = text.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line)]));
    return {
      text,
      lines,
      error: error?.message,
      lineOf: (name: string) => lines.find(({ file }) => file === at(name)),
    };
  }

  function edit(name: string, change: (bytes: Buffer) => unknown) {
    const bytes = fs.readFileSync(at(name));
    change(bytes);
    fs.writeFileSync(at(name), bytes);
  }
  const flip = (name: string, offset: number) => edit(name, (bytes) => (bytes[offset] ^= 1));
  const overwrite = (name: string, from: number) => edit(name, (bytes) => bytes.fill(0xff, from));
  const cut = (name: string, bytes: number) => fs.truncateSync(at(name), fs.statSync(at(name)).size - bytes);

  it('verifies every file and changes none', async () => {
    const snapshot = () =>
      fs.readdirSync(folder, { recursive: true }).map((name) => [name, fs.statSync(at(String(name))).mtimeMs]);
    const before = snapshot();
    const { lines, error } = await inspect('folder');
    expect(error).toBeUndefined();
    const types = ['table', 'manifest', 'checkpoint', 'segment', 'identity', 'hard-state', 'snapshot', 'raft-segment'];
    expect(lines.map(({ type, status }) => [type, status])).toEqual(types.map((type) => [type, 'ok']));
    expect(snapshot()).toEqual(before);
  });

  it.each([
    ['log', 'after-checkpoint'],
    ['checkpoint', 'before-checkpoint'],
  ] as const)('prints the records of the %s, and their values only on request', async (part, value) => {
    const { lines, text } = await inspect(part);
    expect(lines).toContainEqual(expect.objectContaining({ kind: 'entrySet', store: 'default', valueType: 'string' }));
    expect(lines.at(-1).records).toBe(lines.filter(({ type }) => type === 'event').length);
    expect(text).not.toContain(value);
    expect((await inspect(part, folder, true)).text).toContain(value);
  });

  it('prints the Raft log without password hashes', async () => {
    const { lines, text } = await inspect('raft');
    expect(lines.map(({ kind }) => kind)).toEqual(
      expect.arrayContaining(['ClusterFormed', 'StoreDefined', 'UserChanged']),
    );
    expect(text).not.toMatch(/[0-9a-f]{64}|hashSeed/);
  });

  it.each([
    ['a flipped bit in a segment', SEGMENT, () => flip(SEGMENT, 80), { status: 'damaged', offset: 40 }],
    ['a flipped bit in its header', SEGMENT, () => flip(SEGMENT, 9), { status: 'damaged', offset: 0 }],
    ['a segment without its batches', SEGMENT, () => fs.truncateSync(at(SEGMENT), 40), { status: 'damaged' }],
    ['an emptied segment', SEGMENT, () => fs.truncateSync(at(SEGMENT), 0), { status: 'damaged' }],
    ['a deleted segment', SEGMENT, () => fs.rmSync(at(SEGMENT)), { status: 'missing' }],
    ['a flipped bit in a checkpoint', CHECKPOINT, () => flip(CHECKPOINT, 60), { status: 'damaged', offset: 36 }],
    ['a checkpoint without a footer', CHECKPOINT, () => cut(CHECKPOINT, 52), { problem: 'the footer is missing' }],
    ['a deleted checkpoint', CHECKPOINT, () => fs.rmSync(at(CHECKPOINT)), { status: 'missing' }],
    ['a damaged manifest', MANIFEST, () => flip(MANIFEST, 30), { status: 'damaged' }],
    ['a damaged table', 'stores.table', () => flip('stores.table', 30), { status: 'damaged' }],
    ['a damaged Raft segment', RAFT_SEGMENT, () => flip(RAFT_SEGMENT, 30), { status: 'damaged', offset: 16 }],
    ['a deleted Raft segment', RAFT_SEGMENT, () => fs.rmSync(at(RAFT_SEGMENT)), { status: 'missing' }],
    ['an emptied Raft segment', RAFT_SEGMENT, () => fs.truncateSync(at(RAFT_SEGMENT), 0), { status: 'damaged' }],
    [
      'a Raft segment without batches',
      RAFT_SEGMENT,
      () => fs.truncateSync(at(RAFT_SEGMENT), 16),
      { status: 'damaged' },
    ],
    ['an overwritten Raft segment', RAFT_SEGMENT, () => overwrite(RAFT_SEGMENT, 32), { status: 'damaged', offset: 16 }],
    [
      'a Raft segment with only its first entry',
      RAFT_SEGMENT,
      () => overwrite(RAFT_SEGMENT, 64),
      { status: 'damaged' },
    ],
  ])('reports %s, and still reads the other files', async (_, name, damage, expected) => {
    damage();
    const { lineOf, error } = await inspect('folder');
    expect(lineOf(name)).toMatchObject(expected);
    expect(error).toBe('1 of 8 files are damaged, missing or unreadable');
  });

  it('reports a deleted Raft folder', async () => {
    fs.rmSync(at('coordinator/raft'), { recursive: true });
    expect((await inspect('folder')).lineOf('coordinator/raft/hard-state.bin')).toMatchObject({ status: 'missing' });
  });

  it('reports a lost Raft log in a folder without a storage node', async () => {
    for (const name of [RAFT_SEGMENT, 'stores.table', 'events']) fs.rmSync(at(name), { recursive: true });
    expect((await inspect('raft')).lineOf(RAFT_SEGMENT)).toMatchObject({ status: 'missing' });
  });

  it('reports Raft entries that are missing after the snapshot or within a segment', async () => {
    const bytes = fs.readFileSync(at(RAFT_SEGMENT));
    const { offsets } = decodeSegment(bytes, 1);
    for (const batch of [0, 1]) {
      const rest = [bytes.subarray(0, offsets[batch]), bytes.subarray(offsets[batch + 1])];
      fs.writeFileSync(at(RAFT_SEGMENT), Buffer.concat(rest));
      expect((await inspect('raft')).error).toMatch(/^1 of/);
    }
  });

  it("reports a single coordinator's log that was cut between two batches", async () => {
    const { batches, offsets } = decodeSegment(fs.readFileSync(at(RAFT_SEGMENT)), 1);
    fs.writeFileSync(at('coordinator/raft/loss.bin'), encodeLoss(batches.flat().at(-1)));
    expect((await inspect('raft')).error).toBeUndefined();
    fs.truncateSync(at(RAFT_SEGMENT), offsets[batches.length - 1]);
    expect((await inspect('raft')).lineOf(RAFT_SEGMENT)).toMatchObject({ status: 'damaged' });
  });

  it('recognizes damage by later batches if there is no manifest', async () => {
    fs.rmSync(at(MANIFEST));
    flip(SEGMENT, 80);
    expect((await inspect('log')).lineOf(SEGMENT)).toMatchObject({ status: 'damaged', offset: 40 });
  });

  it('distinguishes a later format from damage', async () => {
    edit(SEGMENT, (bytes) => {
      bytes.writeUInt32LE(99, 4);
      bytes.writeUInt32LE(crc32(bytes, 0, 36), 36);
    });
    expect((await inspect('log')).lineOf(SEGMENT).status).toBe('unsupported');
  });

  it('does not fail for what a running node is still writing', async () => {
    const [nextSegment, nextCheckpoint] = [SEGMENT, CHECKPOINT].map((name) => name.replace('1.', '2.'));
    for (const name of [SEGMENT, RAFT_SEGMENT, nextCheckpoint]) fs.appendFileSync(at(name), 'half');
    fs.writeFileSync(at(nextSegment), '');
    const { lineOf, error } = await inspect('folder');
    expect(error).toBeUndefined();
    const statuses = [SEGMENT, RAFT_SEGMENT, nextCheckpoint, nextSegment].map((name) => lineOf(name).status);
    expect(statuses).toEqual(['unfinished', 'unfinished', 'unfinished', 'ok']);
  });

  it('reads one file, also after it was set aside or copied', async () => {
    const { records } = (await inspect('log', at(SEGMENT))).lineOf(SEGMENT);
    expect(records).toBeGreaterThan(0);
    fs.copyFileSync(at(SEGMENT), at(`${SEGMENT}.damaged`));
    expect((await inspect('log', at(`${SEGMENT}.damaged`))).lines.at(-1)).toMatchObject({ status: 'ok', records });
    expect((await inspect('folder')).lineOf(`${SEGMENT}.damaged`).status).toBe('set-aside');
    fs.renameSync(at(CHECKPOINT), at('copied'));
    expect((await inspect('checkpoint', at('copied'))).lineOf('copied').status).toBe('ok');
    expect((await inspect('log', at('copied'))).lineOf('copied').problem).toContain('magic number');
  });

  it('reports a folder that holds no data', async () => {
    expect((await inspect('folder', root)).error).toContain('holds no data files');
  });
});
