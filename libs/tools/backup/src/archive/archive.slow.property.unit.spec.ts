// Every point within the retention equals a full backup of its moment, whatever happens to the archivers and the bucket.
import fc from 'fast-check';
import { Connection, ToolError } from '#libs/tools/client';
import { explorationSize } from '../../../../../test/support/long-run.js';
import { MemoryObjects } from '../objects/object-store.support.spec.js';
import { ArchiveRig } from './archive-rig.support.spec.js';

const KEEP_MS = 400;
const MANY = Array.from({ length: 300 }, (_, i) => `element-${i}-${'x'.repeat(40)}`).join(' ');
const WRITES = (
  'SET @ #,MSET @ # & #,APPEND @ #,DEL @,RENAME @ &,COPY @ & REPLACE,MOVE @ 1,PEXPIREAT @ 400000000000#,PERSIST @,RPUSH @ #,RPUSH @ MANY,' +
  'LPOP @,HSET @ f #,HPEXPIREAT @ 400000000000# FIELDS 1 f,ZADD @ # m,XADD @ * f #,XGROUP CREATE @ g 0 MKSTREAM,' +
  'XREADGROUP GROUP g c STREAMS @ >,JSON.SET @ $ [#],JSON.ARRAPPEND @ $ #,BF.ADD @ #,SETRANGE @ 9000# x'
).split(',');
const RARE = ['FLUSHDB', 'FLUSHALL', 'SWAPDB 0 1', 'STORE CREATE other', 'STORE DROP other'];

const key = fc.constantFrom('a', 'b', 'c', 'd', '{a}e');
const form = fc.oneof({ arbitrary: fc.constantFrom(...WRITES), weight: 6 }, fc.constantFrom(...RARE));
const write = fc
  .tuple(fc.constantFrom('0', '0', '1', 'other'), form, key, key, fc.nat(9))
  .map(([place, text, first, second, digit]) => [
    `SELECT ${place}`,
    text.replace('@', first).replace('&', second).replaceAll('#', String(digit)).replace('MANY', MANY),
  ]);
const round = fc.record({
  before: fc.array(write, { maxLength: 12, size: 'max' }),
  readAheadAt: fc.nat(8),
  duringCut: fc.array(write, { maxLength: 3 }),
  event: fc.constantFrom('none', 'none', 'none', 'restart', 'other-writer', 'outage', 'lost-reply', 'trimmed'),
});

class FailingObjects extends MemoryObjects {
  event = '';

  override async create(name: string, bytes: Uint8Array): Promise<boolean> {
    if (!name.endsWith('.point') || !['outage', 'lost-reply'].includes(this.event)) return super.create(name, bytes);
    if (this.event === 'lost-reply') await super.create(name, bytes);
    throw new ToolError('the bucket is down');
  }
}

it('restores each point exactly', async () => {
  const property = fc.asyncProperty(fc.array(round, { minLength: 12, maxLength: 16 }), async (rounds) => {
    const objects = new FailingObjects();
    // With so short an interval, a point usually renews only one store.
    const rig = new ArchiveRig(objects, { everyMs: 1, keepMs: KEEP_MS });
    let other = rig.newArchiver();
    await rig.point('STORE CREATE other');
    const moments: { atMs: number; lines: string[] }[] = [];
    const connection = await Connection.open(rig.server, rig.job);
    for (const { before, readAheadAt, duringCut, event } of rounds) {
      for (const [i, commands] of before.entries()) {
        rig.call(...commands);
        if (i === readAheadAt)
          await rig.archiver.readAhead(connection).catch(({ message }) => expect(message).toContain('no such store'));
      }
      rig.advance(100);
      const lines = await rig.live();
      if (event === 'restart') rig.archiver = rig.newArchiver();
      if (event === 'other-writer') [rig.archiver, other] = [other, rig.archiver];
      objects.event = event;
      rig.fault = (request, replies) => {
        if (request.includes('BEGIN')) for (const commands of duringCut) rig.call(...commands);
        if (request.includes('CHANGES')) rig.advance(1);
        return event === 'trimmed' && request.includes('CHANGES') ? '-TRIMMED first=1-0\r\n' : replies;
      };
      const outcome = await rig.point().catch((error: Error) => error);
      rig.fault = (_, replies) => replies;
      if (outcome instanceof Error)
        expect(outcome.message).toMatch(/bucket is down|another archiver|during the cut|cut is lost/);
      else moments.push({ atMs: rig.nowMs + 1, lines });
      await rig.archiver.cleanUp();
      for (const moment of moments.filter(({ atMs }) => atMs >= rig.nowMs - KEEP_MS))
        expect(await rig.archived(moment.atMs)).toEqual(moment.lines);
    }
    await rig.check();
  });
  await fc.assert(property, { numRuns: explorationSize({ short: 4, long: 150 }), endOnFailure: true });
}, 600_000);
