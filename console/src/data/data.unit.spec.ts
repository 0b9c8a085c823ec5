import fc from 'fast-check';
import {
  base64UrlOf,
  bytesOf,
  containsText,
  exactPrefixPattern,
  fromBase64,
  literalPattern,
  patternBytes,
  prefixPattern,
  shown,
  shownJson,
  shownName,
  tailOf,
  textOf,
  utf8,
} from './bytes.js';
import { commandLines, commandWords } from './command-words.js';
import { helpText } from './help.js';
import { commandOf, completionsOf } from './completion.js';
import { formatBytes, formatExactTime, formatMs } from './format.js';
import { formattedJson } from './json.js';
import { KeyTree, MAX_FOLDER_ENTRIES } from './key-tree.js';
import { PasteReport } from './paste-report.js';
import { hitRatioBetween, hotReadsBetween, keyRateBetween, trafficBetween } from './rates.js';
import { replyText } from './reply-text.js';
import { inFormWords } from './field-names.js';
import { filterProblem } from './filter-problem.js';
import { amountOf, DURATION, SIZE, TTL } from './quantities.js';
import { refusalWarnings, removalWarnings } from './store-removals.js';
import { timeArgument } from './times.js';

describe('bytes as text', () => {
  const tricky = fc.string({ unit: fc.constantFrom('\\', 'x', '4', '1', '\r', '\n', '\u202e', '\ufeff', 'é', '😀') });
  const anyBytes = fc.oneof(fc.uint8Array(), tricky.map(utf8));

  it('survive editing and links unchanged', () => {
    fc.assert(
      fc.property(anyBytes, (bytes) => {
        expect([...bytesOf(shown(bytes))]).toEqual([...bytes]);
        expect([...bytesOf(shownName(bytes))]).toEqual([...bytes]);
        expect([...fromBase64(base64UrlOf(bytes))]).toEqual([...bytes]);
      }),
    );
  });

  it('are escaped only if they are binary or contain hidden characters', () => {
    expect(shown(utf8('<b>é\\\n'))).toEqual({ text: '<b>é\\\n', isEscaped: false });
    expect(shown(utf8('é\u001b[2J\r\u202e\\')).text).toBe('é\\x1b[2J\\x0d\\xe2\\x80\\xae\\\\');
    expect(shown(Uint8Array.of(0xff, 0x41, 0)).text).toBe('\\xffA\\x00');
    expect(shown(utf8('aé').subarray(0, 2), true)).toEqual({ text: 'a', isEscaped: false });
  });

  it('keep the joiners of emoji and of joining scripts, and show the white space of a name', () => {
    const flag = '🏴\u{e0067}\u{e0062}\u{e0073}\u{e0063}\u{e0074}\u{e007f}';
    for (const text of ['👩🏽\u200d💻', '❤\ufe0f\u200d🔥', 'می\u200cخواهم', 'क्\u200dष', flag, 'a b'])
      expect(shownName(utf8(text))).toEqual({ text, isEscaped: false });
    for (const text of ['a\u200db', '😀\u200d', 'a\u{e0067}\u{e007f}', 'می\u202e'])
      expect(shown(utf8(text)).isEscaped).toBe(true);
    expect(shownName(utf8(' a\tb\n')).text).toBe('\\x20a\\x09b\\x0a');
    expect(textOf(patternBytes('é\\x0a\\x2a\\\\x41\\**'))).toBe('é\n\\*\\\\x41\\**');
  });

  it('are found by their stored text and by their escapes', () => {
    const packed = Uint8Array.of(0xff, ...utf8('Zoë C:\\dir'));
    for (const text of ['ZOË', 'c:\\dir', '\\xff']) expect(containsText(packed, text)).toBe(true);
    expect(containsText(utf8('a\u200db'), 'a\u200db')).toBe(true);
    expect(containsText(packed, 'zoe')).toBe(false);
  });

  it('keep their meaning in a JSON document with hidden characters', () => {
    const json = JSON.stringify(['"é"\n\u202e\u{e0067}']);
    expect(shownJson(utf8(json))).toBe('["\\"é\\"\\n\\u202e\\udb40\\udc67"]');
  });

  it('reject an incomplete escape', () => {
    expect(() => bytesOf({ text: 'a\\x4', isEscaped: true })).toThrow('A backslash must start');
  });

  it('become a pattern without wildcards', () => {
    expect(literalPattern('a*[b]?\\')).toBe('a\\*\\[b\\]\\?\\\\');
    expect([utf8('é*:'), Uint8Array.of(0xff, 0x3f, 0x3a)].map(prefixPattern)).toEqual(['é\\*:*', '\\xff\\?:*']);
  });
});

