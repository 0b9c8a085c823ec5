/** The notifications of JSON commands and their effect on WATCH. The expected events follow the source of RedisJSON. */
import { formed } from '../whole-stack.support.spec.js';

describe.each([
  ['a small document', 1],
  ['a large document', 20_000],
])('%s', (_, length) => {
  const text = JSON.stringify({ n: 1, s: 'x', list: [1], empty: [], filler: 'x'.repeat(length) });
  let cluster: ReturnType<typeof formed>;
  beforeAll(() => {
    cluster = formed();
    // Only the classes of modules and of generic commands are enabled.
    for (const { host, buses } of cluster.storage.values()) host.notifyKeyspaceEvents('Kdg', buses[1]);
  });

  it.each([
    ['JSON.DEL k', ['json.del']],
    ['JSON.FORGET k $', ['json.del']],
    ['JSON.DEL k $.*', ['json.del']],
    ['DEL k', ['del']],
    ['JSON.SET k $.n 1', ['json.set']],
    ['JSON.MSET k $.n 1 other $ 1', ['json.mset']],
    ['JSON.MERGE k $ {}', ['json.merge']],
    ['JSON.MERGE k $ {"none":null}', ['json.merge']],
    ['JSON.NUMINCRBY k $.n 0', ['json.numincrby']],
    ['JSON.STRAPPEND k $.s ""', ['json.strappend']],
    ['JSON.ARRTRIM k $.list 0 -1', ['json.arrtrim']],
    ['JSON.ARRPOP k .empty', ['json.arrpop']],
    ['JSON.ARRPOP k $.empty', []],
    ['JSON.CLEAR k $.empty', []],
    ['JSON.DEL k $.none', []],
  ])('reports %s as %j, alone and in a transaction', (line, events) => {
    const words = line.split(' ');
    for (const commands of [[words], ['MULTI', words, 'MSET a 1 b 2 c 3', 'EXEC']]) {
      const [writer, watcher, listener] = [cluster.client(), cluster.client(), cluster.client()];
      writer.call(['JSON.SET', 'k', '$', text]);
      listener.call('SUBSCRIBE __keyspace@0__:k');
      watcher.call('WATCH k');
      writer.call(...commands);
      expect(Array.from(listener.socket.take().matchAll(/:k\r\n.*\r\n(.*)/g), ([, name]) => name)).toEqual(events);
      expect(watcher.call('MULTI', 'EXISTS k', 'EXEC').endsWith('*-1\r\n')).toBe(events.length > 0);
    }
  });
});
