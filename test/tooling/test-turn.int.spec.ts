// The rotation of cases: every case has its turn, and only a change of the libs changes the turn.
import { execFileSync } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { mock } from 'node:test';
import { currentTurn } from '../../scripts/lib/test-turn.mjs';
import { temporaryFolder } from '../support/hypercache.js';
import { rotated, takeTurns } from '../support/rotation.js';

beforeEach(() => {
  for (const name of ['TEST_TURN', 'TEST_LONG']) delete process.env[name];
});

describe('the turn', () => {
  const root = temporaryFolder();
  const git = (...args: string[]) =>
    execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@example.org', ...args], {
      cwd: root,
      stdio: 'pipe',
    });
  afterAll(() => rmSync(root, { recursive: true }));

  function turnAfterCommitOf(file: string, text: string): number {
    writeFileSync(join(root, file), text);
    git('add', file);
    git('commit', '--no-gpg-sign', '--no-verify', '--message', text);
    return currentTurn(root);
  }

  it('changes with the libs, and not with the docs', () => {
    expect(currentTurn(root)).toBe(0);
    git('init');
    mkdirSync(join(root, 'libs'));
    const first = turnAfterCommitOf('libs/a.ts', 'first');
    expect(turnAfterCommitOf('README.md', 'text')).toBe(first);
    expect(turnAfterCommitOf('libs/a.ts', 'second')).not.toBe(first);
  });

  it('can be set to a whole number', () => {
    process.env['TEST_TURN'] = '17';
    expect(currentTurn()).toBe(17);
    process.env['TEST_TURN'] = '-1';
    expect(currentTurn).toThrow('TEST_TURN must be a whole number');
  });
});

describe('rotated cases', () => {
  let printed: string[];
  beforeEach(() => {
    printed = [];
    mock.method(process.stderr, 'write', (text) => printed.push(text));
  });
  afterEach(() => mock.restoreAll());

  const sharesOf = (cases: string, rotation) =>
    [0, 1, 2].map((turn) => {
      process.env['TEST_TURN'] = String(turn);
      return rotated('letters', [...cases], rotation).join('');
    });

  it('each run once in the given number of turns, beside those that always run', () => {
    const always = (letter: string) => letter === 'B';
    expect(sharesOf('aBcde', { turns: 3, always })).toEqual(['aBe', 'Bc', 'Bd']);
    expect(printed[0]).toBe('SHARE rotated: 3 of 5 letters\n');
  });

  it('leave no turn empty', () => expect(sharesOf('ab', { turns: 3 })).toEqual(['a', 'b', 'a']));

  it('can be groups of tests, whose names must be listed', () => {
    process.env['TEST_TURN'] = '3';
    const inTurn = takeTurns('groups', ['first', 'second']);
    const declared: string[] = [];
    for (const group of ['first', 'second']) inTurn(group, (title) => declared.push(title))(`the ${group} test`);
    expect(declared).toEqual(['the second test']);
    expect(() => inTurn('third', it)).toThrow('it would never run');
  });

  it('all run in the long tier', () => {
    process.env['TEST_LONG'] = '1';
    expect(sharesOf('abc', { turns: 3 })).toEqual(['abc', 'abc', 'abc']);
  });
});
