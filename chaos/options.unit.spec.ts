import { UsageError } from '../bench/lib/flags.js';
import { inRoot } from '../bench/lib/root.js';
import { parseChaosOptions, repetitionOf, withoutSlowDisks } from './options.js';
import { ILLNESS_STEPS, STEP_NAMES } from './production/plan.js';

const NOW = new Date('2026-01-31T12:00:00Z');

describe('the flags of chaos', () => {
  it('default to the faults that need no privileges', () => {
    expect(parseChaosOptions(['--seed', '17'], NOW)).toEqual({
      minutes: 5,
      once: false,
      seed: 17,
      faults: ['kill', 'pause', 'nats', 'join', 'drain', 'busy'],
      storage: 3,
      coordinators: 3,
      gateways: 2,
      keys: 64,
      clients: 16,
      transfers: 4,
      copies: 1,
      store: 'default',
      carrier: false,
      tiered: false,
      results: inRoot('data', 'chaos', '2026-01-31T12-00-00-17'),
    });
  });

  it('accept fractions of a minute and lists of faults', () => {
    const options = parseChaosOptions(['--minutes', '0.25', '--faults', 'disk,kill', '--results', '/tmp/x']);
    expect(options).toMatchObject({ minutes: 0.25, faults: ['kill', 'disk'], results: '/tmp/x' });
  });

  it.each([
    [['--minutes', '0'], /--minutes 0/],
    [['--minutes', 'soon'], /--minutes soon/],
    [['--faults', 'kill,meteor'], /--faults kill,meteor: allowed are kill, pause,/],
    [['--faults', 'disk,memory'], /memory writes more than the small disks/],
    [['--faults', 'kill,carrier'], /carrier needs --carrier/],
    [['--storage', '0'], /--storage 0/],
    [['--coordinators', '2'], /--coordinators 2: allowed are 1, 3 and 5/],
    [['--rate', '100'], /--rate needs --production/],
    [['--production', '--copies', '1'], /--copies cannot be combined with --production/],
    [['--production', '--faults', 'disk'], /--faults disk: allowed are kill-storage,/],
    [['--store', 'safe'], /--store safe: allowed are default, durable, one/],
    [['--store', 'durable'], /--store durable: needs --copies 3/],
    [['--store', 'one', '--copies', '2'], /--store one: keys are linearizable only/],
    [['--store', 'one', '--faults', 'kill,io'], /--store one: keys are linearizable only/],
    [['--store', 'one', '--production'], /--store one: keys are linearizable only/],
    [['--seed', '0x7'], /--seed 0x7/],
  ])('refuse %j', (args, message) => {
    expect(() => parseChaosOptions(args)).toThrow(UsageError);
    expect(() => parseChaosOptions(args)).toThrow(message);
  });

  it('default to an hour with three replicas in a production run', () => {
    const options = parseChaosOptions(['--production', '--seed', '3', '--faults', 'roll', '--once']);
    expect(options).toMatchObject({
      minutes: 60,
      copies: 3,
      store: 'durable',
      once: true,
      production: { steps: ['roll'] },
    });
    expect(repetitionOf(options)).toBe(
      'npm run chaos -- --seed 3 --minutes 60 --production --rate 300 --fault-every 120 --faults roll --once',
    );
  });

  it('fit all illnesses into a production run of five minutes', () => {
    const { production } = parseChaosOptions(['--production', '--minutes', '5', '--faults', 'illnesses']);
    expect(production).toMatchObject({ steps: ILLNESS_STEPS, faultEverySeconds: 28 });
  });

  it('leave time for the restart of all processes in a production run of 15 minutes', () => {
    const { steps, faultEverySeconds } = parseChaosOptions(['--production', '--minutes', '15']).production!;
    expect(steps.length * faultEverySeconds + 135).toBeLessThan(15 * 60);
  });

  it('lose only the disk faults if disks cannot be slowed', () => {
    const options = withoutSlowDisks(parseChaosOptions(['--production']));
    const skipped = STEP_NAMES.filter((step) => options.production?.steps.includes(step) !== true);
    expect(skipped.toSorted()).toEqual(['hung-disk', 'hung-leader-disk', 'hung-sync', 'slow-disk']);
    expect(repetitionOf(options)).toContain('--faults kill-storage,');
  });

  it('are reproduced in the command that repeats the run', () => {
    const args = ['--seed', '17', '--minutes', '0.5', '--faults', 'kill,partition', '--storage', '4'];
    expect(repetitionOf(parseChaosOptions(args))).toBe(
      'npm run chaos -- --seed 17 --minutes 0.5 --faults kill,partition --storage 4',
    );
    expect(repetitionOf(parseChaosOptions(['--seed', '3']))).toBe('npm run chaos -- --seed 3 --minutes 5');
    expect(repetitionOf(parseChaosOptions(['--seed', '3', '--carrier']))).toMatch(/ --carrier$/);
    expect(repetitionOf(parseChaosOptions(['--store', 'one']))).toMatch(/ --store one$/);
    expect(repetitionOf(parseChaosOptions(['--production', '--store', 'default']))).toMatch(/ --store default$/);
  });
});