describe('rates', () => {
  const latency = (command: string, ...buckets: [number, number][]) => ({
    command,
    calls: buckets.at(-1)![1],
    buckets: buckets.map(([limit, count]) => ({ le_us: limit, count })),
  });

  it('cover only the calls between two readings, without the polling itself', () => {
    const before = [latency('get', [128, 1000])];
    const after = [
      latency('get', [128, 1000], [1024, 1090]),
      latency('set', [8192, 10]),
      latency('hc.storereport', [64, 7]),
    ];
    const { perSecond, p50Ms, p99Ms } = trafficBetween(before, after, 2);
    expect(perSecond).toBe(50);
    expect(p50Ms).toBeCloseTo(0.512 * (1 + 50 / 90));
    expect(p99Ms).toBeCloseTo(4.096 * 1.9);
  });

  it('have gaps when idle and after a reset', () => {
    const reading = [latency('get', [128, 5])];
    expect(trafficBetween(reading, reading, 2)).toEqual({ perSecond: 0, p50Ms: null, p99Ms: null });
    expect(trafficBetween(reading, [], 2).perSecond).toBeNull();
    expect(hitRatioBetween([{ hits: 5, misses: 5 }], [{ hits: 8, misses: 6 }])).toBe(0.75);
    expect(hitRatioBetween([{ hits: 5, misses: 5 }], [{ hits: 1, misses: 9 }])).toBeNull();
  });

  it('give the reads and writes per second, and none across a reset', () => {
    const before = [{ hits: 5, misses: 5, sets: 1, deletes: 0 }];
    const after = [{ hits: 8, misses: 6, sets: 4, deletes: 1 }];
    expect([keyRateBetween(before, after, 2), keyRateBetween(after, before, 2)]).toEqual([4, null]);
  });

  it('give the share of hot reads and the mean wait for gateways', () => {
    const before = [{ hits: 5, misses: 5, hot_reads: 2, lease_waits: 1, lease_wait_us: 900 }];
    const after = [{ hits: 11, misses: 7, hot_reads: 8, lease_waits: 3, lease_wait_us: 3_900 }];
    expect(hotReadsBetween(before, after)).toEqual({ hotShare: 0.75, leaseWaitMs: 1.5 });
    expect(hotReadsBetween(after, after)).toEqual({ hotShare: null, leaseWaitMs: null });
    expect(hotReadsBetween(after, before)).toEqual({ hotShare: null, leaseWaitMs: null });
  });

  it('are shown in a fitting unit', () => {
    expect([0.25, 1500, 5_400_000].map(formatMs)).toEqual(['250 µs', '1.5 s', '1.5 h']);
    expect([0, 1536].map(formatBytes)).toEqual(['0 B', '1.5 KiB']);
  });
});

describe('JSON', () => {
  const format = (text: string) => {
    const formatted = formattedJson(utf8(text));
    return formatted && textOf(formatted);
  };

  it('is indented as JSON.stringify does', () => {
    fc.assert(
      fc.property(fc.array(fc.jsonValue({ maxDepth: 4 })), (value) => {
        expect(format(JSON.stringify(value))).toBe(JSON.stringify(value, undefined, 2));
      }),
    );
  });

  it('keeps every token as it is', () => {
    expect(format('{"a":12345678901234567891,"a":1.0,"1":"\\u0041"}')).toBe(
      '{\n  "a": 12345678901234567891,\n  "a": 1.0,\n  "1": "\\u0041"\n}',
    );
  });

  it('is only a valid object or array of moderate depth', () => {
    const others = ['12', '"text"', '{"a":', '{a:1}', '['.repeat(5000) + ']'.repeat(5000)];
    expect(others.map(format)).toEqual(others.map(() => undefined));
  });
});

