// Lets the in-process rigs compress every value. The switch is an environment variable because those are restored after each spec file.
import type { Codec } from '#libs/foundation/ports';
import { DEFLATE_CODEC } from '#libs/testing/test-ports';

export function forceCompression(): void {
  process.env['TEST_COMPRESSION'] = 'always';
}

/** Returns what a rig adds to the ports and to the options of a storage node. */
export function forcedCompression(): { ports?: { codec: Codec }; options?: { compression: 'always' } } {
  if (process.env['TEST_COMPRESSION'] !== 'always') return {};
  return { ports: { codec: DEFLATE_CODEC }, options: { compression: 'always' } };
}
