import { DiskError, type DiskFile } from '#libs/foundation/ports';
import { ManualTime } from '#libs/testing/test-ports';
import { SpaceWait } from './space-wait.js';

it('an append that waits for space leaves no bytes of its failed attempts, and is reported once', () => {
  let content = [1, 2];
  let capacity = 3;
  const file = {
    append: (bytes, done) => {
      const wanted = [...content, ...bytes];
      content = wanted.slice(0, capacity);
      done(wanted.length > capacity ? new DiskError('no-space', 'file', 'full') : undefined);
    },
    truncate: (length, done) => done(void (content.length = length)),
  } as DiskFile;
  const [time, wait, events] = [new ManualTime(), new SpaceWait(), [] as string[]];
  wait.enable(time, () => events.push('waiting'));
  wait.appending(file, 2, Uint8Array.of(3, 4))((error) => events.push(error?.code ?? 'written'));
  time.advance(1_000);
  capacity = 100;
  time.advance(1_000);
  expect({ content, events }).toEqual({ content: [1, 2, 3, 4], events: ['waiting', 'written'] });
});
