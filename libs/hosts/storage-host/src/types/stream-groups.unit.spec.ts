// Consumer groups are part of their stream, so they are logged, replicated and notified like its entries.
import { latin1Text } from '#libs/foundation/kernel';
import { PublicationsReader } from '#libs/protocol/wire';
import { SUBJECTS } from '../storage-bench.support.spec.js';
import { PARTITION } from './collections.support.spec.js';
import { ContractRig, NODES, textOf } from './contract-rig.support.spec.js';

const STREAM = { name: 'stream', add: (ids) => ids.map((id) => ['xadd', `${id}`, 'f', textOf(id)]) };

/** Runs a line in which KEY stands for the rig's key. */
function run(rig, line) {
  const command = line.split(' ').map((word) => (word === 'KEY' ? rig.key : word));
  const { id } = rig.bench.table.byName(command[0] === 'xgroup' ? `xgroup|${command[1]}` : command[0]);
  return rig.run({ command, partition: PARTITION, commandId: id })[0];
}

describe('consumer groups', () => {
  it.each([5, 100])('of a stream with %i entries survive a restart and a failover', (entries) => {
    const rig = new ContractRig(STREAM, entries, NODES, { replicas: 3 });
    run(rig, 'xgroup create KEY g 0');
    run(rig, 'xreadgroup group g a count 3 streams KEY >');
    run(rig, 'xack KEY g 1');
    run(rig, 'xclaim KEY g b 0 3');
    const state = rig.state('s1');
    const pending = run(rig, 'xpending KEY g');
    expect(pending).toMatch(/^\*4\r\n:2\r\n.*2-0.*3-0.*a.*b/s);
    rig.bench.kill('s1');
    rig.restart('s2');
    rig.lead('s2');
    expect([rig.state('s2'), rig.state('s3')]).toEqual([state, state]);
    expect(run(rig, 'xpending KEY g')).toBe(pending);
    expect(run(rig, 'xreadgroup group g a count 1 streams KEY >')).toContain('\r\n4-0\r\n');
  });

  it('send the keyspace notifications that Redis sends', () => {
    const rig = new ContractRig(STREAM, 3, ['s1']);
    const { bench } = rig;
    rig.host('s1').notifyKeyspaceEvents('Kt', bench.network.bus());
    const expected = {
      'xgroup create KEY g 0': ['xgroup-create'],
      'xgroup createconsumer KEY g a': ['xgroup-createconsumer'],
      'xreadgroup group g a count 1 streams KEY >': [],
      'xreadgroup group g b streams KEY >': ['xgroup-createconsumer'],
      'xack KEY g 1': [],
      'xclaim KEY g a 0 2': [],
      'xautoclaim KEY g c 0 0': ['xgroup-createconsumer'],
      'xgroup setid KEY g 0': ['xgroup-setid'],
      'xgroup delconsumer KEY g c': ['xgroup-delconsumer'],
      'xgroup destroy KEY g': ['xgroup-destroy'],
      'xdel KEY 1': ['xdel'],
      'xtrim KEY maxlen 9': [],
      'xadd KEY maxlen 0 9 f v': ['xadd', 'xtrim'],
      'xsetid KEY 20': ['xsetid'],
    };
    for (const line of Object.keys(expected)) run(rig, line);
    bench.time.advance(100);
    const names = [];
    const reader = new PublicationsReader();
    for (const frame of bench.network.payloadsOf(SUBJECTS.keyspaceEvents)) {
      reader.open(frame);
      while (reader.advance()) names.push(latin1Text(frame, reader.messageOffset, reader.messageLength));
    }
    expect(names).toEqual(Object.values(expected).flat());
  });
});
