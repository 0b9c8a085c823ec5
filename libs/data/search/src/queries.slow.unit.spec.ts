import fc from 'fast-check';
import { type Hash, IndexBench } from './index-bench.support.spec.js';
import { numberText, SearchError } from './index.js';

const bench = new IndexBench(
  'SCHEMA title TEXT WEIGHT 5 body TEXT NOSTEM t TAG INDEXMISSING INDEXEMPTY n NUMERIC g GEO s TEXT SORTABLE NOINDEX',
  {
    a: { title: 'Running shoes', body: 'red car', t: 'New York, x-1', n: '1', g: '13.361389,38.115556', s: 'b' },
    b: { title: 'He runs in the red', body: 'car red cars', t: '', n: '2.5', g: '15.087269,37.502669', s: 'C' },
    c: { title: 'shoe\\-box', body: 'running', n: '-inf', g: '179.99,0' },
    invalid: { title: 'red', g: '0,91' },
  },
);

it.each([
  ['run', 'ab'],
  ['running', 'abc'],
  ['"runs"', 'b'],
  ['"red car"', 'a'],
  ['"runs in the red"', 'b'],
  ['"shoes red"', ''],
  ['the', ''],
  ['', ''],
  ['the shoes', 'a'],
  ['shoe\\-box', 'c'],
  ['sho*', 'ac'],
  ['*ars', 'b'],
  ['*unn*', 'ac'],
  ['%rad%', 'ab'],
  ['%%shxxs%%', 'a'],
  ['@title|body:red -cars', 'a'],
  ['red ~cars', 'ab'],
  ['@t:{ new york | y }', 'a'],
  ['@t:{"x-1"}', 'a'],
  ['@t:{ne*}', 'a'],
  ['@t:{""}', 'b'],
  ['ismissing(@t)', 'c'],
  ['@n:[(1 +inf]', 'b'],
  ['@n:[1]', 'a'],
  ['@s:b', ''],
  ['-@s:b', 'abc'],
  ['@n<=1', 'ac'],
  ['@n!=1', 'bc'],
  ['@n>1', 'b'],
  ['@g:[15 37 190 km]', 'b'],
  ['@g:[15 37 191 km]', 'ab'],
  ['@g:[-179.99 0 2 mi]', 'c'],
])('%s finds "%s"', (query, keys) => expect(bench.keys(query).sort().join('')).toBe(keys));

it.each([
  ['-red running', 'c', 'c'],
  ['-shoes red', 'bc', 'b'],
  ['@title:run red', 'b', 'ab'],
  ['shoes | "cars" he', 'b', 'ab'],
  ["'red car'", 'ab', 'a'],
])('%s finds "%s" in dialect 1 and "%s" in dialect 2', (query, ...keys) => {
  expect([1, 2].map((dialect) => bench.keys(query, `DIALECT ${dialect}`).sort().join(''))).toEqual(keys);
});

it.each([
  ['red', '', 'ba'],
  ['(shoes)=>{$weight: 0.01} | cars', '', 'ba'],
  ['runs', 'VERBATIM', 'b'],
  ['red', 'INFIELDS 1 title', 'b'],
  ['red', 'INFIELDS 0', 'ba'],
  ['*', 'INKEYS 2 a c FILTER n 0 9', 'a'],
  ['*', 'GEOFILTER g 15 37 99 km', 'b'],
  ['*', 'SORTBY n WITHOUTCOUNT', 'cab'],
  ['*', 'SORTBY s DESC', 'bac'],
  ['*', 'SORTBY n LIMIT 0 2', 'ca'],
  ['@n>=-$n', 'PARAMS 2 n -2 DIALECT 2', 'b'],
  ['@n==-$n', 'PARAMS 2 n +inf DIALECT 2', 'c'],
  ['@n:[(-$n -$m]', 'PARAMS 4 n -1 m -inf DIALECT 2', 'b'],
  ['@n:[+$n +$m]', 'PARAMS 4 n -1 m +1 DIALECT 2', 'a'],
  ['@g:[13.36 -$lat 5 km]', 'PARAMS 2 lat -38.11 DIALECT 2', 'a'],
  ['$w @n:[-$n ($n]', 'PARAMS 4 w RED n 2.5 DIALECT 2', 'a'],
])('%s with "%s" returns "%s" in order', (query, options, keys) =>
  expect(bench.keys(query, options).join('')).toBe(keys),
);

