import { setImmediate as nextTurn } from 'node:timers/promises';
import vm from 'node:vm';
import { collectGarbageInSteps } from './collect-garbage.js';

/** A weak reference keeps its target until the end of the turn. */
async function garbage() {
  const reference = new WeakRef(new ArrayBuffer(1024));
  await nextTurn();
  return reference;
}

describe('collectGarbageInSteps', () => {
  const { measureMemory } = vm;
  const { emitWarning } = process;
  afterEach(() => {
    vm.measureMemory = measureMemory;
    process.emitWarning = emitWarning;
  });

  it('lets the event loop run until the garbage is collected, and prints no warning', async () => {
    const warnings = [];
    const warn = (process.emitWarning = (warning) => void warnings.push(warning));
    const reference = await garbage();
    let isDone = false;
    let turns = 0;
    void collectGarbageInSteps().then(() => (isDone = true));
    for (; !isDone; turns++) await nextTurn();
    expect(turns).toBeGreaterThan(1);
    expect(reference.deref()).toBeUndefined();
    expect(warnings).toEqual([]);
    expect(process.emitWarning).toBe(warn);
  });

  it('collects at once in a runtime that cannot measure memory', async () => {
    vm.measureMemory = () => {
      throw new Error('not implemented');
    };
    const reference = await garbage();
    await collectGarbageInSteps();
    expect(reference.deref()).toBeUndefined();
  });
});
