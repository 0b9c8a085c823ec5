import { GatewayBench } from '../testing/gateway-bench.js';
import { zunionstore } from '../sorted-set/zunionstore.js';
import { NUMKEYS_ROWS } from '../testing/numkeys-rows.support.spec.js';
import { requestOf, wordsOf } from '../testing/request-text.js';
import { hasKeys, keyIndexes } from './command-keys.js';
import { CommandTable } from './command-table.js';

const table = new CommandTable(NUMKEYS_ROWS);

function indexesOf(line: string): number[] {
  const request = requestOf(...wordsOf(line));
  const out = new Int32Array(8);
  return [...out.subarray(0, keyIndexes(table.lookup(request)!, request, out))];
}

describe('keys after a numkeys argument', () => {
  it.each([
    ['zunionstore out 2 a b', [1, 3, 4]],
    ['zunionstore out 2 a b WEIGHTS 1 2', [1, 3, 4]],
    ['lmpop 1 a LEFT', [2]],
    ['lmpop 3 a b c LEFT COUNT 2', [2, 3, 4]],
    ['eval script 1 a argument', [3]],
    ['eval script 0 argument', []],
  ])('%s has its keys at %j', (line, indexes) => {
    expect(indexesOf(line)).toEqual(indexes);
  });

  it.each(['3', '-1', 'x', '""', '01', '1.0', '4294967297', '99999999999999999999'])(
    'are not counted if numkeys is %s',
    (numkeys) => {
      expect(indexesOf(`zunionstore out ${numkeys} a b`)).toEqual([1]);
      expect(indexesOf(`lmpop ${numkeys} a LEFT`)).toEqual([]);
    },
  );

  it('are not counted if the request ends before numkeys', () => {
    expect(indexesOf('zunionstore out')).toEqual([1]);
  });

  it('are all counted when the output array is too short', () => {
    const out = new Int32Array(2);
    expect(keyIndexes(zunionstore, requestOf('zunionstore', 'out', '3', 'a', 'b', 'c'), out)).toBe(4);
    expect([...out]).toEqual([1, 3]);
  });

  it('keep a command off the single-key fast path', () => {
    for (const row of NUMKEYS_ROWS) expect([hasKeys(row), row.keys.isSingleKey]).toEqual([true, false]);
  });

  it('are listed by COMMAND GETKEYS', () => {
    const bench = new GatewayBench();
    expect(bench.run('COMMAND GETKEYS zunionstore o 1 a WEIGHTS 2')).toBe('*2\r\n$1\r\no\r\n$1\r\na\r\n');
    expect(bench.run('COMMAND GETKEYS lmpop 1 a LEFT')).toBe('*1\r\n$1\r\na\r\n');
    expect(bench.run('COMMAND GETKEYS eval script 0')).toBe('*0\r\n');
    expect(bench.run('COMMAND GETKEYS lmpop 9 a LEFT')).toBe('-ERR Invalid arguments specified for command\r\n');
  });
});