describe('the tree of keys', () => {
  it('groups names at each colon, and counts a repeated key once', () => {
    const tree = new KeyTree();
    for (const name of ['a', 'a:', 'a:1', 'a:b:1', 'a:1', '::x']) tree.add(name);
    const a = tree.root.folders.get('a:');
    expect([tree.root.count, [...tree.root.keys], [...tree.root.folders.keys()]]).toEqual([5, ['a'], ['a:', ':']]);
    expect([a.count, [...a.keys], [...a.folders.keys()]]).toEqual([3, ['a:', 'a:1'], ['a:b:']]);
  });

  it('counts the names that it does not keep', () => {
    const tree = new KeyTree();
    for (let i = 0; i < 5000; i++) tree.add(i % 2 === 0 ? `user:${i}` : `user:${i}:cart`);
    const { count, keys, folders, unlisted } = tree.root.folders.get('user:');
    expect([keys.size, folders.size]).toEqual([MAX_FOLDER_ENTRIES, MAX_FOLDER_ENTRIES]);
    expect([count, unlisted]).toEqual([5000, 5000 - 2 * MAX_FOLDER_ENTRIES]);
  });
});

describe('the command line', () => {
  it('splits words as redis-cli does', () => {
    const words = commandWords(String.raw` set  à "a \"b\"\n\x41" 'it\'s \n' "" k="v w" `);
    expect(words.map((word) => textOf(word))).toEqual(['set', 'à', 'a "b"\nA', "it's \\n", '', 'k=v w']);
    for (const line of ['get "a', "get 'a", 'get "a"b']) expect(() => commandWords(line)).toThrow('quote');
  });

  it('writes a string so that it can be typed back', () => {
    fc.assert(
      fc.property(fc.oneof(fc.uint8Array(), fc.string().map(utf8)), (bytes) => {
        const reply = Uint8Array.from([...utf8(`$${bytes.length}\r\n`), ...bytes, 13, 10]);
        expect(commandWords(replyText(reply)).map((word) => [...word])).toEqual([[...bytes]]);
      }),
    );
  });

  it('writes every type of reply, also when it is cut', () => {
    const reply = '*6\r\n:1\r\n_\r\n%1\r\n+k\r\n~2\r\n,1.5\r\n#t\r\n*0\r\n-ERR \x1b\r\n=8\r\ntxt:a\r\nb\r\n';
    const lines = ['1) (integer) 1', '2) (nil)', '3) 1# k => 1~ (double) 1.5', '           2~ (true)'];
    expect(replyText(utf8(reply))).toBe([...lines, '4) (empty array)', '5) (error) ERR \\x1b', '6) a\nb'].join('\n'));
    for (let length = 0; length < reply.length; length++)
      expect(replyText(utf8(reply.slice(0, length)))).not.toMatch(/undefined|NaN/);
    expect(replyText(utf8('*1000000\r\n$9\r\nabc'))).toBe('      1) "abc');
  });

  it('completes the commands that can run, and their options', () => {
    const commands = ['CLIENT ID', 'SET key value [NX | XX]', 'SETEX', 'SETNX', 'SSUBSCRIBE'].map((syntax) => ({
      name: /^[A-Z ]+/.exec(syntax)[0].trim(),
      syntax,
      allowed: syntax !== 'SETEX',
      needs_connection: syntax === 'SSUBSCRIBE',
    }));
    const complete = (line: string) => completionsOf(line, commands).map((each) => each.line);
    expect(['s', 'client  i', 'set k v n', 'set k ', ''].map(complete)).toEqual([
      ['SET ', 'SETNX '],
      ['CLIENT ID '],
      ['set k v NX '],
      [],
      [],
    ]);
    expect(['set', 'setex k', 'se'].map((line) => commandOf(line, commands)?.name)).toEqual([
      'SET',
      'SETEX',
      undefined,
    ]);
  });
});

