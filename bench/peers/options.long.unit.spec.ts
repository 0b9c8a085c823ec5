import { findPeers } from './find-peers.js';
import { parsePeersOptions, PARTS } from './options.js';

const parse = (line) => parsePeersOptions(line.split(' ').filter(Boolean));

describe('the flags of the peers suite', () => {
  it('select every part by default, and only throughput for a check', () => {
    expect(parse('').parts).toEqual(PARTS);
    expect(parse('--check').parts).toEqual(['throughput']);
  });

  it('select the 17 everyday workloads, or those that are named', () => {
    expect(parse('').workloads).toHaveLength(17);
    expect(parse('--quick --workloads script,incr').workloads).toEqual(['incr', 'script']);
  });

  it.each([
    ['', true],
    ['--parts latency', true],
    ['--quick --save', true],
    ['--no-save', false],
    ['--quick', false],
    ['--check', false],
    ['--subjects standalone', false],
    ['--rounds 1', false],
    ['--workloads get', false],
  ])('decide whether "%s" stores its result: %s', (line, save) => {
    expect(parse(line).save).toBe(save);
  });

  it.each([
    ['--parts speed', '--parts speed: allowed are throughput'],
    ['--check --parts memory', '--check needs the part throughput'],
    ['--workloads json-get', '--workloads json-get: allowed are get, set-ex'],
    ['--tolerance 100', '--tolerance 100'],
    ['--run-ms 0', '--run-ms 0'],
  ])('reject %s', (line, message) => {
    expect(() => parse(line)).toThrow(message);
  });

  it('reject the path of a peer that does not exist', async () => {
    const { subjects, paths } = parse('--subjects valkey-aof --valkey /no/such/valkey-server');
    await expect(findPeers(subjects, paths)).rejects.toThrow('--valkey /no/such/valkey-server: no such program');
  });
});
