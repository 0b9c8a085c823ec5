import { chooseSize, type SizeFacts } from './choose-size.js';
import { parseClusterOptions, type ClusterFlags } from './cluster-options.js';
import { MIB } from './sizing.js';

const GIB = 2 ** 30;
const CONTEXT = { serviceFlags: [], natsUrl: undefined, workingDirectory: '/app', clusterCommand: 'cluster' };
const choose = (flags: ClusterFlags, facts: Partial<SizeFacts> = {}) =>
  chooseSize(parseClusterOptions(flags, CONTEXT), {
    machine: { cores: 16, memoryBytes: 40 * GIB },
    stored: undefined,
    configuredNodeBytes: undefined,
    sharingProblem: undefined,
    ...facts,
  });

describe('chooseSize', () => {
  it('keeps the defaults without --auto', () => {
    const { options, notes } = choose({});
    expect(options).toMatchObject({ gateways: 1, storage: 3, sharedPort: false });
    expect([options.nodeMemoryBytes, notes]).toEqual([undefined, []]);
  });

  it('says what --auto chose', () => {
    expect(choose({ auto: true }).notes).toEqual([
      'Sized for 16 cores and 40960 MiB: 7 gateways on one port, 4 storage nodes with a memory limit of 6144 MiB each, replication factor 3',
    ]);
  });

  it('warns if the nodes together may need more memory than the machine has', () => {
    const machine = { cores: 2, memoryBytes: GIB };
    const stored = { storage: 1, lastWithData: 1, nodeMemoryBytes: 474 * MIB };
    expect(choose({ auto: true }, { machine, stored }).notes).toContainEqual(
      expect.stringContaining('may need 1303 MiB'),
    );
    expect(choose({ auto: true }, { machine }).notes).toEqual([expect.stringContaining('limit of 234 MiB')]);
    expect(choose({}, { configuredNodeBytes: 12 * GIB }).notes).toEqual([expect.stringContaining('may need')]);
    expect(choose({}, { configuredNodeBytes: 10 * GIB }).notes).toEqual([]);
  });

  it('warns if the replication factor exceeds the number of storage nodes', () => {
    const warning = expect.stringContaining('--rf 3 needs 3 storage nodes. With 2, each key has only 2 replicas');
    expect(choose({ storage: '2', rf: '3' }).notes).toEqual([warning]);
    expect(choose({ auto: true, storage: '2', rf: '3' }).notes).toContainEqual(warning);
    expect([choose({ storage: '2' }).notes, choose({ rf: '3' }).notes]).toEqual([[], []]);
  });

  it('lets flags and settings win', () => {
    const flags = { auto: true, gateways: '2', storage: '2', sharedPort: false };
    const expected = { gateways: 2, storage: 2, replicationFactor: 2, sharedPort: false, nodeMemoryBytes: GIB };
    expect(choose(flags, { configuredNodeBytes: GIB }).options).toMatchObject(expected);
  });

  it('uses separate ports if none can be shared, unless sharing was requested', () => {
    const facts = { sharingProblem: 'not here' };
    expect(choose({ auto: true }, facts).options.sharedPort).toBe(false);
    expect(choose({ auto: true }, facts).notes[1]).toBe('Each gateway has its own ports: not here');
    expect(() => choose({ sharedPort: true }, facts)).toThrow('--shared-port: not here');
  });

  it('checks the ports of the chosen size', () => {
    expect(choose({ auto: true, httpPort: '6380' }).options.httpPort).toBe(6380);
    expect(() => choose({ auto: true, httpPort: '6380', sharedPort: false })).toThrow('port 6380 is also that of');
  });

  it('refuses --auto with --join', () => {
    expect(() => choose({ auto: true, join: '1' })).toThrow('cannot be used with --join');
  });

  describe('on an existing data folder', () => {
    const stored = { storage: 6, lastWithData: 6, nodeMemoryBytes: 5 * GIB };

    it('keeps the storage nodes and their memory limit', () => {
      expect(choose({}, { stored }).options.storage).toBe(6);
      expect(choose({ auto: true }, { stored }).options).toMatchObject({ storage: 6, nodeMemoryBytes: 5 * GIB });
    });

    it.each([
      { release: '0.5.0', memoryMib: 1024, gateways: 1, storage: 1, limitMib: 474 },
      { release: '0.5.0', memoryMib: 4096, gateways: 5, storage: 3, limitMib: 819 },
      { release: 'this release', memoryMib: 1024, gateways: 1, storage: 1, limitMib: 234, reservesPeak: true },
      { release: 'this release', memoryMib: 1000, gateways: 1, storage: 1, limitMib: 234, reservesPeak: true },
    ])(
      'keeps the size that $release chose, with $memoryMib MiB',
      ({ memoryMib, gateways, storage, limitMib, reservesPeak }) => {
        const size = { storage, nodeMemoryBytes: limitMib * MIB };
        const machine = { cores: 64, memoryBytes: memoryMib * MIB };
        const facts = { machine, stored: { ...size, lastWithData: storage, reservesPeak } };
        expect(choose({ auto: true }, facts).options).toMatchObject({ ...size, gateways });
      },
    );

    it('adds storage nodes, but removes only those without a folder', () => {
      expect(choose({ storage: '7' }, { stored }).options.storage).toBe(7);
      expect(() => choose({ storage: '5' }, { stored })).toThrow('has the data of 6 storage nodes');
      expect(choose({ storage: '5' }, { stored: { ...stored, lastWithData: 5 } }).options.storage).toBe(5);
    });

    it('refuses a machine that is too small for the previous limit, unless a limit is set', () => {
      const facts = { stored, machine: { cores: 4, memoryBytes: 16 * GIB } };
      expect(() => choose({ auto: true }, facts)).toThrow('5120 MiB each, their previous limit, need');
      expect(choose({ auto: true }, { ...facts, configuredNodeBytes: GIB }).options.nodeMemoryBytes).toBe(GIB);
    });

    it('chooses no limit for data that was written without --auto', () => {
      const { options, notes } = choose({ auto: true }, { stored: { storage: 3, lastWithData: 3 } });
      expect(options.nodeMemoryBytes).toBeUndefined();
      expect(notes.at(-1)).toContain('No memory limit was chosen');
    });
  });
});