it('builds a pattern for deleting that has no wildcard but its last', () => {
  expect([...exactPrefixPattern(Uint8Array.of(0xff, ...utf8('*?[\\:')))]).toEqual([0xff, ...utf8('\\*\\?\\[\\\\:*')]);
});

it('helps with one command, or with all that start with a text', () => {
  const commands = ['GET', 'GETEX', 'MEMORY STATS', 'MEMORY USAGE'].map((name) => {
    return { name, syntax: `${name} key`, summary: 'Reads.', allowed: name !== 'GETEX', needs_connection: false };
  });
  expect(helpText([], commands)).toContain('help <command>');
  expect(helpText(['get'], commands)).toBe('GET key\n  Reads.');
  expect(helpText(['gete'], commands)).toBe('GETEX key\n  Reads. Your user may not run it.');
  expect(helpText(['memory'], commands).match(/^MEMORY/gm)).toHaveLength(2);
  expect(helpText(['memory', 'usage'], commands)).toBe('MEMORY USAGE key\n  Reads.');
  expect(helpText(['nope'], commands)).toMatch(/^No command/);
});

it('reads a typed time without a zone as the local time that it shows, and passes other texts on', () => {
  const ms = new Date(2026, 0, 31, 14, 30, 5, 7).getTime();
  expect(timeArgument(formatExactTime(ms))).toBe(String(ms));
  expect(timeArgument(' 2026-01-31 ')).toBe(String(new Date(2026, 0, 31).getTime()));
  for (const text of ['-10m', '1767322800123', '2026-01-31T14:30Z', '2026-13-01 10:00', 'soon'])
    expect(timeArgument(text)).toBe(text);
});

it('reads a date as Until up to the end of its day', () => {
  expect(timeArgument('2026-01-31', true)).toBe(String(new Date(2026, 1, 1).getTime() - 1));
  expect(timeArgument('2999-01-31', true)).toBe('now');
});

it('refuses a filter of changes that can select nothing', () => {
  const problem = (filter: object) => filterProblem({ from: '-1h', ...filter }, Date.UTC(2026, 5));
  for (const addr of ['10.0.0.7', '10.0.0.7:6000', '::1', '[::ffff:10.0.0.1]:80', '/run/a.sock:0', 'internal:0'])
    expect(problem({ addr })).toBeUndefined();
  for (const addr of ['10.0.0', '10.0.0.256', 'localhost', 'host:80']) expect(problem({ addr })).toMatch(/^Address/);
  expect(problem({ from: '2026-02-30 10:00' })).toMatch(/^From is not/);
  expect(problem({ from: '2027-01-01' })).toMatch(/in the future/);
  expect(problem({ until: '2026-01-01' })).toMatch(/later than Until/);
});

it('splits a pasted text at the line breaks outside quotes, unless a quote is broken', () => {
  expect(commandLines('DEL tmp \r\n\r\n GET keep\n')).toEqual(['DEL tmp', 'GET keep']);
  expect(commandLines("SET a '{\n}'\nGET a")).toEqual(["SET a '{\n}'", 'GET a']);
  expect(commandLines('DEL a\nSET b "open\nDEL c')).toHaveLength(1);
  expect(commandLines(' \n')).toEqual([]);
});

it('reads durations and sizes with their units, and writes them so that they read the same', () => {
  expect(['24h', ' 1h 30m ', '24', '', 'off', '24x', '-1'].map((text) => amountOf(DURATION, text))).toEqual([
    86_400_000,
    5_400_000,
    24,
    0,
    0,
    undefined,
    undefined,
  ]);
  expect([amountOf(TTL, '24'), amountOf(SIZE, '8 MiB'), amountOf(SIZE, '1.5k')]).toEqual([24_000, 8_388_608, 1500]);
  for (const quantity of [DURATION, SIZE])
    for (const value of [1, 1001, 90_000, 2 ** 30, 86_400_000])
      expect(amountOf(quantity, quantity.typed(value))).toBe(value);
});

