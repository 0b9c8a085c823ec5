import { latin1Bytes } from '#libs/foundation/kernel';
import { codecContract } from '#libs/testing/ports-contract';
import { loadCodec } from './zstd-codec.js';

const codec = await loadCodec();

codecContract('zstd', codec);

// Checkpoints hold such frames, so every later library must read them. Never regenerate them.
it.each([
  [
    'no dictionary',
    '',
    'IFllAgCSRBAYkKctBoj5tc2YBjqqUBtIPNUgYpCZ/R9jiZWqWSQoi0ICycGSLGCi71xNG8A2ZPq4lwB3O2lgHeP7sKdsxW3OiAIAxRTOMcoT',
  ],
  [
    'a dictionary',
    '\0{"id":1,"city":"Porto","tags":[],"note":"leave the parcel at the desk"}',
    'IFkNAQCQN0xpc2JvbiJuZXciLG9vciJ9BQC4QEAqliXAAn3KEII=',
  ],
])('reads a frame that release 0.8.0 has stored with %s', (_, dictionary, frame) => {
  expect(Buffer.from(codec.decompress(Buffer.from(frame, 'base64'), latin1Bytes(dictionary))).toString()).toBe(
    '{"id":7,"city":"Lisbon","tags":["new","new","new"],"note":"leave the parcel at the door"}',
  );
});