describe('quotes, escapes and signs', () => {
  const signs = new IndexBench('SCHEMA t TEXT g TAG', {
    a: { t: 'gate 12 x\\-ray', g: 'left:one' },
    b: { t: 'gate closed', g: 'right:two' },
    c: { t: 'gate \\-12 \\-1\\.5', g: 'c:\\dir' },
  });

  it.each([
    ['@g:{*":two"}', '', 'b'],
    ['@g:{*"t:o"*}', '', 'a'],
    ['@g:{\'left:\'* | "right:two"}', '', 'ab'],
    ['@g:{"c:\\dir"}', '', 'c'],
    ['@g:{"c\\:\\\\dir"}', '', 'c'],
    ['@g:{$p}', 'left\\:one', 'a'],
    ['@g:{$p}', 'c:\\dir', 'c'],
    ['@g:{"$p"}', 'left:one', ''],
    ['$p', 'x\\-ray', 'a'],
    ['"clo"*', '', 'b'],
    ['*"-RAY"', '', 'a'],
    ["@t:*'los'*", '', 'b'],
    ['gate-12', '', 'c'],
    ['-1.5', '', 'c'],
    ['-1*', '', 'c'],
    ['gate -(12)', '', 'bc'],
    ['gate --12', '', 'ab'],
  ])('%s with the parameter "%s" finds "%s"', (query, value, keys) =>
    expect(signs.keys(query, 'DIALECT 2 PARAMS 2 p', value).sort().join('')).toBe(keys),
  );

  it('reads a negative number as a word in dialect 1', () => expect(signs.keys('@t:gate -12', '')).toEqual(['c']));
});

it('counts the rarity of a word across the fields, and each document once', () => {
  const teas = new IndexBench('SCHEMA title TEXT WEIGHT 5 body TEXT', { a: { title: 'cup', body: 'tea' } });
  for (const key of 'bcde') teas.put(key, { title: 'tea', body: key });
  expect(teas.keys('tea').join('')).toBe('bcdea');
  teas.put('b', { title: 'tea tea', body: 'tea tea' });
  expect(teas.index.documentsWith('tea')).toBe(5);
  teas.put('b', { title: 'cup' });
  expect(teas.index.documentsWith('tea')).toBe(4);
  teas.put('c', { title: 'tea', body: 'tea' });
  for (const key of 'abcde') teas.remove(key);
  expect([teas.index.documentsWith('tea'), teas.index.usage.heapBytes]).toEqual([0, 0]);
});

it('gives no distance to a document outside a vector range', () => {
  const vectors = new IndexBench('SCHEMA v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2 t TAG', {
    a: { v: '\0\0\0\0' },
    b: { v: '\0\0\0@', t: 'y' },
  });
  const query = '@v:[VECTOR_RANGE 1 $q]=>{$YIELD_DISTANCE_AS: d} | @t:{y}';
  expect(vectors.contents(query, 'RETURN 1 d DIALECT 2 PARAMS 2 q', '\0\0\0\0')).toEqual([{ d: 0 }, {}]);
});

it.each([
  [2 ** 60, '1152921504606846976'],
  [2 ** 63, '9.22337203685e+18'],
  [-0, '0'],
  [0.0001, '0.0001'],
  [-0.000015, '-1.5e-05'],
  [1_234_567_890_123.5, '1.23456789012e+12'],
  [1e100, '1e+100'],
])('prints %d as %s', (value, text) => expect(numberText(value)).toBe(text));

it('finds nothing in NOINDEX fields', () => {
  const hidden = new IndexBench('SCHEMA t TAG NOINDEX n NUMERIC NOINDEX g GEO NOINDEX', {
    a: { t: 'x', n: '1', g: '0,0' },
  });
  expect(hidden.keys('@t:{x} | @n:[0 2] | @g:[0 0 1 km] | ismissing(@t)')).toEqual([]);
});

it.each(['|', ' '])('takes 250 levels of parentheses around "%s"', (operator) => {
  const query = `${'('.repeat(250)}@n:[1 1]${`${operator}@t:{"x-1"})`.repeat(250)}`;
  expect(bench.keys(query)).toEqual(['a']);
});

it('finds a hyphenated word with digits as a phrase', () =>
  expect(new IndexBench('SCHEMA t TEXT', { a: { t: 'at gate-12' } }).keys('"gate-12"')).toEqual(['a']));

