import { ReadDemand } from './read-demand.js';

/** Reads 16 keys in turn, and writes all of them after each `readsPerWrite` rounds. Returns the shares of the reads. */
function play(demand: ReadDemand, reads: number, readsPerWrite: number) {
  const leased = new Set<number>();
  let [hits, revocations] = [0, 0];
  for (let round = 1; round <= reads / 16; round++) {
    for (let key = 0; key < 16; key++) {
      if (leased.has(key)) {
        demand.onHit();
        hits++;
      } else if (demand.onMiss(key)) {
        leased.add(key);
        demand.restart(key);
      }
    }
    if (round % readsPerWrite !== 0) continue;
    demand.onRevoked(leased.size);
    revocations += leased.size;
    leased.clear();
  }
  return { hits: hits / reads, revocations: revocations / reads };
}

describe('the demand for leases', () => {
  it('causes few revocations if the hottest keys are written after every 8 reads', () => {
    const demand = new ReadDemand();
    play(demand, 200_000, 8);
    expect(play(demand, 400_000, 8).revocations).toBeLessThan(0.002);
  });

  it('leases keys that are seldom written, also after a time of many writes', () => {
    const demand = new ReadDemand();
    play(demand, 200_000, 8);
    play(demand, 400_000, 500);
    expect(play(demand, 200_000, 500).hits).toBeGreaterThan(0.9);
  });
});
