import fc from 'fast-check';
import { ByteWriter, hexText, latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import { explorationSize } from '../../../../../test/support/long-run.js';
import type { Collection, Mutation } from '../../context/collections.js';
import { type Random, seeded } from '../json-model.support.spec.js';
import { hashBytes } from '../value/encoding.js';
import { parseJson } from '../value/parse-json.js';
import { lengthOf, resetScratch, spanOf } from '../value/span.js';
import { resetSteps } from '../value/steps.js';
import { childCount, elementOf, memberOf } from './children.js';
import { addMember, insertElements, removeElements, removeValue, replaceValue, setRoot } from './edits.js';
import { type JsonNode, rootOf } from './node.js';
import { Pages } from './pages.js';
import { forEachPage } from './paging.js';
import { TextWriter } from './text-writer.js';

const span = (text: string) => spanOf(latin1Bytes(text));
const parsed = (value: unknown) => parseJson(span(JSON.stringify(value)));

/** A document whose pages are in a Map. */
class StoredDocument {
  private readonly stored = new Map<string, { key: Uint8Array; value: Uint8Array }>();

  constructor(value: unknown) {
    const pages = new Pages(undefined, Infinity);
    setRoot(pages, parsed(value));
    this.store(pages);
  }

  get pageCount(): number {
    return this.stored.size - 1;
  }

  edit(change: (root: JsonNode) => void): void {
    resetScratch();
    resetSteps();
    const root = this.root();
    change(root);
    this.store(root.pages);
  }

  /** Also checks that every stored page belongs to the document, and that the stored size is right. */
  text(): string {
    const root = this.root();
    const ids: number[] = [];
    forEachPage(root.pages, root.item, (id) => ids.push(id));
    expect([ids.length, new Set(ids).size]).toEqual([this.pageCount - 1, this.pageCount - 1]);
    const out = new ByteWriter();
    new TextWriter(out).value(root);
    const text = latin1Text(out.buffer, 0, out.length);
    const separators = 1 + (text.match(/\[(?!\])|\{(?!\})/g)?.length ?? 0);
    expect(new DataView(this.stored.get('00')!.value.buffer).getUint32(0, true)).toBe(text.length + separators);
    return text;
  }

  root(): JsonNode {
    const { stored } = this;
    const element = (name: string) => {
      const { key, value } = stored.get(name)!;
      const keyPart = { keyBuffer: key, keyOffset: 0, keyLength: key.length };
      return { ...keyPart, valueBuffer: value, valueOffset: 0, valueLength: value.length, score: 0 };
    };
    const collection: Partial<Collection> = {
      count: stored.size,
      find: (key, _offset, length) => element(hexText(key.subarray(0, length))),
      at: () => element([...stored.keys()].reduce((a, b) => (a > b ? a : b))),
    };
    return rootOf(new Pages(collection as Collection, Infinity));
  }

  private store(pages: Pages): void {
    if (pages.isReplaced) this.stored.clear();
    const mutation: Partial<Mutation> = {
      put: (key, _offset, keyLength, value, offset, length) => {
        const copy = key.slice(0, keyLength);
        this.stored.set(hexText(copy), { key: copy, value: value.slice(offset, offset + length) });
      },
      remove: (key, _offset, length) => this.stored.delete(hexText(key.subarray(0, length))),
    };
    pages.writeTo(mutation as Mutation);
  }
}

/** Mostly a few to a page, so that few values give several levels of pages. */
function drawValue(random: Random): unknown {
  const text = 'v'.repeat(random(240));
  return [random(1000), text, text, [null, true, false, '"\n\u0001'], text.repeat(4), [text, { text }, text, text]][
    random(6)
  ];
}

function check(run: (random: Random) => void): void {
  const property = fc.property(fc.noShrink(fc.integer()), (seed) => run(seeded(seed)));
  fc.assert(property, { numRuns: explorationSize({ short: 3, long: 200 }) });
}

describe('edits of paged containers', () => {
  it('keep an array whole while it grows and shrinks through several levels', () => {
    check((random) => {
      const model: unknown[] = [];
      const document = new StoredDocument(model);
      for (let step = 0; step < 1200 || model.length > 0; step++) {
        const index = [0, model.length, random(model.length + 1)][random(3)];
        const value = drawValue(random);
        if (random(10) < (step < 1200 ? 8 : 1)) {
          document.edit((root) => insertElements(root, index, parsed(value), 1));
          model.splice(index, 0, value);
        } else if (index < model.length && random(4) === 0) {
          document.edit((root) => replaceValue(elementOf(root, index)!, parsed(value)));
          model[index] = value;
        } else {
          const count = random(20) === 0 ? random(30) : 1;
          document.edit((root) => removeElements(root, index, index + count));
          model.splice(index, count);
        }
        expect(childCount(document.root())).toBe(model.length);
        if (step % 100 === 0) expect(document.text()).toBe(JSON.stringify(model));
      }
      expect([document.text(), document.pageCount]).toEqual(['[]', 1]);
    });
  });

  it('keep the members of an object and their order while it grows and shrinks', () => {
    check((random) => {
      const model: Record<string, unknown> = {};
      const names: string[] = [];
      const document = new StoredDocument(model);
      for (let step = 0; step < 4000 || names.length > 0; step++) {
        if (random(10) < (step < 4000 && step % 2000 < 1200 ? 8 : 2)) {
          const name = `m${step}`;
          model[name] = drawValue(random);
          names.push(name);
          document.edit((root) => addMember(root, span(name), parsed(model[name])));
        } else if (names.length > 0) {
          const [name] = names.splice(random(names.length), 1);
          delete model[name];
          document.edit((root) => removeValue(memberOf(root, span(name))!));
        }
        expect(childCount(document.root())).toBe(names.length);
        if (step % 200 === 0 || names.length < 4) expect(document.text()).toBe(JSON.stringify(model));
      }
      expect(document.pageCount).toBe(1);
    });
  });

  it('find members whose names have the same hash', () => {
    const byHash = new Map<number, string>();
    const names: string[] = [];
    for (let i = 0; names.length < 6; i++) {
      const name = `n${Math.imul(i, 0x9e3779b1).toString(36)}`;
      const hash = hashBytes(latin1Bytes(name), 0, name.length);
      if (byHash.has(hash)) names.push(byHash.get(hash)!, name);
      byHash.set(hash, name);
    }
    const model = Object.fromEntries(names.map((name, nth) => [name, 'v'.repeat(400 + nth)]));
    const document = new StoredDocument(model);
    expect(document.text()).toBe(JSON.stringify(model));
    expect(names.map((name) => lengthOf(memberOf(document.root(), span(name))!))).toEqual([
      400, 401, 402, 403, 404, 405,
    ]);
  });
});