describe('HIGHLIGHT', () => {
  const marked = new IndexBench('SCHEMA title AS name TEXT body TEXT t TAG', {
    a: { title: 'Green Teas, hot', body: 'a tea-pot', t: 'tea', other: 'tea' },
  });

  it.each([
    ['tea', '', { title: 'Green <b>Teas</b>, hot', body: 'a <b>tea</b>-pot', t: 'tea', other: 'tea' }],
    ['tea', 'FIELDS 1 body TAGS $& ] RETURN 2 name body', { name: 'Green Teas, hot', body: 'a $&tea]-pot' }],
    ['gre* ~hot -cold', 'RETURN 3 name AS n', { n: '<b>Green</b> Teas, <b>hot</b>' }],
    ['"tea pot" | (green cold)', 'RETURN 2 name body', { name: 'Green Teas, hot', body: 'a <b>tea</b>-<b>pot</b>' }],
    ['@t:{tea}', 'RETURN 1 body', { body: 'a tea-pot' }],
  ])('marks %s with "%s"', (query, options, content) =>
    expect(marked.contents(query, `DIALECT 2 HIGHLIGHT ${options}`)).toEqual([content]),
  );

  it('leaves a value unmarked that is larger than an indexed field can be', () => {
    const large = new IndexBench('SCHEMA t TEXT u TEXT NOINDEX', { a: { t: 'x', u: 'x'.padEnd(2 ** 20 + 1) } });
    const [{ t, u }] = large.contents('x', 'HIGHLIGHT');
    expect([t, (u as string).trimEnd()]).toEqual(['<b>x</b>', 'x']);
  });

  it('bounds the size of its tags', () => {
    const repeated = new IndexBench('SCHEMA t TEXT', { a: { t: 'x '.repeat(1000) } });
    expect(() => repeated.contents('x', 'HIGHLIGHT TAGS <', '>'.repeat(900_000))).toThrow('bytes of results');
  });
});

describe('scorers', () => {
  const scored = new IndexBench('SCORE 0.5 SCHEMA t TEXT', { a: { t: 'x y y y' }, b: { t: 'x x y' }, c: { t: 'z z' } });
  const standard = (frequency: number, length: number): number =>
    (0.5 * Math.log(1.6) * frequency * 2.2) / (frequency + 1.2 * (0.25 + (0.75 * length) / 3));

  it.each([
    ['TFIDF', 'x', 0.5 / 3, 0.5],
    ['TFIDF.DOCNORM', 'x', 0.5 / 4, 1 / 3],
    ['BM25', 'x', 0.5 / 3.4, 1 / 4.4],
    ['BM25STD.TANH', 'x', Math.tanh(standard(1, 4) / 4), Math.tanh(standard(2, 3) / 4)],
    ['BM25STD.NORM', 'x', standard(1, 4) / standard(2, 3), 1],
    ['DISMAX', 'x|y', 3, 2],
    ['DISMAX', "'x y'", 4, 3],
    ['DOCSCORE', 'x', 0.5, 0.5],
  ])('%s scores %s', (scorer, query, ...scores) => {
    const rows = scored.aggregate(`${query} SCORER ${scorer} ADDSCORES LOAD 1 @__key SORTBY 1 @__key`);
    expect(rows.map(({ __score }) => __score)).toEqual(scores.map((score) => expect.closeTo(score, 9)));
  });
});

it('scores with BM25', () => {
  const [{ __score }] = new IndexBench('SCHEMA t TEXT', { a: { t: 'x x y' }, b: { t: 'y' } }).aggregate('x ADDSCORES');
  expect(__score).toBeCloseTo((Math.LN2 * 2 * 2.2) / (2 + 1.2 * (0.25 + 0.75 * 1.5)), 9);
});

it.each([
  ['(red', '', 'Syntax error'],
  ['@x:y', '', 'Unknown field `x`'],
  ['@n:{1}', '', 'not a TAG'],
  ['$x', 'DIALECT 2', 'No such parameter'],
  ["w'r?d'", '', 'wildcard'],
  ['red=>{$phonetic: true}', '', 'PHONETIC'],
  ['red=>{$inorder: 2}', '', 'INORDER'],
  ['red', 'SLOP x', 'SLOP'],
  ['*', 'SUMMARIZE', 'SUMMARIZE is not supported'],
  ['*', 'HIGHLIGHT FIELDS 1 x', 'Unknown field'],
  ['*', 'HIGHLIGHT TAGS x', 'TAGS'],
  ['*', 'DIALECT 3', 'DIALECT `3`'],
  ['*', 'SCORER HAMMING', 'HAMMING'],
  ['*', 'SORTBY x', 'not loaded nor in schema'],
  ['*', 'LIMIT -1 1', 'LIMIT'],
  ['('.repeat(257), '', 'nesting'],
])('refuses %s with "%s"', (query, options, error) => expect(() => bench.keys(query, options)).toThrow(error));