it('warns of the changes of a store that remove data, and of no others', () => {
  const cache = {
    policy: 'lru',
    eviction_scope: 'volatile',
    max_ttl_ms: 1000,
    history_ms: 1000,
    max_history_bytes: 9,
    changes: 'keys',
  };
  const removing = [
    { max_ttl_ms: 999 },
    { idle_ttl_ms: 5 },
    { default_ttl_ms: 5 },
    { memory_limit_bytes: 5 },
    { eviction_scope: 'all' },
    { history_ms: 0 },
    { max_history_bytes: 8 },
    { changes: 'off' },
  ];
  for (const change of removing) expect(removalWarnings(cache, change)).toHaveLength(1);
  for (const change of [{}, { max_ttl_ms: 0 }, { max_ttl_ms: 1001 }, { policy: 'noeviction', memory_limit_bytes: 5 }])
    expect(removalWarnings(cache, change)).toEqual([]);
  expect(removalWarnings({ policy: 'noeviction' }, { policy: 'lru' })).toHaveLength(1);
});

it('sums up a paste, and names its first failures and the first command that did not run', () => {
  const report = new PasteReport(33);
  report.succeed();
  expect(report.hasProblems).toBe(false);
  for (let i = 0; i < 30; i++) report.fail(`INCR ${'k'.repeat(1000 * i)}`, 'ERR no');
  for (const line of ['GET a', 'GET b']) report.skip(line);
  const lines = report.text.split('\n');
  expect(lines.slice(0, 3)).toEqual([
    '33 commands: 1 succeeded, 30 failed, 2 not run.',
    'Command 2 failed: INCR ',
    '  ERR no',
  ]);
  expect(lines.slice(41)).toEqual(['Further failures are not listed.', 'Not run from command 32 on: GET a']);
  expect(report.text.length).toBeLessThan(6000);
});

it('warns of the changes of a store that would stop its writes, and of no others', () => {
  const usage = { keys: 5, nodes: 3, used_bytes: 3 * 950, limit_bytes: 3 * 1000 };
  const [strict, cache] = ['noeviction', 'lru'].map((policy) => ({
    policy,
    eviction_scope: 'all',
    memory_limit_bytes: 0,
  }));
  expect(refusalWarnings(strict, { memory_limit_bytes: 500 }, usage)).toEqual([
    'The store uses about 950 B per node. At its limit of 500 B, writes that need memory are refused.',
  ]);
  for (const change of [{ policy: 'noeviction' }, { eviction_scope: 'volatile' }])
    expect(refusalWarnings(cache, change, usage)).toHaveLength(1);
  expect(refusalWarnings(strict, { memory_limit_bytes: 500 }, undefined)[0]).toMatch(/usage is unknown/);
  for (const change of [{}, { memory_limit_bytes: 2000 }, { memory_limit_bytes: 500, policy: 'lru' }])
    expect(refusalWarnings(strict, change, usage)).toEqual([]);
});

it('takes the end of a name from the start of a character', () => {
  expect([4, 5, 6].map((count) => textOf(tailOf(utf8('aaa€€1'), count)))).toEqual(['€1', '€1', '€1']);
  expect(tailOf(new Uint8Array(9).fill(0x80), 6)).toHaveLength(6);
});

it('names the fields of a form in a refusal, and leaves quoted text and other words alone', () => {
  const labels = { idle_ttl_ms: 'Idle TTL', limit_bytes: 'Limit', name: 'Name', type: 'Type', replicas: 'Replicas' };
  for (const [refusal, shown] of [
    [
      'Invalid: idle_ttl_ms 3600000: is for stores of type session; use 0',
      'Invalid: Idle TTL 1 h: is for stores of type session; use 0',
    ],
    ['limit_bytes is 5; allowed: more. replicas 9: use 1', 'Limit is 5 B; allowed: more. Replicas 9: use 1'],
    ['name "a; type b": constructor is taken', 'Name "a; type b": constructor is taken'],
  ])
    expect(inFormWords(refusal, labels)).toBe(shown);
});
