import { RestFixture } from '../testing/rest-fixture.js';

const STORE = '/api/v1/stores/default';
const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`;
const map = (fields: Record<string, string>): string =>
  `%${Object.keys(fields).length}\r\n${Object.entries(fields)
    .map(([name, value]) => bulk(name) + value)
    .join('')}`;

describe('the history of entries over REST', () => {
  let rest: RestFixture;
  beforeAll(async () => {
    rest = await RestFixture.start();
  });
  afterAll(() => rest.stop());
  const lastCommand = (): readonly string[] => rest.gateway.executed.at(-1)?.words ?? [];

  it('lists the versions of a key, whose name may have slashes', async () => {
    const gone = map({
      at_ms: ':1700000000000\r\n',
      cause: bulk('deleted'),
      version: bulk('2-7'),
      expires_at_ms: '_\r\n',
    });
    const found = map({ at_ms: '_\r\n', cause: bulk('found'), value_bytes: ':2\r\n', value: bulk('\u00ff!') });
    rest.gateway.replies.push(`*2\r\n${gone}${found}`);
    const response = await rest.fetch(`${STORE}/history/a/b%20c?count=2&database=3`);
    expect(await response.json()).toEqual({
      versions: [
        { at_ms: 1_700_000_000_000, cause: 'deleted', version: '2-7', expires_at_ms: null },
        { at_ms: null, cause: 'found', value_bytes: 2, value: '/yE=' },
      ],
    });
    expect(lastCommand()).toEqual(['HISTORY', 'a/b c', 'COUNT', '2']);
    expect(rest.gateway.executed.at(-1)?.options.database).toBe(3);
    expect((await rest.fetch(`${STORE}/history/a?count=0`)).status).toBe(400);
  });

  it('reads a value as of a time', async () => {
    rest.gateway.replies.push(bulk('old'), '_\r\n');
    const response = await rest.fetch(`${STORE}/keys/a?at=-10m`);
    expect([response.status, await response.text()]).toEqual([200, 'old']);
    expect(lastCommand()).toEqual(['GETAT', 'a', '-10m']);
    expect((await rest.fetch(`${STORE}/keys/a?at=-10m`)).status).toBe(404);
    rest.gateway.failures.push('TRIMMED first=5 the history does not reach back so far: it begins at 1970');
    const trimmed = await rest.fetch(`${STORE}/keys/a?at=4`);
    expect([trimmed.status, await trimmed.json()]).toMatchObject([410, { code: 'HISTORY_TRIMMED' }]);
    rest.gateway.failures.push('ERR the store keeps no history: STORE ALTER default HISTORY 24h begins one');
    expect(await (await rest.fetch(`${STORE}/keys/a?at=4`)).json()).toMatchObject({ status: 409, code: 'NO_HISTORY' });
  });

  it('restores into another database, and names the skipped keys', async () => {
    rest.gateway.replies.push(map({ skipped: ':1\r\n', skipped_keys: `*1\r\n${bulk('big')}` }));
    const { body } = await rest.post(`${STORE}/restore`, { to: '-1h', match: '*', into: 2 });
    expect(body).toEqual({ skipped: 1, skipped_keys: ['big'] });
    expect(lastCommand()).toEqual(['RESTORE-TO', '-1h', 'MATCH', '*', 'INTO', '2']);
    expect((await rest.post(`${STORE}/restore`, { to: '-1h', match: '*', into: 16 })).status).toBe(400);
  });

  it('restores the state of an earlier time', async () => {
    rest.gateway.replies.push(map({ set: ':3\r\n', deleted: ':1\r\n' }));
    const { status, body } = await rest.post(`${STORE}/restore`, { to: '-1h', match: 'user:*', dry_run: true });
    expect([status, body]).toEqual([200, { set: 3, deleted: 1 }]);
    expect(lastCommand()).toEqual(['RESTORE-TO', '-1h', 'MATCH', 'user:*', 'DRYRUN']);
    expect((await rest.post(`${STORE}/restore`, { to: '-1h' })).status).toBe(400);
    expect((await rest.post('/api/v1/stores/none/restore', { to: '-1h', match: '*' })).status).toBe(404);
  });

  it('lists a page of changes, with a flush and a key that is not UTF-8', async () => {
    const flush = map({ key: '_\r\n', cause: bulk('cleared') });
    const change = map({ key: bulk('\u00ff'), value: bulk('v'), user: bulk('ada'), name: bulk('') });
    rest.gateway.replies.push(`*2\r\n${bulk('7.a')}*2\r\n${flush}${change}`, `*2\r\n${bulk('0')}*0\r\n`);
    const filters = 'match=u*&from=-1h&until=-1m&user=ada&addr=10.0.0.7&name=&count=5';
    expect(await (await rest.fetch(`${STORE}/history?${filters}&database=3`)).json()).toEqual({
      cursor: '7.a',
      changes: [
        { key: null, cause: 'cleared' },
        { key: '/w==', key_encoding: 'base64', value: 'dg==', user: 'ada', name: '' },
      ],
    });
    expect(lastCommand().join()).toBe(
      'HISTORY-SCAN,0,MATCH,u*,FROM,-1h,UNTIL,-1m,USER,ada,ADDR,10.0.0.7,NAME,,COUNT,5',
    );
    expect(rest.gateway.executed.at(-1)?.options.database).toBe(3);
    expect(await (await rest.fetch(`${STORE}/history?cursor=7.a`)).json()).toEqual({ cursor: null, changes: [] });
    expect(lastCommand()).toEqual(['HISTORY-SCAN', '7.a']);
  });

  it.each(['count=1001', 'cursor=', 'user=a&user=b', 'usr=a', 'database=16'])('refuses the query %s', async (query) => {
    const response = await rest.fetch(`${STORE}/history?${query}`);
    const detail = expect.stringContaining(query.split('=')[0]);
    expect([response.status, await response.json()]).toMatchObject([400, { detail }]);
  });

  it.each([
    ['2027-01-01T12:00:00.5+01:00', '2027-01-01T12:00:00.5+01:00'],
    ['2027-01-01+12:00:00%20+0100', '2027-01-01 12:00:00 +0100'],
    ['20270101T120000+01', '20270101T120000+01'],
    ['2027-01-01+12:00', '2027-01-01 12:00'],
  ])('reads the time %s in a URL', async (typed, time) => {
    rest.gateway.replies.push(`*2\r\n${bulk('0')}*0\r\n`, bulk('v'));
    await rest.fetch(`${STORE}/history?from=${typed}&until=${typed}`);
    expect(lastCommand()).toEqual(['HISTORY-SCAN', '0', 'FROM', time, 'UNTIL', time]);
    await rest.fetch(`${STORE}/keys/k?at=${typed}`);
    expect(lastCommand()).toEqual(['GETAT', 'k', time]);
  });

  it('erases earlier versions', async () => {
    rest.gateway.replies.push(map({ forgotten: ':1\r\n', forgotten_keys: `*1\r\n${bulk('u1')}` }));
    const { status, body } = await rest.post(`${STORE}/forget?database=2`, { match: 'u*', dry_run: true });
    expect([status, body]).toEqual([200, { forgotten: 1, forgotten_keys: ['u1'] }]);
    for (const bad of [{}, { match: '*', dryrun: true }])
      expect((await rest.post(`${STORE}/forget`, bad)).status).toBe(400);
    expect(lastCommand().join(' ')).toBe('HISTORY-FORGET MATCH u* DRYRUN');
    expect(rest.gateway.executed.at(-1)?.options.database).toBe(2);
  });

  it('undoes the selected changes', async () => {
    rest.gateway.replies.push(map({ conflicts: ':1\r\n', conflict_keys: `*1\r\n${bulk('u1')}` }));
    const selection = { match: 'u*', name: 'job', addr: null, user: 'ada', until: '-1m', from: '-1h' };
    const { status, body } = await rest.post(`${STORE}/undo?database=2`, { ...selection, dry_run: true });
    expect([status, body]).toEqual([200, { conflicts: 1, conflict_keys: ['u1'] }]);
    expect(lastCommand().join(' ')).toBe('UNDO FROM -1h UNTIL -1m USER ada NAME job MATCH u* DRYRUN');
    expect(rest.gateway.executed.at(-1)?.options.database).toBe(2);
    expect((await rest.post('/api/v1/stores/none/undo', selection)).status).toBe(404);
  });

  it.each([{ from: undefined }, { match: undefined }, { until: 5 }, { usr: 'ada' }, { dry_run: 'true' }])(
    'refuses an undo with %o, and runs nothing',
    async (fault) => {
      const executed = rest.gateway.executed.length;
      const { status, body } = await rest.post(`${STORE}/undo`, { from: '-1h', match: '*', ...fault });
      expect([status, body]).toMatchObject([400, { detail: expect.stringContaining(Object.keys(fault)[0]) }]);
      expect(rest.gateway.executed).toHaveLength(executed);
    },
  );
});