it.each([
  ['FILTER x SCHEMA t TAG', 'Syntax error'],
  ['NOFREQS SCHEMA t TAG', 'NOFREQS is not supported'],
  ['TEMPORARY 0 SCHEMA t TAG', 'Bad arguments for TEMPORARY'],
  ['TEMPORARY 1.5 SCHEMA t TAG', 'Bad arguments for TEMPORARY'],
  ['LANGUAGE chinese SCHEMA t TEXT', 'CHINESE'],
  ['SCHEMA t TEXT PHONETIC dm:en', 'PHONETIC'],
  ['SCHEMA g GEOSHAPE', 'GEOSHAPE'],
  ['SCHEMA v VECTOR FLAT 2 DIM 2', 'required'],
  ['SCHEMA v VECTOR FLAT 2 TYPE INT8', 'INT8'],
])('refuses the definition %s', (definition, error) => expect(() => new IndexBench(definition)).toThrow(error));

it('bounds expansions and time, and returns the memory of cleared documents', () => {
  const large = new IndexBench('SCHEMA t TEXT n NUMERIC');
  for (let i = 0; i <= 10_000; i++) large.put(`k${i}`, { t: `xx${i} cars`, n: `${i % 100}` });
  expect(large.keys('xx12*')).toHaveLength(111);
  expect(large.keys('@n:[10 (30]')).toHaveLength(2000);
  expect(large.keys('*', 'SORTBY n DESC LIMIT 0 2')).toEqual(['k1099', 'k1199']);
  expect(() => large.keys('xx*')).toThrow('expands to more than 10000 terms');
  let nowMs = 0;
  large.clock = { monotonicMs: () => (nowMs += 400) };
  expect(() => large.keys('car')).toThrow('Timeout limit was reached');
  for (const partition of [0, 1]) large.index.clear(partition);
  expect(large.keys('xx1')).toEqual([]);
  while (large.index.purgeOne());
  expect(large.index.usage.heapBytes).toBe(0);
});

it('fails on malformed queries only with its own errors', () => {
  const piece = fc.constantFrom(...'()[]{}|-~*%"\'\\$:; 1', '@t:', '@n:', '@g:', '@title', 'red', '=>', 'KNN ');
  fc.assert(
    fc.property(fc.array(piece), fc.constantFrom(1, 2), (pieces, dialect) => {
      try {
        bench.keys(pieces.join(''), `DIALECT ${dialect}`);
      } catch (error) {
        expect(error).toBeInstanceOf(SearchError);
      }
    }),
    { numRuns: 2000 },
  );
});

it('agrees with a plain model after updates and removals', () => {
  type Condition = readonly [query: string, holds: (hash: Hash) => boolean];
  const word = fc.constantFrom('x', 'y', 'z');
  const text = fc.array(word, { minLength: 1, maxLength: 3 }).map((words) => words.join(' '));
  const { condition } = fc.letrec<{ condition: Condition }>((tie) => ({
    condition: fc.oneof(
      { maxDepth: 3 },
      text.map((phrase): Condition => [`"${phrase}"`, ({ body = '' }) => body.includes(phrase)]),
      word.map((tag): Condition => [`@t:{${tag}}`, ({ t }) => t === tag]),
      fc.nat(5).map((least): Condition => [`@n:[(${least} 4]`, ({ n }) => +n > least && +n <= 4]),
      tie('condition').map(([query, holds]): Condition => [`-(${query})`, (hash) => !holds(hash)]),
      fc
        .tuple(tie('condition'), tie('condition'))
        .map(([a, b]): Condition => [`(${a[0]} ${b[0]})`, (hash) => a[1](hash) && b[1](hash)]),
      fc
        .tuple(tie('condition'), tie('condition'))
        .map(([a, b]): Condition => [`(${a[0]}|${b[0]})`, (hash) => a[1](hash) || b[1](hash)]),
    ),
  }));
  const hash = fc.record({ body: text, t: word, n: fc.nat(5).map(String) }, { requiredKeys: [] });
  fc.assert(
    fc.property(
      fc.array(fc.tuple(fc.nat(9), fc.option(hash)), { minLength: 20 }),
      condition,
      (writes, [query, holds]) => {
        const model = new IndexBench('SCHEMA body TEXT t TAG n NUMERIC');
        for (const [key, value] of writes) {
          if (value === null) model.remove(`${key}`);
          else model.put(`${key}`, value);
        }
        expect(model.keys(query).sort()).toEqual(
          [...model.hashes].flatMap(([key, value]) => (holds(value) ? key : [])).sort(),
        );
      },
    ),
    { numRuns: 300 },
  );
});
