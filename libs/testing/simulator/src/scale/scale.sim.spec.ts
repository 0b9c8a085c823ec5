import { runScaleCli } from './scale-cli.js';
import { ScaleStage } from './scale-stage.js';

function run(...args: string[]) {
  const lines: string[] = [];
  return { code: runScaleCli(args, (line) => lines.push(line)), output: lines.join('\n') };
}

describe('the scale suite', () => {
  it('reports the failure verdict on a node that the scenario has not stopped', () => {
    const { cluster } = new ScaleStage({ seed: 1, storageNodes: 3, partitions: 4 });
    cluster.startAll();
    cluster.runUntil(() => cluster.isReady);
    cluster.machine('st1').disconnect();
    cluster.runUntil(() => cluster.findings.length > 0);
    expect(cluster.findings).toEqual(['st1 is running, but was declared suspect']);
  });

  it.each([
    ['--nodes', '2'],
    ['--partitions', '300'],
    ['--partitions', '64'],
  ])('refuses %s %s', (flag, value) => {
    expect(run(flag, value)).toEqual({ code: 2, output: expect.stringContaining(`${flag} ${value}: use `) });
  });
});
