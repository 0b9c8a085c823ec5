import { utf8Bytes } from '#libs/foundation/kernel';
import { OverlapFilter } from './overlap-filter.js';

const messageOf = (text: string) => ({ subject: 's', data: utf8Bytes(text) });

function afterEarlier(earlier: string) {
  const filter = new OverlapFilter();
  const delivered: string[] = [];
  const arrive = (side: 'onOld' | 'onNew', text: string) =>
    filter[side](1, messageOf(text), () => delivered.push(text));
  filter.onEarlier(1, messageOf(earlier));
  return { filter, delivered, arrive };
}

describe('a message that was delivered before the overlap', () => {
  it('is not delivered again if it reaches the new server late', () => {
    const { filter, delivered, arrive } = afterEarlier('a');
    for (const text of ['a', 'b', 'c']) arrive('onNew', text);
    arrive('onOld', 'b');
    filter.forgetEarlier();
    filter.release();
    expect(delivered).toEqual(['b', 'c']);
  });

  it('does not hide later messages with the same content', () => {
    const { filter, delivered, arrive } = afterEarlier('a');
    for (const side of ['onNew', 'onOld', 'onOld', 'onNew'] as const) arrive(side, 'a');
    filter.forgetEarlier();
    arrive('onNew', 'a');
    filter.release();
    expect(delivered).toEqual(['a', 'a', 'a']);
  });
});
