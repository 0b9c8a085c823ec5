import { CleaningPace } from './cleaning-pace.js';

describe('CleaningPace', () => {
  const idle = () => {
    const engine = { usedBytes: 9_000, reclaimableBytes: 100, hasUpkeep: false, searches: 0, reclaim: () => 0 };
    engine.reclaim = () => (engine.searches++, 0);
    const pace = new CleaningPace(engine);
    const searchesIn = (sweeps) => {
      engine.searches = 0;
      for (let i = 0; i < sweeps; i++) pace.sweep(4);
      return engine.searches;
    };
    searchesIn(100);
    return { engine, searchesIn };
  };

  it('seldom searches an idle store', () => {
    expect(idle().searchesIn(640)).toBe(10);
  });

  it.each([{ usedBytes: 8_000 }, { reclaimableBytes: 200 }, { hasUpkeep: true }])('resumes at %j', (change) => {
    const { engine, searchesIn } = idle();
    Object.assign(engine, change);
    expect(searchesIn(10)).toBe(10);
  });
});
