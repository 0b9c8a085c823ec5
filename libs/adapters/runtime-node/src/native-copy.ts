import { useCopy } from '#libs/foundation/kernel';

/**
 * Installs Node's memcpy as the kernel's copy function. It takes about 40 ns for up to a few hundred bytes, the same as
 * `subarray` and `set`, but creates no object per call. Those objects would be most of the hot path's garbage. Call
 * once at startup.
 */
export function useNativeCopy(): void {
  const { copy } = Buffer.prototype;
  useCopy((source, sourceOffset, target, targetOffset, length) => {
    copy.call(source, target, targetOffset, sourceOffset, sourceOffset + length);
  });
}
