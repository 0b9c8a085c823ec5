// EXEC after the primary that has registered its watched keys has failed.
import { coordinatorRig, execReply, multi } from './coordinator-rig.support.spec.js';

const DONE = '*1\r\n:1\r\n';
const NIL = '*-1\r\n';
const UNKNOWN = expect.stringMatching(/^-EXECABORT .*unknown whether a watched key/);
const members = Array.from({ length: 600 }, (_, i) => `member-${i}`).join(' ');

function start(consistency: string) {
  const rig = coordinatorRig({ store: { consistency } });
  const [key, far] = rig.keys;
  const writer = rig.cluster.client('g2');
  const write = (command: string) => expect(writer.call(command)).toMatch(/^[^-]/);
  const watch = (name: string) => {
    const client = rig.cluster.client();
    expect(client.call(`WATCH ${name}`)).toBe('+OK\r\n');
    return (counter = `${name}:runs`) => execReply(client.call(...multi(`INCR ${counter}`)));
  };
  const failOver = () => {
    const primary = rig.primaryOf(key);
    rig.cutOff(primary);
    rig.release();
    rig.until(() => rig.primaryOf(key) !== primary);
    rig.cluster.advance(1_000);
  };
  return { rig, tag: `{${key}}`, far, writer, write, watch, failOver };
}

describe('EXEC after a failover', () => {
  it('is nil only if a watched key has changed', () => {
    const { tag, far, write, watch, failOver } = start('quorum');
    const kinds = [
      [undefined, 'SET % 1'],
      ['SET % 1', 'SET % 1'],
      ['SET % 1', 'DEL %'],
      ['SET % 1', 'EXPIRE % 1000'],
      ['SET % 1', 'SETRANGE % 0 2'],
      ['HSET % a 1', 'HSET % a 2'],
      ['HSET % a 1', 'HEXPIRE % 1000 FIELDS 1 a'],
      [`SADD % ${members}`, 'SREM % member-1'],
      [`RPUSH % ${members}`, 'LSET % 300 other'],
      ['JSON.SET % $ {"a":1}', 'JSON.NUMINCRBY % $.a 1'],
    ];
    const cases = ['never', 'before', 'after'].flatMap((when) =>
      kinds.map(([create, change], i) => {
        const name = `${tag}${when}${i}`;
        if (create !== undefined) write(create.replace('%', name));
        return { name, when, change: change!.replace('%', name), here: watch(name), across: watch(name) };
      }),
    );
    for (const { when, change } of cases) if (when === 'before') write(change);
    failOver();
    for (const { when, change } of cases) if (when === 'after') write(change);
    expect(cases.map(({ name, here, across }) => [name, here(), across(`{${far}}${name}`)])).toEqual(
      cases.map(({ name, when }) => (when === 'never' ? [name, DONE, DONE] : [name, NIL, NIL])),
    );
  });

  it('fails for a key whose lost version has been given out again', () => {
    const { rig, tag, writer, write, watch, failOver } = start('one');
    const tagOf = (name: string) => /[\da-f]{4}-[\da-f]{16}/.exec(writer.call(`HC.GET ${name}`))?.[0];
    write(`SET ${tag}kept 1`);
    write(`XADD ${tag}stream 1 a 1`);
    rig.cluster.advance(100);
    rig.cluster.network.rule = ({ subject }) => (subject.includes('.rep.') ? 'drop' : 'deliver');
    for (let i = 0; i < 8; i++) write(`SET ${tag}lost 1`);
    const lostTag = tagOf(`${tag}lost`);
    const execs = ['kept', 'lost', 'stream'].map((name) => watch(tag + name));
    failOver();
    expect(tagOf(`${tag}lost`)).toBeUndefined();
    write(`XGROUP CREATE ${tag}stream group 0`);
    // Each write has two records, and the new epoch has one. This adds three.
    write(`MSET ${tag}a 1 ${tag}b 1`);
    for (let i = 0; i < 8 && tagOf(`${tag}lost`) !== lostTag; i++) write(`SET ${tag}lost 1`);
    expect(tagOf(`${tag}lost`)).toBe(lostTag);
    expect(execs.map((exec) => exec())).toEqual([DONE, UNKNOWN, UNKNOWN]);
  });

  it('commits an attempt that is repeated after its watches have ended', () => {
    const { rig, tag, far, write } = start('quorum');
    const client = rig.cluster.client();
    write(`SET ${far} 1`);
    client.call(`WATCH ${far}`);
    const isHit = rig.interceptOnce('re:release', 'drop');
    client.post(...multi(`INCR ${tag}runs`));
    rig.cluster.advance(10_000);
    expect([execReply(client.socket.take()), isHit()]).toEqual([DONE, true]);
  });
});
