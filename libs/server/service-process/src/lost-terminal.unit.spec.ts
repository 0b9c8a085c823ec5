import { lostTerminalCloser } from './lost-terminal.js';

it('closes only the descriptors whose terminal has hung up', () => {
  const terminals = new Set([0, 2]);
  const closed: number[] = [];
  const onExit = lostTerminalCloser(
    (descriptor) => terminals.has(descriptor),
    (descriptor) => closed.push(descriptor),
  );
  terminals.delete(2);
  onExit();
  expect(closed).toEqual([2]);
});
