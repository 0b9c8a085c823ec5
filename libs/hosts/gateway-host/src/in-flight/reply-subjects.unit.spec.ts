import fc from 'fast-check';
import { NO_FRAME, ReplySubjects } from './reply-subjects.js';

function send(subjects, sequence) {
  subjects.reuseFor(sequence);
  return Number(subjects.optionsFor(sequence).replyTo);
}

describe('ReplySubjects', () => {
  it('reuses the subject of an answered frame, within a bounded distance', () => {
    const subjects = new ReplySubjects('');
    const tokens = [1, 2, 100_000, 100_001].map((sequence) => {
      const token = send(subjects, sequence);
      subjects.release(sequence, true);
      return token;
    });
    expect(tokens).toEqual([1, 1, 1, 100_001]);
    expect(subjects.optionsFor(NO_FRAME).replyTo).toBe('0');
  });

  it('attributes a notice to its own frame, or to none if that has been abandoned', () => {
    const end = fc.record({ index: fc.nat(2), hasArrived: fc.boolean() });
    fc.assert(
      fc.property(fc.array(fc.option(end, { freq: 2 }), { size: 'medium' }), (steps) => {
        const subjects = new ReplySubjects('');
        const inFlight = [];
        const abandoned = [];
        for (const [i, step] of steps.entries()) {
          if (step === null) inFlight.push({ sequence: i + 1, token: send(subjects, i + 1) });
          for (const frame of step === null ? [] : inFlight.splice(step.index, 1)) {
            subjects.release(frame.sequence, step.hasArrived);
            if (!step.hasArrived) abandoned.push(frame);
          }
          const sequences = inFlight.map(({ sequence }) => sequence);
          expect(inFlight.map(({ token }) => subjects.sequenceOf(token))).toEqual(sequences);
          expect(abandoned.filter(({ token }) => sequences.includes(subjects.sequenceOf(token)))).toEqual([]);
        }
      }),
    );
  });
});
