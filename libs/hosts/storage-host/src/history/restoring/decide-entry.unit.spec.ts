import { decideEntry } from './decide-entry.js';

const PARTNERS = [{ database: 0, key: Uint8Array.of(1) }];
const IDS = { changeIds: new Uint8Array(12) };
const WHOLE = { isDetailed: true, whole: 'name' };

it.each([
  ['a restore', 'apply', undefined, undefined, 'write', false],
  ['a dry run', 'count', undefined, undefined, 'preview', false],
  ['an undo', 'apply', {}, {}, 'write', false],
  ['a contested key', 'apply', {}, { isContested: true }, 'preview', false],
  ['a key with partners', 'apply', {}, { partners: PARTNERS }, 'preview', true],
  ['one key of a pair', 'apply', { pair: new Uint8Array(1) }, { partners: PARTNERS }, 'write', false],
  ['a key of a transaction', 'apply', { isDetailed: true }, IDS, 'write', false],
  ['a key of a transaction under WHOLE', 'apply', WHOLE, IDS, 'preview', true],
  ['a key that is staged', 'stage', WHOLE, IDS, 'stage', true],
  ['a contested key that is to be staged', 'stage', WHOLE, { ...IDS, isContested: true }, 'preview', true],
])('decides on %s', (_, mode, undo, plan, action, isGrouped) => {
  expect(decideEntry({ mode, undo }, mode !== 'apply', plan)).toMatchObject({ action, isGrouped });
});
