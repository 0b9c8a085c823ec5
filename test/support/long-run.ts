/** Chooses the size of an exploration: small for `npm test`, full for `npm run test:long`. */
export function explorationSize<T>(sizes: { readonly short: T; readonly long: T }): T {
  return process.env['TEST_LONG'] === '1' ? sizes.long : sizes.short;
}
