// The FT commands from end to end, on three storage nodes with three replicas.
import { mock } from 'node:test';
import { Aggregation, Budget, SEARCH_BOUNDS } from '#libs/data/search';
import { RespError, type RespValue } from '#libs/protocol/resp';
import type { SimClient } from '../sim-client.js';
import { Stage } from '../stage.js';

let stage: Stage;
let client: SimClient;
/** The next test forms a new cluster if this one has crashed a node, or has changed a store or a user. */
let isReusable = false;
const LASTING = /^(STORE (CREATE|ALTER)|ACL) /;

function plain(value: RespValue | undefined): unknown {
  if (value instanceof RespError) return `-${value.message}`;
  if (value instanceof Uint8Array) return Buffer.from(value).toString();
  return Array.isArray(value) ? value.map(plain) : value;
}

/** Pipelines the commands, and returns the last reply. Single quotes enclose a word with spaces. */
function run(...lines: string[]): unknown {
  const replies: unknown[] = [];
  if (lines.some((line) => LASTING.test(line))) isReusable = false;
  const commands = lines.map((line) => line.match(/'[^']*'|[^ ]+/g)!.map((word) => word.replace(/^'(.*)'$/, '$1')));
  client.send(
    commands.map((words) => ({ words, steps: [], keepsReply: true, isBlocking: true })),
    ({ reply }) => replies.push(plain(reply)),
  );
  expect(stage.cluster.runUntil(() => replies.length === lines.length, 60_000)).toBe(true);
  return replies.at(-1);
}

const keys = (query: string, index = 'i'): string => `FT.SEARCH ${index} '${query}' NOCONTENT DIALECT 2`;
const many = (count: number, line: (i: number) => string): string[] => Array.from({ length: count }, (_, i) => line(i));
const pass = (ms: number): boolean => stage.cluster.runUntil(() => false, ms);
const fieldOf = (reply: unknown, name: string): unknown => (reply as unknown[])[(reply as unknown[]).indexOf(name) + 1];

function form(): void {
  stage = new Stage(1, {
    storageNodes: 3,
    lateStorageNodes: 0,
    gateways: 2,
    replicas: 3,
    consistency: 'QUORUM',
    nodeBytes: 64 << 20,
  });
  stage.form();
  pass(1000);
}

beforeEach(() => {
  if (!isReusable) form();
  isReusable = true;
  client = stage.client();
  expect(run('FLUSHALL', 'FT.CREATE i PREFIX 1 d: SCHEMA t TAG n NUMERIC body TEXT')).toBe('OK');
});
afterEach(() => expect(stage.cluster.findings).toEqual([]));

function crash(node: string): void {
  isReusable = false;
  stage.cluster.crash(node);
}

it('merges the pages, groups and tags of all nodes, also after a failover', () => {
  run(...many(40, (i) => `HSET d:${i} t t${i % 2} n ${i}`), 'HSET other t t0', 'SET d:string 1');
  const check = (): void => {
    expect(run('FT.SEARCH i @t:{t1} SORTBY n DESC LIMIT 1 2 RETURN 3 n AS m')).toEqual([
      20,
      'd:37',
      ['m', '37'],
      'd:35',
      ['m', '35'],
    ]);
    expect(run('FT.AGGREGATE i * GROUPBY 1 @t REDUCE SUM 1 @n AS s SORTBY 1 @t')).toEqual([
      2,
      ['t', 't0', 's', '380'],
      ['t', 't1', 's', '400'],
    ]);
    expect(run('FT.TAGVALS i t')).toEqual(['t0', 't1']);
    expect(fieldOf(run('FT.INFO i'), 'num_docs')).toBe(40);
  };
  check();
  crash(stage.cluster.primaryOf('d:37'));
  pass(3000);
  check();
});

describe.each([0, 600])('a hash with %i further fields', (count) => {
  it.each([
    ['HSET d:a t y', []],
    ['HDEL d:a t', []],
    ['HSET d:a n bad', []],
    ['DEL d:a', []],
    ['SET d:a 1', []],
    ['RENAME d:a other', []],
    ['RENAME d:a d:b', ['d:b']],
    ['RENAME d:a d:{d:a}', ['d:{d:a}']],
    ['COPY d:a d:b', ['d:a', 'd:b']],
    ['MOVE d:a 1', []],
    ['PEXPIRE d:a 20', []],
    ['HPEXPIRE d:a 20 FIELDS 1 t', []],
    ['HPEXPIRE d:a 20 FIELDS 1 n', ['d:a']],
  ])('follows %s', (command, expected) => {
    expect(
      run(`HSET d:a t x n 1 ${many(count, (i) => `f${i} ${i}`).join(' ')}`, 'EXPIRE d:a 99', keys('@t:{x}')),
    ).toEqual([1, 'd:a']);
    run(command);
    pass(21);
    expect(run(keys('@t:{x}'))).toEqual([expected.length, ...expected]);
  });
});

it.each([0, 30_000])('indexes JSON documents with %i further elements', (count) => {
  const document = { tags: ['é', 'b,c'], on: true, no: null, n: [1, 9], v: [3, 4], rest: many(count, String) };
  run(`JSON.SET j:1 $ ${JSON.stringify(document)}`, 'JSON.SET j:bad $ {"n":"1"}');
  const vector = 'VECTOR HNSW 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2';
  run(
    `FT.CREATE j ON JSON SCHEMA $.tags[*] AS t TAG $.on AS on TAG $.no AS no TAG $.n AS n NUMERIC $.v AS v ${vector}`,
  );
  expect(run(keys('@t:{É} @t:{b\\,c} @on:{true} @n:[0 10]', 'j'))).toEqual([1, 'j:1']);
  expect(run('JSON.NUMINCRBY j:1 $.n[0] 1', 'RENAME j:1 j:2', keys('@n:[2 2]', 'j'))).toEqual([1, 'j:2']);
  const nearest = `FT.SEARCH j '*=>[KNN 1 @v $q AS d]' PARAMS 2 q ${'\0'.repeat(8)} RETURN 4 d t no $.n DIALECT 2`;
  expect(run(nearest)).toEqual([1, 'j:2', ['d', '25', 't', 'é', '$.n', '[2,9]']]);
  expect(run('JSON.SET j:2 $ {}', 'FT.SEARCH j *')).toEqual([1, 'j:2', ['$', '{}']]);
  expect(fieldOf(fieldOf(run('FT.INFO j'), 'Index Errors'), 'last indexing error key')).toBe('j:bad');
});

it('reads a JSON path without its first dot, and keeps the case of JSON values', () => {
  run('FT.CREATE j ON JSON SCHEMA $kind AS kind TAG SORTABLE', 'JSON.SET j:1 $ {"kind":"Tea"}');
  expect(run('FT.AGGREGATE j @kind:{tea} GROUPBY 1 @kind')).toEqual([1, ['kind', 'Tea']]);
});

it('formats the numbers of RETURN, but not those of a whole document', () => {
  expect(run('HSET d:1 n 1.50', 'FT.SEARCH i * RETURN 1 n')).toEqual([1, 'd:1', ['n', '1.5']]);
  expect(run('FT.SEARCH i * SORTBY n')).toEqual([1, 'd:1', ['n', '1.50']]);
});

it('sees a transaction across partitions that precedes it in a pipeline', () => {
  for (let n = 0; n < 10; n++) {
    const writes = many(8, (i) => `HSET d:${i} n ${n}`);
    expect(run('MULTI', ...writes, 'EXEC', `FT.SEARCH i '@n:[${n} ${n}]' LIMIT 0 0`)).toEqual([8]);
  }
});

it('indexes and deletes only the documents that pass its filter', () => {
  run(...many(3, (i) => `JSON.SET j:${i} $ {"n":${i},"s":["red","car"]}`));
  run('FT.CREATE j ON JSON FILTER @n>0 SCHEMA $.n AS n NUMERIC $.s AS s TEXT');
  expect(fieldOf(fieldOf(run('FT.INFO j'), 'index_definition'), 'filter')).toBe('@n>0');
  expect(run('JSON.SET j:1 $.n 0', `${keys('red car', 'j')} SLOP 99`)).toEqual([1, 'j:2']);
  expect(run(`${keys('red car', 'j')} SLOP 98`)).toEqual([0]);
  expect(run('FT.DROPINDEX j DD', 'DBSIZE')).toBe(2);
});

it('aggregates in batches, and counts each document once if a node fails between them', () => {
  const count = SEARCH_BOUNDS.batchRows + 1;
  run('STORE CREATE s MAXMEMORY 40mb REPLICAS 3 CONSISTENCY QUORUM', 'SELECT s', 'FT.CREATE i SCHEMA n NUMERIC');
  run(...many(count, (i) => `HSET d:${i} n ${i}`));
  const { take } = Aggregation.prototype;
  const taken = mock.method(
    Aggregation.prototype,
    'take',
    function (this: Aggregation, ...given: Parameters<typeof take>) {
      if (this.batch.count > 1 && this.batch.index === 0) stage.cluster.queue.after(0, () => crash('st1'));
      return take.apply(this, given);
    },
  );
  try {
    expect(run('FT.AGGREGATE i * GROUPBY 0 REDUCE SUM 1 @n AS s')).toEqual([1, ['s', `${(count * (count - 1)) / 2}`]]);
    expect(taken.mock.callCount()).toBe(3);
  } finally {
    taken.mock.restore();
  }
});

it('fuses the text and vector hits of all nodes', () => {
  run('FT.CREATE j ON JSON SCHEMA $.t AS t TEXT $.v AS v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2');
  run(...many(9, (i) => `JSON.SET j:${i} $ {"t":"${i === 1 || i === 8 ? 'tea' : 'cup'}","v":[${i}]}`));
  const query = `FT.HYBRID j SEARCH tea VSIM @v $q KNN 2 K 3 LOAD 2 @__key @t LIMIT 0 1 PARAMS 2 q ${'\0'.repeat(4)}`;
  expect(run(query)).toEqual([
    'total_results',
    4,
    'results',
    [['t', 'tea', '__key', 'j:1']],
    'warnings',
    [],
    'execution_time',
    expect.stringMatching(/^\d/),
  ]);
  expect(run('ACL SETUSER u on >p +@all ~j:*', 'AUTH u p', query)).toMatch(/^-NOPERM/);
});

describe('a cursor', () => {
  type Page = [rows: [total: number, ...rows: string[][]], id: number];
  const valuesOf = ([[, ...rows]]: Page): string[] => rows.map((row) => row[1]);
  const open = (options = ''): Page => run(`FT.AGGREGATE i * SORTBY 1 @n WITHCURSOR COUNT 2 ${options}`) as Page;

  beforeEach(() => void run(...many(5, (i) => `HSET d:${i} n ${i} body ${'x'.repeat(90_000)}`)));

  it('returns its pages through any gateway, and ends with the id 0', () => {
    const [first, id] = open('LOAD 1 @body');
    expect(first).toMatchObject({ 0: 5, length: 3 });
    expect(run(`FT.CURSOR READ i ${id} COUNT 1`)).toEqual([[5, ['body', 'x'.repeat(90_000), 'n', '2']], id]);
    client = stage.client('gw2');
    expect(run(`FT.CURSOR READ i ${id}`)).toEqual([[5, ['body', 'x'.repeat(90_000), 'n', '3']], id]);
    const [last, end] = run('HELLO 3', `FT.CURSOR READ i ${id}`) as Page;
    expect([last, end]).toEqual([expect.arrayContaining([['total_results', 5]]), 0]);
    expect(run(`FT.CURSOR READ i ${id}`)).toBe(`-Cursor not found, id: ${id}`);
  });

  it('belongs to its user and index, and can be deleted', () => {
    const [, id] = open();
    expect(run('FT.CREATE e SCHEMA t TAG', `FT.CURSOR READ e ${id}`)).toMatch(/^-Cursor not found/);
    expect(run('ACL SETUSER u on >p +@all ~*', 'AUTH u p', `FT.CURSOR READ i ${id}`)).toMatch(/^-Cursor not found/);
    expect(run(`FT.CURSOR DEL i ${id}`)).toBe('-Cursor does not exist');
    const [, own] = open();
    expect(run('ACL SETUSER u resetkeys', `FT.CURSOR READ i ${own}`)).toMatch(/^-NOPERM/);
    client = stage.client('gw2');
    expect(run(`FT.CURSOR DEL i ${id}`)).toBe('OK');
    expect(run(`FT.CURSOR DEL i ${id}`)).toBe('-Cursor does not exist');
  });

  it('ends with its index or its user, even if that is created again', () => {
    const create = 'FT.CREATE i PREFIX 1 d: SCHEMA t TAG n NUMERIC body TEXT';
    const addUser = 'ACL SETUSER u on >p +@all ~*';
    const readAfter = (...lines: string[]): unknown => run(...lines, `FT.CURSOR READ i ${open()[1]}`);
    run(addUser, 'AUTH u p');
    const [, id] = open();
    client = stage.client();
    expect(run('ACL DELUSER u', addUser, 'AUTH u p', `FT.CURSOR READ i ${id}`)).toMatch(/^-Cursor not found/);
    expect(valuesOf(readAfter('FT.CREATE e SCHEMA t TAG', 'FT.ALIASADD a i') as Page)).toEqual(['2', '3']);
    expect(readAfter('FT.DROPINDEX i', create)).toMatch(/^-Cursor not found/);
    expect(readAfter('FLUSHALL', create)).toMatch(/^-Cursor not found/);
  });

  it('splits a batch that a node refuses as too large', () => {
    const { keep } = Budget.prototype;
    const kept = mock.method(Budget.prototype, 'keep');
    kept.mock.mockImplementationOnce(function (this: Budget) {
      keep.call(this, SEARCH_BOUNDS.maxResultBytes);
    });
    try {
      expect(valuesOf(open())).toEqual(['0', '1']);
      expect(kept.mock.calls[0].error).toMatchObject({ message: expect.stringContaining('bytes of results') });
    } finally {
      kept.mock.restore();
    }
  });

  it('expires when it is idle, and reports an error of its aggregation', () => {
    const [, id] = open('MAXIDLE 500');
    pass(300);
    expect(valuesOf(run(`FT.CURSOR READ i ${id}`) as Page)).toEqual(['2', '3']);
    pass(600);
    expect(run(`FT.CURSOR READ i ${id}`)).toMatch(/^-Cursor not found/);
    expect(open('APPLY @body+1')).toMatch(/^-ERR Could not convert/);
  });

  it('reads further batches on demand, after its connection has selected another store', () => {
    const count = SEARCH_BOUNDS.batchRows + 1;
    run('STORE CREATE s MAXMEMORY 40mb', 'SELECT s', 'FT.CREATE i SCHEMA n NUMERIC');
    run(...many(count, (i) => `HSET d:${i} n ${i}`));
    let page = run('FT.AGGREGATE i * LOAD 1 @n WITHCURSOR COUNT 3000') as Page;
    expect(page[0][0]).toBeLessThan(count);
    const values = valuesOf(page);
    run('SELECT default');
    client = stage.client('gw2');
    while (page[1] !== 0) values.push(...valuesOf((page = run('SELECT s', `FT.CURSOR READ i ${page[1]}`) as Page)));
    expect([values.length, new Set(values).size, page[0][0]]).toEqual([count, count, count]);
  });
});

it.each([
  ['FT.DROP i', ['e:1']],
  ["FT.DROP i ''", ['e:1']],
  ['FT.DROP i keepdocs', ['d:1', 'e:1']],
])('%s removes the index and leaves %j', (command, left) => {
  expect(run('HSET d:1 t x', 'HSET e:1 t x', command)).toBe('OK');
  expect([run('FT._LIST'), (run('KEYS *') as string[]).toSorted()]).toEqual([[], left]);
});

describe('inside MULTI', () => {
  it('runs queries after the writes that precede them', () => {
    const commands = ['FT.CREATE e SCHEMA t TAG', 'HSET d:1 t x', 'HSET d:2 t y', keys('@t:{x}', 'e'), keys('(')];
    expect(run('MULTI', ...commands, 'HGET d:2 t', 'FT.TAGVALS i t', 'EXEC')).toEqual([
      'OK',
      1,
      1,
      [1, 'd:1'],
      expect.stringMatching(/^-Syntax error/),
      'y',
      ['x', 'y'],
    ]);
    expect(run('MULTI', keys('@t:{y}'), 'EXEC')).toEqual([[1, 'd:2']]);
    expect(run('MULTI', 'HSET d:3 t x', 'FT.DROPINDEX i DD', 'EXEC', 'HSET d:4 t x', 'KEYS *')).toEqual(['d:4']);
    expect(run('MULTI', keys('*', 'e'), "EVAL_RO 'return 1' 0")).toBe('QUEUED');
  });

  it.each([
    ['FT.SEARCH i *', 'DEL d:1'],
    ['FT.AGGREGATE i *', "EVAL 'return 1' 0"],
    ['FT.DROPINDEX i DD', 'HSET d:2 t x'],
    ['FT.DROPINDEX i dd', 'EXISTS d:1'],
    ['FT.DROP i', 'EXISTS d:1'],
  ])('refuses to let %s be overtaken by %s', (first, second) => {
    expect(run('HSET d:1 t x', 'MULTI', first, 'FT.INFO i', second)).toMatch(/^-ERR .* after the commit/);
    expect(run('EXEC')).toMatch(/^-EXECABORT/);
    expect(run('MULTI', 'HSET d:1 t y', keys('*'), 'EXEC')).toEqual([0, [1, 'd:1']]);
  });

  it('runs nothing if a watched key has changed', () => {
    expect(run('WATCH d:1', 'HSET d:1 t x', 'MULTI', 'FT.DROPINDEX i DD', 'EXEC', keys('*'))).toEqual([1, 'd:1']);
  });

  it("checks the user's keys", () => {
    run('ACL SETUSER u on >p +@all ~e:*', 'AUTH u p');
    expect(run('MULTI', keys('*'), 'EXEC')).toEqual([expect.stringMatching(/^-NOPERM/)]);
  });
});

it('replies with maps in RESP3', () => {
  const reply = run('HSET d:1 n 2', 'HELLO 3', 'FT.SEARCH i * WITHSCORES WITHSORTKEYS SORTBY n');
  const result = Object.entries({ id: 'd:1', score: 1, sortkey: '#2', extra_attributes: [['n', '2']], values: [] });
  expect(reply).toEqual(
    Object.entries({ attributes: [], format: 'STRING', results: [result], total_results: 1, warning: [] }),
  );
});

it('alters, aliases and drops indexes', () => {
  run('HSET d:1 extra x', 'HSET e:1 t x', 'FT.CREATE e PREFIX 1 e: SCHEMA t TAG', 'STORE ALTER default TTL 900000');
  expect(run('FT.ALIASADD a i', 'FT.ALTER a SCHEMA ADD extra TAG', keys('@extra:{x}', 'a'))).toEqual([1, 'd:1']);
  expect(run('FT.ALIASADD a e')).toBe('-Alias already exists');
  expect(run('FT.ALIASUPDATE a e', keys('*', 'a'))).toEqual([1, 'e:1']);
  expect(run('FT.ALIASDEL a', keys('*', 'a'))).toBe('-a: no such index');
  expect(run(...many(1800, (i) => `HSET d:${i} n 1`), 'FT.DROPINDEX i DD', 'KEYS *')).toEqual(['e:1']);
  expect(run('SELECT 1', 'FLUSHDB', 'SELECT 0', 'FT._LIST')).toEqual(['e']);
  expect(run('FLUSHALL', 'FT._LIST')).toEqual([]);
});

it('names what it refuses', () => {
  for (const [commands, error] of [
    ['FT.CREATE i SCHEMA t TAG', '-Index already exists'],
    ['FT.DROPINDEX x', '-Unknown Index name'],
    ['FT.DROP i DD', 'Unknown argument `DD`'],
    ['FT.DROPINDEX i KEEP', 'Unknown argument `KEEP`'],
    ['FT.ALIASDEL i', 'Alias does not exist'],
    ['FT.ALTER i SCHEMA ADD t TAG', 'Duplicate field'],
    ['FT.CREATE x ON JSON SCHEMA $[ TAG', 'invalid JSON path'],
    [`FT.CREATE ${'x'.repeat(300)} SCHEMA t TAG`, '1 to 256 bytes'],
    [`FT.ALIASADD ${'x'.repeat(70_000)} i`, 'at most 32768 bytes'],
    [many(12, (i) => `FT.CREATE x${i} SCHEMA ${'t'.repeat(30_000)} TAG`).join(';'), 'together can have at most'],
    ['FT.TAGVALS i n', 'not a TAG field'],
    ['FT.SUGADD s a 1', 'FT.SUGADD'],
    ['SELECT 1;FT.SEARCH i *', 'only in database 0'],
    ['STORE CREATE cold ENGINE tiered;SELECT cold;FT.CREATE x SCHEMA t TAG', 'a tiered store'],
    ['MULTI;HC.SEARCH i f * keys', 'not allowed inside a transaction'],
  ])
    expect(run(...commands.split(';'))).toContain(error);
});

it('lets a user use only the indexes whose keys it may read', () => {
  run('HSET d:1 t x', 'FT.CREATE all SCHEMA t TAG', 'FT.ALIASADD wide all');
  expect(fieldOf((run('STORE LIST') as unknown[])[0], 'indexes')).toHaveLength(2);
  expect(run('ACL SETUSER u on >p +@all %R~d:*', "ACL SETUSER v on >p +@search ~d:* '(+get ~*)'", 'AUTH u p')).toBe(
    'OK',
  );
  expect(run(keys('*'))).toEqual([1, 'd:1']);
  expect(run('FT._LIST')).toEqual(['i']);
  expect((run('STORE LIST') as unknown[])[0]).not.toContain('indexes');
  const refused = `FT.SEARCH all *,FT.SEARCH wide *,FT.AGGREGATE all *,FT.TAGVALS all t,FT.INFO all,FT.DROPINDEX all,FT.DROPINDEX i DD,
    FT.DROP i,FT.DROP all KEEPDOCS,FT.ALTER all SCHEMA ADD x TAG,FT.ALIASUPDATE wide i,FT.ALIASDEL wide,FT.CREATE x PREFIX 2 d: d SCHEMA t TAG,HC.SEARCH all f * keys`;
  for (const command of refused.split(/,\s*/)) expect(run(command)).toMatch(/^-NOPERM/);
  expect(run('AUTH v p', 'FT.SEARCH all *')).toMatch(/^-NOPERM/);
});

describe('memory', () => {
  const write = (i: number): string => `HSET d:${i} body '${many(200, (word) => `w${i}x${word}`).join(' ')}'`;

  it('evicts documents for the index, and returns exactly the others', () => {
    run('STORE CREATE s MAXMEMORY 4mb REPLICAS 3', 'SELECT s', 'FT.CREATE i SCHEMA body TEXT');
    for (const line of many(250, write)) run(line);
    pass(1000);
    const size = run('DBSIZE') as number;
    expect(size).toBeGreaterThan(50);
    expect(size).toBeLessThan(200);
    expect(run('FT.SEARCH i * LIMIT 0 0')).toEqual([size]);
  });

  it('still answers once writes have filled a store without eviction', () => {
    run('STORE CREATE s MAXMEMORY 4mb POLICY noeviction REPLICAS 3', 'SELECT s', 'FT.CREATE i SCHEMA body TEXT');
    const accepted = many(200, write).filter((line) => run(line) === 1).length;
    expect(accepted).toBeLessThan(200);
    expect(run('FT.SEARCH i * LIMIT 0 0')).toEqual([accepted]);
  });

  it('fails instead of answering from an index that does not fit, until the limit is raised', () => {
    run(
      'STORE CREATE s MAXMEMORY 2mb POLICY noeviction REPLICAS 3',
      'SELECT s',
      ...many(400, write),
      'FT.CREATE i SCHEMA body TEXT',
    );
    pass(1000);
    expect(run(keys('*'))).toMatch(/^-OOM the index is incomplete/);
    expect(fieldOf(run('FT.INFO i'), 'indexing')).toBe(1);
    expect(run('STORE ALTER s MAXMEMORY 30mb', 'FT.SEARCH i * LIMIT 0 0')).toEqual([400]);
    run('FT.DROPINDEX i');
    pass(1000);
    expect(run('STORE ALTER s MAXMEMORY 2mb', write(400))).toBe(1);
  });
});
