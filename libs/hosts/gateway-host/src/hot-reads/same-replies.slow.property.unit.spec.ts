// A gateway that answers hot reads has the replies of one that does not, whatever is written.
import fc from 'fast-check';
import { ALL_COMMANDS } from '#libs/commands';
import { explorationSize } from '../../../../../test/support/long-run.js';
import { FAMILIES, GENERIC, PLACEHOLDERS, rowsOf, SCRIPT_WORDS } from '../pipeline-commands.support.spec.js';
import { hotRig } from './hot-rig.support.spec.js';

const RUNS = explorationSize({ short: 2, long: 100 });
const WRITES_PER_RUN = 12;
const READS_PER_WRITE = 4;
const ROWS = new Map(ALL_COMMANDS.map((command) => [command.name, command]));
const KEPT = ALL_COMMANDS.filter((command) => command['dependsOnlyOnValue']).map(({ name }) => name);
const GENERIC_WRITES = rowsOf(GENERIC).filter(({ name }) =>
  /^(del|unlink.*|rename.*|p?expire|persist|copy|move|flushdb|multi|watch|client.reply)$/.test(name),
);

const keysOf = (family: string) => ['a', 'b'].map((name) => `${family}:${name}`);
const rowsIn = (family: string) => rowsOf(FAMILIES[family].templates);
const readsIn = (family: string) => rowsIn(family).filter(({ name }) => KEPT.includes(name) || name === 'mget');
const writesIn = (family: string) =>
  rowsIn(family).filter(
    ({ name }) => name === 'eval' || (ROWS.get(name).flags.includes('write') && !name.startsWith('ft')),
  );
const FAMILY_NAMES = Object.keys(FAMILIES).filter((family) => readsIn(family).length > 0);

/** Returns the commands of one of the row's templates. */
function commandsOf({ name, forms }, family: string, pick): string[][] {
  const commands = [name.split('|')];
  for (const word of pick(forms).split(' ').filter(Boolean)) {
    if (word === ';') commands.push([]);
    else if (word === '$c') commands.at(-1).push(...commandsOf(pick(writesIn(family)), family, pick)[0]);
    else if (word === '@') commands.at(-1).push(pick(keysOf(family)));
    else commands.at(-1).push(SCRIPT_WORDS[word] ?? pick(PLACEHOLDERS[word] ?? [word]));
  }
  return commands;
}

let rig: ReturnType<typeof hotRig>;
let plain: ReturnType<typeof rig.cluster.client>;
beforeAll(() => {
  rig = hotRig();
  rig.cluster.addGateway('g3', { hotReadBytes: 0 });
  rig.cluster.advance(500);
  plain = rig.cluster.client('g3');
});

function create(family: string): void {
  rig.cluster.network.release();
  rig.cluster.network.published.length = 0;
  const lines = keysOf(family).flatMap((key) => FAMILIES[family].create.map((line) => line.replace('@', key)));
  rig.writer.call('flushall', 'select 0', ...lines);
  rig.cluster.advance(200);
}

it('has a template for every read that may be kept', () => {
  const drawn = FAMILY_NAMES.flatMap(readsIn).map(({ name }) => name);
  expect(KEPT.filter((name) => !drawn.includes(name))).toEqual([]);
});

describe.each(FAMILY_NAMES)('the reads of a %s', (family) => {
  it('are answered by the gateway, and count as hits or misses as they do at a node', () => {
    create(family);
    const counted = (client, words) => {
      const counts = () => [rig.info('keyspace_hits'), rig.info('keyspace_misses')];
      const before = counts();
      return [words.join(' '), client.call(words), counts().map((count, i) => count - before[i])];
    };
    for (const row of readsIn(family)) {
      const [words] = commandsOf(row, family, (list) => list[0]);
      for (const read of [words, words.with(1, 'missing')]) {
        if (plain.call(read).startsWith('-')) continue;
        rig.heat(read);
        expect(counted(rig.reader, read)).toEqual(counted(plain, read));
      }
    }
  });

  it('have the replies of a gateway that keeps none', () => {
    const { cluster, reader, writer, gateways, finish } = rig;
    const hitsBefore = gateways[0].statistics.hotReads;
    const check = (random): void => {
      const pick = (list) => list[random(fc.nat, list.length - 1)];
      create(family);
      for (let step = 0; step < WRITES_PER_RUN; step++) {
        const setUp = [`hello ${pick([2, 3])}`, `select ${pick([0, 0, 0, 1])}`];
        for (const client of [reader, writer, plain]) client.call(...setUp);
        const reads = Array.from({ length: READS_PER_WRITE }, () =>
          commandsOf(pick(readsIn(family)), family, pick),
        ).flat();
        const write = commandsOf(pick(pick([writesIn(family), writesIn(family), GENERIC_WRITES])), family, pick);
        const shown = (replies: string) => [write.join(' ; ').slice(0, 200), reads.join(' ; '), replies];
        const expectSame = () =>
          expect(shown(reads.map((read) => reader.call(read)).join(''))).toEqual(shown(plain.call(...reads)));
        cluster.advance(160);
        for (let round = 0; round < 4; round++) expectSame();
        if (pick([true, false])) {
          reader.post(...write, ...reads);
          const replies = finish(reader);
          const wanted = plain.call(...reads);
          expect(shown(replies.slice(-wanted.length))).toEqual(shown(wanted));
        } else {
          rig.onRevocations(() => 'keep');
          writer.call(...write);
          if (writer.session.schedule.isSettled && !writer.session.schedule.isStalled) expectSame();
          cluster.network.release();
          finish(writer);
        }
        expectSame();
      }
    };
    // The cluster keeps its leases from run to run, so a failure cannot be shrunk.
    fc.assert(fc.property(fc.noBias(fc.gen()), check), { numRuns: RUNS, endOnFailure: true });
    for (const client of [reader, plain]) client.call('hello 2', 'select 0');
    expect(gateways[0].statistics.hotReads - hitsBefore).toBeGreaterThan(RUNS * WRITES_PER_RUN);
  });
});
