import fc from 'fast-check';
import { quotaCores } from './machine-size.js';
import { MAX_PROCESSES, MIB, peakBytes, sizeCluster, type SizeConstraints } from './sizing.js';

const GIB = 1024 * MIB;
const sizing = (cores: number, memoryBytes: number, constraints: Partial<SizeConstraints> = {}) =>
  sizeCluster({ cores, memoryBytes }, { coordinators: 1, runsNats: true, ...constraints });

describe('sizeCluster', () => {
  it.each([
    [1, 1, 1],
    [2, 1, 1],
    [4, 2, 1],
    [8, 4, 2],
    [16, 7, 4],
    [32, 15, 9],
    [512, 64, 64],
  ])('divides %i cores into %i gateways and %i storage nodes', (cores, gateways, storage) => {
    expect(sizing(cores, 256 * GIB).size).toMatchObject({ gateways, storage });
  });

  it('leaves no cores for a NATS server that it does not start', () => {
    expect(sizing(16, 64 * GIB, { runsNats: false }).size).toMatchObject({ gateways: 10, storage: 6 });
  });

  it('divides 60 % of the memory among the storage nodes, or what the processes leave', () => {
    expect(sizing(16, 40 * GIB).size.nodeMemoryBytes).toBe(6 * GIB);
    expect(sizing(2, GIB).size.nodeMemoryBytes).toBe(234 * MIB);
  });

  it('runs fewer processes if memory is short', () => {
    expect(sizing(64, 4 * GIB)).toMatchObject({ fits: true, size: { gateways: 1, storage: 3 } });
    expect(sizing(64, 512 * MIB)).toMatchObject({ fits: false, neededBytes: 769 * MIB });
  });

  it.each([8, 10, 64])('gives a new folder on %i cores at least the replicas of the smaller reserve', (cores) => {
    for (let mib = 800; mib < 8_000; mib += 25) {
      const earlier = sizing(cores, mib * MIB, { reservesPeak: false }).size.storage;
      expect(sizing(cores, mib * MIB).size.storage).toBeGreaterThanOrEqual(Math.min(3, earlier));
    }
  });

  it('runs as many storage nodes as the replication factor needs', () => {
    expect(sizing(2, 8 * GIB, { minStorage: 3 }).size.storage).toBe(3);
  });

  it('keeps a previous memory limit while it fits', () => {
    const previous = { storage: 2, minNodeMemoryBytes: 3 * GIB };
    expect(sizing(8, 8 * GIB, previous)).toMatchObject({ fits: true, size: { nodeMemoryBytes: 3 * GIB } });
    expect(sizing(8, 20 * GIB, previous).size.nodeMemoryBytes).toBe(6 * GIB);
    expect(sizing(8, 6 * GIB, previous).fits).toBe(false);
  });

  it('never overrides a given value or overcommits the memory', () => {
    const count = fc.option(fc.integer({ min: 1, max: MAX_PROCESSES }), { nil: undefined });
    const memory = fc.integer({ min: 1, max: 4096 }).map((units) => units * 64 * MIB);
    const given = fc.record({
      gateways: count,
      storage: count,
      nodeMemoryBytes: fc.option(memory, { nil: undefined }),
    });
    fc.assert(
      fc.property(fc.integer({ min: 1, max: 512 }), memory, given, (cores, memoryBytes, constraints) => {
        const { fits, size } = sizing(cores, memoryBytes, constraints);
        for (const name of ['gateways', 'storage', 'nodeMemoryBytes'] as const) {
          expect(size[name]).toBe(constraints[name] ?? size[name]);
          expect(Number.isInteger(size[name]) && size[name] > 0).toBe(true);
        }
        if (!fits || constraints.nodeMemoryBytes !== undefined) return;
        expect(peakBytes(size, { coordinators: 1, runsNats: true })).toBeLessThanOrEqual(memoryBytes);
      }),
    );
  });
});

describe('quotaCores', () => {
  it.each([
    [{ 'cpu.max': '400000 100000\n' }, 4],
    [{ 'cpu.max': '250000 100000\n' }, 2],
    [{ 'cpu.max': '50000 100000\n' }, 1],
    [{ 'cpu.max': 'max 100000\n' }, Infinity],
    [{ 'cpu/cpu.cfs_quota_us': '300000\n', 'cpu/cpu.cfs_period_us': '100000\n' }, 3],
    [{ 'cpu/cpu.cfs_quota_us': '-1\n', 'cpu/cpu.cfs_period_us': '100000\n' }, Infinity],
    [{}, Infinity],
  ])('reads %j as %d', (files: Record<string, string>, cores) => {
    expect(quotaCores((file) => files[file] ?? '')).toBe(cores);
  });
});
