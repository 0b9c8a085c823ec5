import { SimRng } from '#libs/testing/simulator';
import { ILLNESSES } from '../illness/illness.js';
import { exposuresOf, Plan, STEP_NAMES } from './plan.js';

const CAST = { storage: ['s1', 's2', 's3'], coordinators: ['c1', 'c2', 'c3'], gateways: ['g1', 'g2'], newcomer: 's4' };
const newPlan = (): Plan => new Plan(CAST, ['n1', 'n2', 'n3'], new SimRng(1));

describe('Plan', () => {
  it('kills and pauses each role, and joins, drains and restarts everything, one fault at a time', () => {
    const episodes = [...newPlan().episodes({ steps: STEP_NAMES, faultEverySeconds: 120, once: true }, () => 0)];
    const faults = episodes.map(({ faults }) =>
      faults.map(({ kind, targets }) => `${kind} ${targets.map((id) => id.replace(/\d/, '')).join('')}`).join(),
    );
    const signals = ['kill', 'pause'].flatMap((kind) =>
      ['n', 'leader', 'follower', 's', 'g'].map((role) => `${kind} ${role}`),
    );
    const illnesses = [...ILLNESSES.map(() => 'ill s'), 'ill leader', 'ill busiest'];
    expect(faults.sort()).toEqual(
      [
        ...signals,
        ...illnesses,
        'archiver ',
        'prefixes g',
        'prefixes g',
        'join s',
        'drain s',
        'roll nnncccsssgg',
      ].sort(),
    );
  });

  it.each(ILLNESSES)('gives %s to exactly the storage nodes that are prepared for it', (illness) => {
    const episodes = newPlan().episodes({ steps: [illness], faultEverySeconds: 120, once: false }, () => 0);
    const hit = new Set(CAST.storage.flatMap(() => episodes.next().value.faults[0].targets));
    expect(exposuresOf([illness], CAST)).toEqual([{ illness, targets: [...hit].sort() }]);
  });

  it('begins the faults a period apart, and leaves a short calm after a longer fault', () => {
    let nowMs = 0;
    const episodes = newPlan().episodes({ steps: ['join'], faultEverySeconds: 120, once: false }, () => nowMs);
    const starts = [10_000, 200_000, 10_000, 10_000].map((faultMs) => {
      const startMs = nowMs + episodes.next().value.calmMs;
      nowMs = startMs + faultMs;
      return startMs;
    });
    expect(starts).toEqual([60_000, 180_000, 383_000, 503_000]);
  });
});
